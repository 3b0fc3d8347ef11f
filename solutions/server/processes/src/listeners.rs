//! The processes that listen on TCP ports. Linux shows them in `/proc`, so it needs no `lsof`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::IpAddr;

use crate::open_files::lsof;
use crate::{Process, has_procfs, running};

/// The processes that accept connections to 127.0.0.1 on these ports, each with its port. Those of other
/// users are usually missing, because we may not inspect them.
pub fn listening_on(ports: &[u16]) -> Vec<(u16, Process)> {
    ports_of(&running()).into_iter().filter(|(port, _)| ports.contains(port)).collect()
}

/// The ports on which these processes accept connections to 127.0.0.1, in ascending order.
pub fn ports_of(processes: &[Process]) -> Vec<(u16, Process)> {
    let found = if has_procfs() { from_proc(processes) } else { from_lsof() };
    let process = |pid| processes.iter().find(|process| process.id() == pid).cloned();
    found.into_iter().filter_map(|(port, pid)| Some((port, process(pid)?))).collect()
}

/// Pairs of port and process ID. The kernel's tables name each socket's inode, to which a descriptor links.
fn from_proc(processes: &[Process]) -> BTreeSet<(u16, u32)> {
    let tables = ["tcp", "tcp6"].map(|name| fs::read_to_string(format!("/proc/net/{name}")));
    let rows = tables.iter().flatten().flat_map(|table| table.lines());
    let sockets: BTreeMap<String, u16> = rows.filter_map(listening_socket).collect();
    let mut found = BTreeSet::new();
    for pid in processes.iter().map(Process::id) {
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        let links = descriptors.filter_map(|descriptor| fs::read_link(descriptor.path()).ok());
        found.extend(links.filter_map(|link| Some((*sockets.get(link.to_str()?)?, pid))));
    }
    found
}

/// Parses a row of `/proc/net/tcp` into the text of a link to that socket, and its port.
fn listening_socket(row: &str) -> Option<(String, u16)> {
    const LISTEN: &str = "0A";
    let columns: Vec<&str> = row.split_whitespace().collect();
    let [_, local, _, LISTEN, _, _, _, _, _, inode, ..] = columns[..] else { return None };
    let (address, port) = local.split_once(':')?;
    // The address is printed as 32-bit words in the machine's byte order.
    let word = |start| Some(u32::from_str_radix(address.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    let bytes = (0..address.len()).step_by(8).map(word).collect::<Option<Vec<_>>>()?.concat();
    let address = <[u8; 4]>::try_from(&*bytes).map(IpAddr::from);
    let address = address.or_else(|_| <[u8; 16]>::try_from(&*bytes).map(IpAddr::from)).ok()?;
    let port = u16::from_str_radix(port, 16).ok()?;
    (address.is_unspecified() || address.to_canonical() == IpAddr::from([127, 0, 0, 1]))
        .then(|| (format!("socket:[{inode}]"), port))
}

/// Pairs of port and process ID. `lsof` prints a line `p123`, and then one such as `n*:7000` for each socket.
fn from_lsof() -> BTreeSet<(u16, u32)> {
    let (mut found, mut pid) = (BTreeSet::new(), None);
    for line in lsof(&["-Fpn", "-iTCP", "-sTCP:LISTEN"]).lines() {
        if let Some(number) = line.strip_prefix('p') {
            pid = number.parse().ok();
        } else if let Some(("n*" | "n127.0.0.1", port)) = line.rsplit_once(':') {
            found.extend(port.parse().ok().zip(pid));
        }
    }
    found
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;
    use std::os::fd::OwnedFd;
    use std::process::{Command, Stdio};

    use super::*;

    /// macOS has only `lsof`. On Linux, its result can be compared with `/proc`.
    #[test]
    fn lsof_and_procfs_find_the_listeners_that_loopback_reaches() {
        for (address, is_reached) in [("127.0.0.1:0", true), ("0.0.0.0:0", true), ("127.0.0.2:0", false)] {
            let listener = TcpListener::bind(address).unwrap();
            let port = listener.local_addr().unwrap().port();
            let mut child =
                Command::new("cat").stdin(Stdio::piped()).stdout(OwnedFd::from(listener)).spawn().unwrap();
            let mut found = vec![from_proc(&running())];
            match Command::new("lsof").arg("-v").output() {
                Ok(_) => found.push(from_lsof()),
                Err(_) => std::io::Write::write_all(
                    &mut std::io::stderr(),
                    b"SKIPPED a part of the listeners' test: lsof not found\n",
                )
                .unwrap(),
            }
            child.wait().unwrap();
            for listeners in found {
                assert_eq!(listeners.contains(&(port, child.id())), is_reached, "{address}: {listeners:?}");
            }
        }
    }
}
