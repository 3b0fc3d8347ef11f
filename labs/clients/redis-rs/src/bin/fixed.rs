//! redis-rs that finds the new master, and never resends a write that may have been executed.
//!
//! Settings are not enough for that. A `MultiplexedConnection` never reconnects, and a cluster
//! connection has one limit for all retries, so turning them off also stops it from following redirections.
//!
//! `execute` takes `&mut self`, so give each task its own `Standalone` or `Cluster`, or keep a pool.
//! This code belongs to the version in `Cargo.toml`. With another, run the drill first.

use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::cluster::ClusterClient;
use redis::cluster_async::ClusterConnection;
use redis::cluster_routing::SingleNodeRoutingInfo;
use redis::sentinel::{SentinelClient, SentinelServerType::Master};
use redis::{AsyncConnectionConfig, Client, Cmd, FromRedisValue, RedisError, RedisResult, Value};
use redis_rs_wrapper::{Deployment, endpoint_from_args, serve};

/// It must be longer than your slowest command, including a blocking one.
const TIMEOUT: Duration = Duration::from_secs(2);

#[tokio::main]
async fn main() -> RedisResult<()> {
    if let Some(url) = endpoint_from_args() {
        let mut master = Standalone { lookup: Lookup::Endpoint(Client::open(url)?), connection: None };
        serve(async |command| master.execute(command).await).await;
        return Ok(());
    }
    match Deployment::from_args() {
        Deployment::Sentinel(urls) => {
            let client = SentinelClient::build(urls, "mymaster".into(), None, Master)?;
            let mut master = Standalone { lookup: Lookup::Sentinel(client), connection: None };
            serve(async |command| master.execute(command).await).await;
        }
        Deployment::Cluster(urls) => {
            let client = ClusterClient::builder(urls).retries(0).response_timeout(TIMEOUT).build()?;
            let mut cluster = Cluster { client, connection: None };
            serve(async |command| cluster.execute(command).await).await;
        }
    }
    Ok(())
}

/// Whether the connection may lead to a node that is no longer the master. An I/O error includes a timeout.
fn is_stale(error: &RedisError) -> bool {
    error.is_io_error() || error.is_unrecoverable_error() || error.code() == Some("READONLY")
}

/// How a new connection finds the master.
enum Lookup {
    Sentinel(SentinelClient),
    Endpoint(Client),
}

/// A client of one master.
struct Standalone {
    lookup: Lookup,
    connection: Option<MultiplexedConnection>,
}

impl Standalone {
    /// Sends a command at most once. After a stale connection, the next call looks the master up again.
    async fn execute<T: FromRedisValue>(&mut self, command: &Cmd) -> RedisResult<T> {
        let config = AsyncConnectionConfig::new().set_response_timeout(Some(TIMEOUT));
        let mut connection = match (self.connection.take(), &mut self.lookup) {
            (Some(connection), _) => connection,
            (None, Lookup::Sentinel(client)) => client.get_async_connection_with_config(&config).await?,
            (None, Lookup::Endpoint(client)) => {
                client.get_multiplexed_async_connection_with_config(&config).await?
            }
        };
        let reply = command.query_async(&mut connection).await;
        self.connection = (!reply.as_ref().is_err_and(is_stale)).then_some(connection);
        reply
    }
}

struct Cluster {
    client: ClusterClient,
    connection: Option<ClusterConnection>,
}

impl Cluster {
    /// Executes a command at most once. After a stale connection, the next call reloads the slot table.
    async fn execute<T: FromRedisValue>(&mut self, command: &Cmd) -> RedisResult<T> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.client.get_async_connection().await?,
        };
        let reply = match command.query_async(&mut connection).await {
            Err(error) => follow_redirection(&mut connection, command, error).await,
            reply => reply,
        };
        self.connection = (!reply.as_ref().is_err_and(is_stale)).then_some(connection);
        Ok(T::from_redis_value(reply?)?)
    }
}

/// A node that replies `MOVED` or `ASK` has not executed the command, so it is safe to send it to the node
/// that the error names. Any other error is returned.
async fn follow_redirection(
    connection: &mut ClusterConnection,
    command: &Cmd,
    error: RedisError,
) -> RedisResult<Value> {
    let address = error.redirect_node().and_then(|(address, _slot)| address.rsplit_once(':'));
    let Some((host, Ok(port))) = address.map(|(host, port)| (host.to_owned(), port.parse())) else {
        return Err(error);
    };
    // `ASK` needs `ASKING`, and after `MOVED` it does no harm.
    let mut pipeline = redis::pipe();
    pipeline.cmd("ASKING").add_command(command.clone());
    let node = SingleNodeRoutingInfo::ByAddress { host, port };
    let mut replies = connection.route_pipeline(pipeline, 0, 2, node).await?;
    replies.pop().ok_or(error)?.extract_error()
}
