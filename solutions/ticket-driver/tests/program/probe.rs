//! A design that makes the driver's work visible. It is not safe: each member counts on its own.

use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Id, Io, Member};

/// Saves the ticket, replies, and sends the ticket to the others, which print it.
pub const PLAIN: u8 = 0;
/// Answers the first request only when the second arrives.
pub const LATE: u8 = 1;
/// Forwards each request to member 0, which answers it.
pub const FORWARDS: u8 = 2;
/// Sends a message of 65,000 bytes at the first sale, and of 130,000 at the second.
pub const GROWS: u8 = 3;
/// Panics at the second sale.
pub const PANICS: u8 = 4;
/// Redirects to a member that does not exist.
pub const MISDIRECTS: u8 = 5;

pub struct Probe<const BEHAVIOUR: u8> {
    tickets: u64,
    unanswered: Option<Client>,
}

impl<const BEHAVIOUR: u8> Member for Probe<BEHAVIOUR> {
    type Task = LosslessFailover;
    /// A ticket or a forwarded client, and padding.
    type Message = (u64, Vec<u8>);
    type Disk = u64;

    fn start(disk: Option<u64>, _io: &mut Io<Self>) -> Self {
        Probe { tickets: disk.unwrap_or(0), unanswered: None }
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        match BEHAVIOUR {
            LATE if self.tickets == 0 && self.unanswered.is_none() => self.unanswered = Some(client),
            FORWARDS => io.send(0, (client, Vec::new())),
            PANICS if self.tickets == 1 => panic!("the panic of line {}", line!()),
            MISDIRECTS => io.report(Answer::Moved(client, 3)),
            _ => {
                if let Some(earlier) = self.unanswered.take() {
                    self.sell(earlier, io);
                }
                self.sell(client, io);
                let padding = if BEHAVIOUR == GROWS { 65_000 * self.tickets as usize } else { 0 };
                io.others().for_each(|other| io.send(other, (self.tickets, vec![0; padding])));
            }
        }
    }

    fn message(&mut self, from: Id, (number, _padding): Self::Message, io: &mut Io<Self>) {
        if BEHAVIOUR == FORWARDS {
            self.sell(number, io);
        } else {
            // In a lab, `println!` is this macro.
            design::timeline_println!("ticket {number} from member {from}");
        }
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

impl<const BEHAVIOUR: u8> Probe<BEHAVIOUR> {
    fn sell(&mut self, client: Client, io: &mut Io<Self>) {
        self.tickets += 1;
        io.save(&self.tickets);
        io.report(Answer::Ticket(client, self.tickets));
    }
}
