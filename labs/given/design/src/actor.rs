//! A type-erased wrapper around [`Member`], through which the storm simulator runs a member.

use core_types::Millis;

use crate::{Id, Io, Member, Task};

/// Why a member is called.
#[derive(Clone, Debug)]
pub enum Call<'a, R> {
    /// The member starts, with the contents of its disk.
    Start(Option<&'a [u8]>),
    /// A message from another member.
    Message(Id, &'a [u8]),
    /// The member's alarm fires.
    Alarm,
    /// A request from a client or an operator.
    Request(R),
}

/// One step of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are those of the methods of `Io`")]
pub enum Effect<R> {
    Send { to: Id, bytes: Vec<u8>, text: String },
    Alarm { after: Millis },
    Save { bytes: Vec<u8>, text: String },
    Report(R),
}

/// The context of one call.
#[derive(Clone, Copy, Debug)]
pub struct Place {
    /// The member that is called.
    pub me: Id,
    /// The number of members.
    pub members: usize,
    /// The time on the member's clock.
    pub now: Millis,
    /// The seed for this call's random numbers.
    pub seed: u64,
    /// Whether to describe messages and saves as text, for a trace.
    pub is_traced: bool,
}

/// A member, either running or not yet started.
pub trait Actor<T: Task> {
    /// Calls the member, and returns its effects in order.
    fn call(&mut self, place: Place, call: Call<'_, T::Request>) -> Vec<Effect<T::Report>>;
}

/// Makes a member that has yet to start.
pub type Launch<T> = fn() -> Box<dyn Actor<T>>;

/// Creates a member of type `M` that has not started yet.
pub fn launch<M: Member>() -> Box<dyn Actor<M::Task>> {
    Box::new(Erased::<M>(None))
}

struct Erased<M>(Option<M>);

impl<M: Member> Actor<M::Task> for Erased<M> {
    fn call(
        &mut self,
        place: Place,
        call: Call<'_, <M::Task as Task>::Request>,
    ) -> Vec<Effect<<M::Task as Task>::Report>> {
        let mut io = Io::<M>::new(place);
        match (&mut self.0, call) {
            (member, Call::Start(disk)) => *member = Some(M::start(disk.map(read), &mut io)),
            (None, _) => unreachable!("a member is started before it is called"),
            (Some(member), Call::Message(from, bytes)) => member.message(from, read(bytes), &mut io),
            (Some(member), Call::Alarm) => member.alarm(&mut io),
            (Some(member), Call::Request(request)) => member.request(request, &mut io),
        }
        io.effects
    }
}

/// Deserialises what `Io` wrote. Panics if the type's `Serialize` and `Deserialize` do not match.
fn read<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> T {
    match postcard::from_bytes(bytes) {
        Ok(value) => value,
        Err(error) => panic!("a {} does not read what it has written: {error}", std::any::type_name::<T>()),
    }
}
