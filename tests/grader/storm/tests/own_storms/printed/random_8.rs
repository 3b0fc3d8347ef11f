// A crash in this storm counts your design's uses of `io`. If you change them, it may strike
// elsewhere, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_125() {
    use design::live_migration::Request;
    score::storm::test::<Process>(|storm| {
        storm.seed(125);
        storm.wait(114); // until 114ms
        storm.pause("node 0").lasting(426);
        storm.wait(186); // until 300ms
        storm.request("node 0", Request::Move(1));
        storm.wait(35); // until 335ms
        storm.crash_after_effects("node 0", 2).lasting(27);
        storm.wait(304); // until 639ms
        storm.cut_one_way("node 0", "node 1").lasting(299);
        storm.wait(141); // until 780ms
        storm.request("node 0", Request::Incr(79, 0));
        storm.wait(20); // until 800ms
        storm.request("node 0", Request::Move(1));
        storm.wait(38); // until 838ms
        storm.request("node 0", Request::Incr(84, 0));
    });
}
