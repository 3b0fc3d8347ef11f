//! Designs that differ from the probe in one type each. Both can decode the probe's bytes, but would
//! misread them.

use std::fmt::Debug;
use std::marker::PhantomData;

use design::lossless_failover::{Answer, Incr, LosslessFailover};
use design::{Id, Io, Member};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The probe's counter is unsigned, so its ticket 1 would be read as -1.
pub type OtherDisk = Edited<i64, u64>;
pub type OtherMessage = Edited<u64, i64>;

/// Sends the number 1 to the others at each request, and prints what it receives.
pub struct Edited<Disk, Number>(PhantomData<(Disk, Number)>);

impl<Disk: Value, Number: Value> Member for Edited<Disk, Number> {
    type Task = LosslessFailover;
    type Message = (Number, Vec<u8>);
    type Disk = Disk;

    fn start(_disk: Option<Disk>, _io: &mut Io<Self>) -> Self {
        Edited(PhantomData)
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        io.others().for_each(|other| io.send(other, (Number::from(1), Vec::new())));
        io.report(Answer::Ticket(client, 1));
    }

    fn message(&mut self, from: Id, (number, _padding): Self::Message, _io: &mut Io<Self>) {
        design::timeline_println!("ticket {number:?} from member {from}");
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

pub trait Value: Debug + Serialize + DeserializeOwned + From<u8> + 'static {}
impl Value for u64 {}
impl Value for i64 {}
