// A crash in this storm counts your design's uses of `io`. If you change them, it may strike
// elsewhere, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_137() {
    use design::failure_gossip::Dead;
    score::storm::test::<Process>(|storm| {
        storm.seed(137);
        storm.wait(880); // until 880ms
        storm.crash_after_effects("node 20", 3).lasting(27);
        storm.request("node 20", Dead(19));
    });
}
