// A crash in this storm counts your design's uses of `io`. If you change them, it may strike
// elsewhere, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_1000002() {
    use design::lossless_failover::Incr;
    score::storm::test::<Process>(|storm| {
        storm.seed(1000002);
        storm.wait(597); // until 597ms
        storm.crash_in_call("node 0", 0, 1).lasting(3);
        storm.wait(32); // until 629ms
        storm.request("node 2", Incr(7));
    });
}
