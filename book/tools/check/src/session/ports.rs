//! Maps the ports of a page, 7000 to 7999, to free ports.
//!
//! The page's own ports may be in use by `cargo workbook start` while the book is checked. The substitutes
//! also have four digits, so that lengths and columns in the output do not change.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU16, Ordering};

use regex::{Captures, Regex};
use socket2::{Domain, Socket, Type};

static PAGE_PORT: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b7\d{3}\b").expect("a fixed pattern"));
static FOUR_DIGITS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b\d{4}\b").expect("a fixed pattern"));
/// A port, or a bus port as `CLUSTER NODES` prints it.
static PRINTED_PORT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(@1|\b)(\d{4})\b").expect("a fixed pattern"));

/// The ports that a page may name.
pub(super) const PAGE_PORTS: Range<u16> = 7000..8000;

/// The first substitute. The system tests avoid the bus ports of this range, because only a client port is
/// reserved while its server is down.
const FIRST: u16 = 8000;
const COUNT: u16 = 2000;

/// A shared counter, so that two sessions in this process never try the same port.
static NEXT: AtomicU16 = AtomicU16::new(0);

/// The substitute for each port of a page.
#[derive(Debug, Default)]
pub(super) struct Ports {
    real: BTreeMap<u16, u16>,
    /// Numbers on the page that cannot be substitutes. For example, slot 9252 must not be mistaken for a
    /// port.
    avoid: BTreeSet<u16>,
    /// A UDP socket on each substitute. It keeps other sessions off the port while its server is down.
    reservations: Vec<UdpSocket>,
}

impl Ports {
    /// A mapping whose substitutes do not occur in these texts.
    pub(super) fn avoiding<'t>(texts: impl IntoIterator<Item = &'t str>) -> Ports {
        let numbers = texts.into_iter().flat_map(|text| FOUR_DIGITS.find_iter(text));
        let avoid = numbers.filter_map(|number| number.as_str().parse().ok()).collect();
        Ports { avoid, ..Ports::default() }
    }

    /// The substitute for this port of the page.
    pub(super) fn real(&mut self, page: u16) -> u16 {
        *self.real.entry(page).or_insert_with(|| {
            let (port, reservation) = free_port(&self.avoid);
            self.reservations.push(reservation);
            port
        })
    }

    /// Replaces the page's ports by their substitutes.
    pub(super) fn on_this_machine(&mut self, text: &str) -> String {
        let replace = |found: &Captures<'_>| {
            let page = found[0].parse().expect("four digits");
            self.real(page).to_string()
        };
        PAGE_PORT.replace_all(text, replace).into_owned()
    }

    /// Replaces the substitutes by the page's ports.
    pub(super) fn on_the_page(&self, text: &str) -> String {
        let page = |real: &str| {
            self.real.iter().find(|(_, port)| port.to_string() == real).map(|(page, _)| page.to_string())
        };
        let replace = |found: &Captures<'_>| {
            page(&found[2]).map_or_else(|| found[0].to_string(), |page| format!("{}{page}", &found[1]))
        };
        PRINTED_PORT.replace_all(text, replace).into_owned()
    }
}

/// Reserves a free port whose cluster bus port (10,000 higher) is free as well.
fn free_port(avoid: &BTreeSet<u16>) -> (u16, UdpSocket) {
    // Concurrent checks start their search at different ports.
    let start = (std::process::id() % u32::from(COUNT)) as u16;
    (0..COUNT)
        .map(|_| FIRST + (start + NEXT.fetch_add(1, Ordering::Relaxed) % COUNT) % COUNT)
        .filter(|&port| !avoid.contains(&port) && is_free(port) && is_free(port + 10_000))
        .find_map(|port| Some((port, UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?)))
        .expect("2,000 ports, and none of them is free")
}

/// Binds without listening: another session's new process could inherit a listener, and so block the port.
fn is_free(port: u16) -> bool {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into();
    let bind = |probe: Socket| probe.set_reuse_address(cfg!(unix)).and_then(|()| probe.bind(&address));
    Socket::new(Domain::IPV4, Type::STREAM, None).and_then(bind).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn substitute_ports_differ_from_all_numbers_on_the_page() {
        let all: String =
            (FIRST..FIRST + COUNT).filter(|port| port % 2 == 0).map(|port| format!("{port} ")).collect();
        let mut ports = Ports::avoiding([all.as_str(), "7000"]);
        assert!((7000..7010).all(|page| ports.real(page) % 2 == 1));
    }

    #[test]
    fn port_substitution_is_reversible() {
        let mut ports = Ports::default();
        let text = "replicaof 127.0.0.1 7000, bus 17000, ip=::1,port=7001 70001";
        let real = ports.on_this_machine(text);
        assert!(!real.contains(" 7000,") && real.contains("17000") && real.contains("70001"), "{real}");
        assert_eq!(ports.on_the_page(&real), text);
        let real = ports.real(7000);
        assert_eq!(ports.on_the_page(&format!("a:{real}@{}", real + 10_000)), "a:7000@17000");
    }

    #[test]
    fn a_substitute_is_reserved_although_no_server_listens_on_it() {
        let mut first = Ports::default();
        let taken = first.real(7000);
        // Only 50 candidates are left, so the search passes `taken` again and again.
        let avoid = (FIRST..FIRST + COUNT).filter(|port| port % 40 != taken % 40).collect();
        assert!((0..100).all(|_| free_port(&avoid).0 != taken));
    }
}
