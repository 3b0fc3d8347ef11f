// A crash in this storm counts your design's uses of `io`. If you change them, it may strike
// elsewhere, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_1000002() {
    use design::lossless_failover::Incr;
    score::storm::test::<Process>(|storm| {
        storm.seed(1000002);
        storm.wait(162); // until 162ms
        storm.request("node 2", Incr(2));
        storm.wait(36); // until 198ms
        storm.crash_in_call("node 0", 0, 3).lasting(3);
        storm.wait(100); // until 298ms
        storm.crash_in_call("node 0", 0, 1).lasting(3);
        storm.wait(32); // until 330ms
        storm.request("node 2", Incr(7));
    });
}
