#[test]
fn storm_3() {
    use design::thirty_replicas::Write;
    score::storm::test::<Process>(|storm| {
        storm.seed(3);
        storm.duplicate("master", "node 2").lasting(31);
        storm.request("master", Write::new(1));
    });
}
