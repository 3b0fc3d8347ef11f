//! `#link`: packet loss and limited bandwidth in a session's own network.
//!
//! nftables drops a packet when it arrives, so the sender gets no error and TCP retransmits, as it does with
//! a pulled cable. For the bandwidth, each direction of a link is a traffic class, which queues its packets.

use std::net::Ipv4Addr;
use std::process::Command;

use anyhow::Result;
use book_preprocessor::session::LinkState;

use super::namespaces::Namespaces;

/// The bandwidth of a link that is not slow, in KB per second.
const FULL_RATE: u32 = 1_000_000;

/// Each direction that has a traffic class, as its source and its destination. The index identifies the
/// class.
#[derive(Default)]
pub(super) struct Links(Vec<[Ipv4Addr; 2]>);

impl Links {
    /// Prepares the session's network. Fails if a program is not installed, or the kernel lacks a feature.
    pub(super) fn prepare(namespaces: &Namespaces) -> Result<()> {
        // With the loopback's own packets of 64 KB, a slow link would be silent for seconds at a time.
        run(namespaces, "ip", "link set lo mtu 1500 gso_max_size 1500")?;
        run(namespaces, "tc", "qdisc add dev lo root handle 1: htb")?;
        run(namespaces, "nft", "add table ip links")?;
        run(namespaces, "nft", "add set ip links down { type ipv4_addr . ipv4_addr; }")?;
        run(namespaces, "nft", "add chain ip links arrivals { type filter hook input priority 0; }")?;
        run(namespaces, "nft", "add rule ip links arrivals ip saddr . ip daddr @down drop")
    }

    /// Changes the links between these pairs of addresses, in both directions.
    pub(super) fn set(
        &mut self,
        namespaces: &Namespaces,
        pairs: &[[Ipv4Addr; 2]],
        state: LinkState,
    ) -> Result<()> {
        let directions: Vec<_> =
            pairs.iter().flat_map(|&[one, other]| [[one, other], [other, one]]).collect();
        // One transaction changes all links at the same moment.
        let elements: Vec<_> = directions.iter().map(|[from, to]| format!("{from} . {to}")).collect();
        let elements = format!("element ip links down {{ {} }}", elements.join(", "));
        let rate = match state {
            LinkState::Down => return run(namespaces, "nft", &format!("add {elements}")),
            LinkState::Slow(rate) => rate,
            LinkState::Up => FULL_RATE,
        };

        let limit = format!("htb rate {rate}kbps quantum 1500");
        for direction in directions {
            let class = self.class(namespaces, direction)?;
            run(namespaces, "tc", &format!("class replace dev lo parent 1: classid {class} {limit}"))?;
        }
        // nftables deletes only elements that exist.
        run(namespaces, "nft", &format!("add {elements}; delete {elements}"))
    }

    /// The traffic class of one direction of a link.
    fn class(&mut self, namespaces: &Namespaces, direction: [Ipv4Addr; 2]) -> Result<String> {
        let known = self.0.iter().position(|known| *known == direction);
        let class = format!("1:{:x}", known.unwrap_or(self.0.len()) + 1);
        if known.is_none() {
            let [source, destination] = direction;
            let packets = format!("protocol ip u32 match ip src {source} match ip dst {destination}");
            run(namespaces, "tc", &format!("filter add dev lo parent 1: {packets} flowid {class}"))?;
            self.0.push(direction);
        }
        Ok(class)
    }
}

fn run(namespaces: &Namespaces, program: &str, arguments: &str) -> Result<()> {
    namespaces.run(Command::new(program).args(arguments.split(' '))).map(drop)
}
