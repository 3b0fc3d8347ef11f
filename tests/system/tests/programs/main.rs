//! `ha-server`, `ha-cli` and `ha-proxy` as operators use them, compared with Redis and Twemproxy.

mod cli;
mod cli_closed_pipes;
mod cli_cluster;
mod cli_diagnostics;
mod cli_repair;
mod cli_session;
mod cli_signals;
mod cluster_prompts;
mod key_distribution;
mod lifecycle;
mod passwords;
mod proxy;
mod stop;
mod tool_interruptions;
mod twemproxy_files;
mod typical_configs;
