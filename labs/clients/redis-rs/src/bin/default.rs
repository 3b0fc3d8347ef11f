//! redis-rs with its default settings. It can apply a write twice, or never reconnect, so copy `fixed.rs`.

use redis::RedisResult;
use redis::cluster::ClusterClient;
use redis::sentinel::{SentinelClient, SentinelServerType::Master};
use redis_rs_wrapper::{Deployment, serve};

#[tokio::main]
async fn main() -> RedisResult<()> {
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
