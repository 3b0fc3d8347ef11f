//! redis-rs with its default settings. It can apply a write twice, or never reconnect, so copy `fixed.rs`.

use redis::cluster::ClusterClient;
use redis::sentinel::{SentinelClient, SentinelServerType::Master};
use redis::{Client, RedisResult};
use redis_rs_wrapper::{Deployment, endpoint_from_args, serve};

#[tokio::main]
async fn main() -> RedisResult<()> {
    if let Some(url) = endpoint_from_args() {
        let mut connection = Client::open(url)?.get_multiplexed_async_connection().await?;
        serve(async |command| command.query_async(&mut connection).await).await;
        return Ok(());
    }
    match Deployment::from_args() {
        Deployment::Sentinel(urls) => {
            let mut sentinels = SentinelClient::build(urls, "mymaster".into(), None, Master)?;
            let mut connection = sentinels.get_async_connection().await?;
            serve(async |command| command.query_async(&mut connection).await).await;
        }
        Deployment::Cluster(urls) => {
            let mut connection = ClusterClient::new(urls)?.get_async_connection().await?;
            serve(async |command| command.query_async(&mut connection).await).await;
        }
    }
    Ok(())
}
