// This storm was aimed at the calls that your design makes now. If you change them, its steps may
// miss, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_2000011() {
    use design::catch_up::{Request, Write};
    score::storm::test::<Process>(|storm| {
        storm.seed(2003121);
        storm.wait(1036); // until 1036ms
        storm.request("node 2", Request::Lead);
        storm.wait(3); // until 1039ms
        storm.request("node 0", Request::Write(Write::new('e', 3)));
    });
}
