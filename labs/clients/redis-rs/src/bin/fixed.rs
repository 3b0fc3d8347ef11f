//! redis-rs that finds the new master, and never resends a write that may have been executed.
//!
//! Settings are not enough for that. A `MultiplexedConnection` never reconnects, and a cluster
//! connection has one limit for all retries, so turning them off also stops it from following redirections.
//!
//! `execute` takes `&mut self`, so give each task its own `Standalone` or `Cluster`, or keep a pool.
//! This code belongs to the version in `Cargo.toml`. With another, run the drill first.

use std::env;
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::cluster::ClusterClient;
use redis::cluster_async::ClusterConnection;
use redis::cluster_routing::SingleNodeRoutingInfo;
use redis::sentinel::{SentinelClient, SentinelNodeConnectionInfo, SentinelServerType::Master};
use redis::{
    AsyncConnectionConfig, Client, Cmd, ConnectionInfo, FromRedisValue, IntoConnectionInfo,
    RedisConnectionInfo, RedisError, RedisResult, Value,
};
use redis_rs_wrapper::{Deployment, endpoint_from_args, serve};

// ANCHOR: deployment
/// It must be longer than your slowest command, including a blocking one.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Logs in with the password in this environment variable. The drill needs none.
fn login(variable: &str) -> RedisConnectionInfo {
    match env::var(variable) {
        Ok(password) => RedisConnectionInfo::default().set_password(password),
        Err(_) => RedisConnectionInfo::default(),
    }
}

/// Adds a password to URLs of the form `redis://host:port`.
fn with_login(urls: Vec<String>, variable: &str) -> RedisResult<Vec<ConnectionInfo>> {
    let parse = |url: String| Ok(url.into_connection_info()?.set_redis_settings(login(variable)));
    urls.into_iter().map(parse).collect()
}

fn connect_sentinel(urls: Vec<String>) -> RedisResult<Standalone> {
    let sentinels = with_login(urls, "SENTINEL_PASSWORD")?;
    let name = env::var("MASTER_NAME").unwrap_or_else(|_| "mymaster".into());
    let nodes = SentinelNodeConnectionInfo::default().set_redis_connection_info(login("NODE_PASSWORD"));
    let client = SentinelClient::build(sentinels, name, Some(nodes), Master)?;
    Ok(Standalone { lookup: Lookup::Sentinel(client), connection: None })
}

fn connect_cluster(urls: Vec<String>) -> RedisResult<Cluster> {
    let seeds = with_login(urls, "NODE_PASSWORD")?;
    let client = ClusterClient::builder(seeds).retries(0).response_timeout(TIMEOUT).build()?;
    Ok(Cluster { client, connection: None })
}
// ANCHOR_END: deployment

fn connect_endpoint(url: String) -> RedisResult<Standalone> {
    let endpoint = url.into_connection_info()?.set_redis_settings(login("NODE_PASSWORD"));
    Ok(Standalone { lookup: Lookup::Endpoint(Client::open(endpoint)?), connection: None })
}

#[tokio::main]
async fn main() -> RedisResult<()> {
    if let Some(url) = endpoint_from_args() {
        let mut master = connect_endpoint(url)?;
        serve(async |command| master.execute(command).await).await;
        return Ok(());
    }
    match Deployment::from_args() {
        Deployment::Sentinel(urls) => {
            let mut master = connect_sentinel(urls)?;
            serve(async |command| master.execute(command).await).await;
        }
        Deployment::Cluster(urls) => {
            let mut cluster = connect_cluster(urls)?;
            serve(async |command| cluster.execute(command).await).await;
        }
    }
    Ok(())
}

// ANCHOR: execute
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
// ANCHOR_END: execute
