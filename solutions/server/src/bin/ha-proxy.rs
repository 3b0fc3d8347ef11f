//! A proxy that shards keys over several servers: `ha-proxy pools.toml`.

use std::process::ExitCode;

#[cfg(all(feature = "mimalloc", not(debug_assertions)))]
#[global_allocator]
static ALLOCATOR: server::BySize = server::BySize;

fn main() -> ExitCode {
    server::proxy::main()
}
