//! Connects a redis-rs client to `cargo workbook drill client`.

use std::{env, io};

use redis::{Cmd, RedisResult};

/// The kind of deployment, with the URLs of its sentinels or seed nodes.
pub enum Deployment {
    /// Sentinels that monitor `mymaster`.
    Sentinel(Vec<String>),
    /// Some nodes of a cluster.
    Cluster(Vec<String>),
}

impl Deployment {
    /// Reads the two arguments that the drill passes. For `--shape endpoint`, see [`endpoint_from_args`].
    pub fn from_args() -> Deployment {
        let sentinels = urls_after("--sentinel").map(Deployment::Sentinel);
        let seeds = urls_after("--node").map(Deployment::Cluster);
        sentinels.or(seeds).expect("expected --sentinel or --node, and the addresses")
    }
}

/// The URL of a managed service's endpoint, if the drill passes one.
pub fn endpoint_from_args() -> Option<String> {
    urls_after("--endpoint")?.pop()
}

fn urls_after(option: &str) -> Option<Vec<String>> {
    let text = env::args().skip_while(|arg| arg != option).nth(1)?;
    Some(text.split(',').map(|address| format!("redis://{address}")).collect())
}

/// Executes each line of standard input, and prints its reply.
pub async fn serve(mut execute: impl AsyncFnMut(&Cmd) -> RedisResult<Option<String>>) {
    // This blocks only the main thread. The connections run on the runtime's other threads.
    for line in io::stdin().lines().map_while(Result::ok) {
        let mut command = Cmd::new();
        command.arg(Vec::from_iter(line.split(' ')));
        match execute(&command).await {
            Ok(value) => println!("{}", value.as_deref().unwrap_or("(nil)")),
            Err(error) => println!("(error) {}", error.to_string().replace('\n', " ")),
        }
    }
}
