//! A write load for failover tests: one client and one list for each master.

use std::time::Duration;

use system::cluster::list_of;
use system::reply::{elements, text_of};
use system::writers::{Account, Outcome, Writers};
use system::{Cluster, Server, wait};

use redis::cluster::ClusterClient;

use super::MASTERS;

/// Runs `act` while the clients write, and returns their records.
pub(crate) fn under_load(cluster: &mut Cluster, act: impl FnOnce(&mut Cluster, &Writers)) -> Vec<Account> {
    let urls = (0..cluster.servers.len()).map(|index| format!("redis://{}", cluster.address(index)));
    let builder = ClusterClient::builder(urls.collect::<Vec<_>>())
        .connection_timeout(Duration::from_millis(500))
        .response_timeout(Duration::from_secs(12))
        .retries(1);
    let client = &builder.build().expect("addresses");
    let writer = |index| {
        let list = list_of(index);
        let mut connection = wait::find("a connection to the cluster", || client.get_connection().ok());
        move |number: u64, _| {
            let Err(failure) = redis::cmd("RPUSH").arg(&list).arg(number).exec(&mut connection) else {
                return Outcome::Done;
            };
            // This client refreshes its slot table only after a redirection, which a dead node never sends.
            if let Ok(fresh) = client.get_connection() {
                connection = fresh;
            }
            Outcome::Unanswered(failure.to_string())
        }
    };
    Writers::during((0..MASTERS).map(writer).collect(), |writers| act(cluster, writers))
}

/// The numbers in list `index` on a master or a replica.
pub(crate) fn numbers(server: &Server, index: usize) -> Vec<u64> {
    let mut client = server.client();
    client.run("READONLY");
    let list = client.run(&format!("LRANGE {} 0 -1", list_of(index)));
    elements(&list).iter().map(|number| text_of(number).parse().expect("a number")).collect()
}
