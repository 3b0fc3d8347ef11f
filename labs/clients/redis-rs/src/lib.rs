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
    /// Reads the two arguments that the drill passes.
    pub fn from_args() -> Deployment {
        let args: Vec<String> = env::args().skip(1).collect();
        let [option, text] = &args[..] else { panic!("expected --sentinel or --node, and the addresses") };
        let urls = text.split(',').map(|address| format!("redis://{address}")).collect();
        if option == "--sentinel" { Deployment::Sentinel(urls) } else { Deployment::Cluster(urls) }
    }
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
