//! Runs the workbook's nodes on this machine.
//!
//! A [`Plan`] says which nodes to run, and [`Programs`] builds what they run. They then have one of two
//! owners:
//!
//! - [`Command`] is the reader's `start`, `scratch`, `cluster`, `riddle` and `prepare`. Its nodes may outlive
//!   it, so the next command finds them again with `discovery`, and asks for their state with `status`.
//! - A [`Group`] is a handle on nodes that are children of this process, as in a drill.

mod client;
mod commands;
mod discovery;
mod folders;
mod group;
mod heartbeat;
mod lifecycle;
mod locks;
mod logs;
mod output;
mod partition;
mod ports;
mod process;
mod programs;
mod shell;
mod status;
mod topology;
mod wait;

pub use self::client::cluster_view::View;
pub use self::commands::Command;
pub use self::discovery::pid_files::{pid_path, running_plan};
pub use self::folders::{CLIENTS_FOLDER, EXPERIMENTS_FOLDER, TEST_FOLDER, log_path, nodes_folder};
pub use self::group::{Group, Lifetime, Servers};
pub use self::heartbeat::{during as with_heartbeat, postpone as postpone_heartbeat};
pub use self::lifecycle::cluster_members::create_command as create_cluster_command;
pub use self::lifecycle::sentinels::WATCHED;
pub use self::lifecycle::{make_room, stop_all, wait_for_discovery};
pub use self::locks::drill as lock_for_drill;
pub use self::logs::action_log::record as record_action;
pub use self::logs::{Follower, POINTER as LOG_POINTER, timeline};
pub use self::process::{EXIT_WITH_PARENT, command as clean_command};
pub use self::programs::book_server::english_server;
pub use self::programs::installed::{choose_server, usable_server};
pub use self::programs::lab_copies::{Purpose, act_as_wrapper};
pub use self::programs::mine::{Author, authors, begun as begun_labs, changes_to_given_code};
pub use self::programs::{Programs, refresh_reference};
pub use self::shell::path as shell_path;
pub use self::status::combined::state;
pub use self::status::exercise_calls::calls as exercise_calls;
pub use self::topology::without::runs_outside;
pub use self::topology::{Node, Plan, Shape, first_port};
