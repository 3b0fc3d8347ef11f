//! A node whose disk gets full, can only be read for a while, or takes small writes where it has refused large ones, and whose
//! process is killed at any moment of that.
//!
//! **The rules.** A node that says that its append-only file is well finds all of its data there after a restart; one that
//! refuses writes finds a beginning of them. Its files are read with the strictest settings, so none may end in the middle of
//! a command. And once the disk has room again, clients may write again.

use core_types::{ArgsBuf, Broken, Millis, Rng};
use node::config::Config;
use sim::nodes::NodeHost;
use sim::{Fault, HostId, Profile, Tally, Trace, World, family};

const SEEDS: u64 = 300;
const SETTINGS: &str = "port 7000\nappendonly yes\nappendfsync everysec\naof-load-truncated no\n\
                        auto-aof-rewrite-min-size 3000\nauto-aof-rewrite-percentage 60\n";

struct Play<'w, 't> {
    world: &'w mut World<'t>,
    node: HostId,
    rng: Rng,
    next: u64,
}

impl Play<'_, '_> {
    fn order(&mut self, command: &str) -> Result<String, Broken> {
        let words = ArgsBuf::from_parts(command.split(' '));
        let said = self.world.act(self.node, |host: &mut NodeHost, io| {
            let said = host.order_words(io, &words);
            let said = String::from_utf8_lossy(&said).into_owned();
            io.note(format!("{command} → {}", said.lines().next().unwrap_or_default()));
            said
        })?;
        Ok(said.unwrap_or_default())
    }

    /// The names of all keys, in order.
    fn keys(&self) -> Result<Vec<String>, Broken> {
        let node = self.world.get::<NodeHost>(self.node).map(NodeHost::node);
        let Some(node) = node.filter(|node| !node.is_loading()) else {
            return Err(Broken::new("a node starts with the files that it has left", "it does not serve"));
        };
        let said =
            node.keyspace().iter().map(|(db, key, _)| format!("{db} {}", String::from_utf8_lossy(key)));
        let mut items: Vec<String> = said.collect();
        items.sort();
        Ok(items)
    }

    fn disk(&mut self) -> Result<(), Broken> {
        let size = self.world.disk(self.node).size();
        let room = Some(size + self.rng.below(400) as usize).filter(|_| self.rng.chance(50));
        let read_only = room.is_none() && self.rng.chance(40);
        self.world.act(self.node, |host: &mut NodeHost, io| {
            io.note(format!("the disk: room for {room:?}, read-only: {read_only}"));
            host.limit_disk(room);
            host.protect_disk(read_only);
        })?;
        Ok(())
    }

    /// The keys have numbers in the order in which they were written, and each is written once: a beginning of them has no gap.
    fn write(&mut self) -> Result<(), Broken> {
        let name = format!("{:06}", self.next);
        let size = if self.rng.chance(20) { self.rng.below(500) } else { 5 } as usize;
        let said = self.order(&format!("SET {name} {}", "x".repeat(size)))?;
        if said.starts_with("+OK") {
            self.next += 1;
            // Read twice, it would be another value.
            self.order(&format!("APPEND {name} y"))?;
        } else if !said.starts_with("-MISCONF") {
            return Err(Broken::new("a write is taken, or refused with MISCONF", said));
        }
        Ok(())
    }

    /// The process dies, and the machine does not: what the system has is there.
    fn kill(&mut self) -> Result<(), Broken> {
        let is_well = self.order("INFO persistence")?.contains("aof_last_write_status:ok");
        let before = self.keys()?;
        let digest = self.order("DEBUG DIGEST")?;
        self.world.act(self.node, |_: &mut NodeHost, io| {
            let names: Vec<String> = io.disk().names().map(str::to_owned).collect();
            names.iter().for_each(|name| io.disk().sync(name));
        })?;
        self.world.inflict(Fault::Kill(self.node))?;
        self.world.inflict(Fault::Restart(self.node))?;
        self.world.run_for(Millis(200))?;
        let after = self.keys()?;
        let is_right = if is_well {
            before == after && digest == self.order("DEBUG DIGEST")?
        } else {
            before.starts_with(&after)
        };
        if !is_right {
            let rule = "a node that is well finds all of its data again, any other a beginning of them";
            let detail = format!("well: {is_well}, {} keys before, {} after", before.len(), after.len());
            return Err(Broken::new(rule, detail));
        }
        self.next = after.len() as u64;
        Ok(())
    }
}

fn play(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    let mut world = World::new(seed, Profile::calm(), trace);
    let text = format!("{SETTINGS}enable-debug-command yes\n");
    let config = Config::from_text(&text).expect("a sound configuration");
    let node = world.add_node("node", config, NodeHost::with_files);
    world.start_all()?;
    world.run_for(Millis(200))?;
    let mut play = Play { world: &mut world, node, rng: Rng::new(seed), next: 0 };
    for _ in 0..80 {
        match play.rng.below(100) {
            0..60 => play.write()?,
            60..75 => {
                let time = Millis(play.rng.between(1, 2500));
                play.world.run_for(time)?;
            }
            75..80 => drop(play.order("BGREWRITEAOF")?),
            80..94 => play.disk()?,
            _ => play.kill()?,
        }
    }
    play.world.act(node, |host: &mut NodeHost, _| {
        host.limit_disk(None);
        host.protect_disk(false);
    })?;
    play.world.run_for(Millis(5000))?;
    let said = play.order("SET last 1")?;
    if !said.starts_with("+OK") {
        return Err(Broken::new("a disk with room again is written again", said));
    }
    play.world.run_for(Millis(2000))?;
    play.kill()?;
    Ok(Tally::of(&world))
}

#[test]
fn a_disk_that_refuses_leaves_files_that_can_be_read() {
    family::check("a node on a disk that refuses", SEEDS, play);
}
