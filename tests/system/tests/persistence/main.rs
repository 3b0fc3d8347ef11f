//! Persistence across restarts, crashes and full disks.

mod acl_file;
mod aof;
mod crashes;
mod during_bgsave;
mod file_errors;
mod first_command;
mod full_disk;
mod replacing_files;
mod snapshots;
mod windows_rules;
