//! Our server loads the RDB and append-only files of newer servers.

use std::fs;
use std::path::Path;

use system::topology::each_newer;
use system::{Kind, Server, data, wait};

pub(crate) fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("the folder of its files") {
        let path = entry.expect("a file").path();
        if path.is_file() {
            fs::copy(&path, to.join(path.file_name().expect("a name"))).expect("a copy");
        }
    }
}

#[test]
fn our_server_loads_the_data_files_of_newer_servers() {
    each_newer(|newer| {
        for aof in ["no", "yes"] {
            let flags = ["--appendonly", aof];
            let wrote = Server::start(newer, &flags);
            data::write(&mut wrote.client(), 1, 3000);
            if aof == "yes" {
                wrote.run("BGREWRITEAOF");
                wait::until("the end of the rewrite", || {
                    wrote.info("aof_rewrite_in_progress") == "0" && wrote.info("aof_rewrite_scheduled") == "0"
                });
                data::write(&mut wrote.client(), 2, 3000);
            } else {
                wrote.ok("SAVE");
            }
            let contents = data::read(&wrote);
            let mut reads = Server::start(Kind::Ours, &flags);
            reads.kill();
            let folder = if aof == "yes" { "appendonlydir" } else { "." };
            let _ = fs::remove_dir_all(reads.dir().join("appendonlydir"));
            copy(&wrote.dir().join(folder), &reads.dir().join(folder));
            reads.restart();
            data::assert_equal(&contents, &data::read(&reads));
        }
    });
}
