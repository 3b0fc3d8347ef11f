//! Clients that write while masters die, each to a list in another master's slots.

use std::time::Duration;

use system::cluster::list_of;
use system::reply::{elements, text_of};
use system::writers::{Account, Outcome, Writers};
use system::{Cluster, Server, wait};

use redis::cluster::ClusterClient;

use super::MASTERS;

/// Runs `act` while clients write; what each of them was told.
pub(crate) fn under_load(cluster: &mut Cluster, act: impl FnOnce(&mut Cluster, &Writers)) -> Vec<Account> {
    let places = (0..cluster.servers.len()).map(|index| format!("redis://{}", cluster.place(index)));
    let builder = ClusterClient::builder(places.collect::<Vec<_>>())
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
            // This client asks for the slots anew when a node sends it away. A dead node never does.
            if let Ok(fresh) = client.get_connection() {
                connection = fresh;
            }
            Outcome::Nothing(failure.to_string())
        }
    };
    Writers::during((0..MASTERS).map(writer).collect(), |writers| act(cluster, writers))
}

/// The numbers that a server has in the `index`th list; a replica, too, is asked.
pub(crate) fn numbers(server: &Server, index: usize) -> Vec<u64> {
    let mut client = server.client();
    client.run("READONLY");
    let list = client.run(&format!("LRANGE {} 0 -1", list_of(index)));
    elements(&list).iter().map(|number| text_of(number).parse().expect("a number")).collect()
}
