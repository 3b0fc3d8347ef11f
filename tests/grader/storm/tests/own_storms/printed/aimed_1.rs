// This storm was aimed at the calls that your design makes now. If you change them, its steps may
// miss, and the test may pass although the mistake is still there. So run the score, too.
#[test]
fn storm_2000001() {
    use design::replica_sync::{Request, Value};
    score::storm::test::<Process>(|storm| {
        storm.seed(2070058);
        storm.wait(373); // until 373ms
        storm.request("master", Request::Set('c', Value::new(1)));
        storm.request("master", Request::Set('b', Value::new(5)));
        storm.request("master", Request::Set('b', Value::new(6)));
        storm.request("master", Request::Set('c', Value::new(7)));
    });
}
