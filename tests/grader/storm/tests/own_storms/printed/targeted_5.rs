#[test]
fn storm_1000001() {
    score::storm::test::<Process>(|storm| {
        storm.seed(1000001);
        storm.wait(3); // until 3ms
        storm.pause("node 1").lasting(750);
    });
}
