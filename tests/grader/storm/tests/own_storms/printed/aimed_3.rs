// This storm was aimed at the calls that your design makes now. If you change them, its steps may
// miss, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_2000038() {
    use design::thirty_replicas::Write;
    score::storm::test::<Process>(|storm| {
        storm.seed(2065199);
        storm.wait(136); // until 136ms
        storm.hold_copies("master", "node 3", 167).lasting(7);
        storm.wait(6); // until 142ms
        storm.request("master", Write::new(5));
    });
}
