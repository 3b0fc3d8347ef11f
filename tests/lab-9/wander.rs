// 9.10: replica migration.

/// Parses a shard from `master:replicas`, with one letter per node. Suffixes of the master: `!` failed, `-`
/// no slots, `1` never had replicas, `~N` an orphan for N ms. Suffixes of a replica: `!` failed, `?`
/// suspected.
fn shard(spec: &str) -> Shard {
    let (head, tail) = spec.split_once(':').expect("a master and its replicas");
    let mut replicas: Vec<Replica> = Vec::new();
    for sign in tail.chars() {
        match (sign, replicas.last_mut()) {
            ('!', Some(last)) => last.failed = true,
            ('?', Some(last)) => last.suspected = true,
            _ => replicas.push(Replica { id: id(sign), failed: false, suspected: false }),
        }
    }
    let (flags, orphan) = head.split_once('~').map_or((head, None), |(flags, since)| (flags, Some(since)));
    Shard {
        master: id(flags.chars().next().expect("a master")),
        failed: flags.contains('!'),
        has_slots: !flags.contains('-'),
        had_replicas: !flags.contains('1'),
        orphan_since: orphan.map(|since| ago(since.parse().expect("milliseconds"))),
        replicas,
    }
}

fn show_shard(shard: &Shard) -> String {
    let mut text = initial(&shard.master).to_string();
    let mut parts = Vec::new();
    parts.extend(shard.failed.then_some("failed".to_string()));
    parts.extend((!shard.has_slots).then_some("no slots".to_string()));
    parts.extend((!shard.had_replicas).then_some("never had a replica".to_string()));
    parts.extend(shard.orphan_since.map(|since| format!("orphan for {}", NOW.since(since))));
    if !parts.is_empty() {
        text += &format!(" ({})", parts.join(", "));
    }
    let replicas = shard.replicas.iter().map(|replica| {
        let sign = if replica.failed {
            "!"
        } else if replica.suspected {
            "?"
        } else {
            ""
        };
        format!("{}{sign}", initial(&replica.id))
    });
    format!("{text}: {}", list(replicas))
}

fn show_orphan(trace: &mut Trace, shard: &Shard) {
    trace.call(show_shard(shard), if is_orphan(shard) { "an orphan" } else { "not an orphan" });
}

fn show_migration(trace: &mut Trace, migrant: &MigrationCandidate, shards: &[Shard]) -> Option<NodeId> {
    let place = destination(NOW, migrant, shards);
    let mut text = format!("{} of {}", initial(&migrant.me), initial(&migrant.master));
    if migrant.barrier != 1 {
        text += &format!(", barrier {}", migrant.barrier);
    }
    if !migrant.allowed {
        text += ", not allowed";
    }
    if !migrant.serving {
        text += ", cluster down";
    }
    let shown: Vec<String> = shards.iter().map(show_shard).collect();
    trace.call(
        format!("{text}; {}", shown.join("; ")),
        place.map_or("stays".into(), |master| format!("moves to {}", initial(&master))),
    );
    place
}

fn migrations(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("orphans, and who moves (! failed, ? suspected)");
    for spec in ["P:", "P:a", "P:a!", "P:a!b!", "P:a!b", "P:a?", "P1:", "P!:", "P-:"] {
        show_orphan(trace, &shard(spec));
    }
    let migrant = |me, master| MigrationCandidate {
        me: id(me),
        master: id(master),
        allowed: true,
        barrier: 1,
        serving: true,
    };
    let a = migrant('a', 'A');
    let orphaned = "P~5001:";
    let cases: Vec<(MigrationCandidate, Vec<&str>)> = vec![
        (a, vec!["A:ab", orphaned, "Q:c"]),
        (migrant('b', 'A'), vec!["A:ab", orphaned, "Q:c"]),
        (a, vec!["A:ab", "P~5000:", "Q:c"]),
        (a, vec!["A:ab", "P:", "Q:c"]),
        (a, vec!["A:a", orphaned, "Q:c"]),
        (MigrationCandidate { barrier: 2, ..a }, vec!["A:ab", orphaned]),
        (MigrationCandidate { barrier: 2, ..a }, vec!["A:abc", orphaned]),
        (MigrationCandidate { barrier: 0, ..a }, vec!["A:a", orphaned]),
        (a, vec!["A:ab?", orphaned]),
        (a, vec!["A:ab?c", orphaned]),
        (a, vec!["A:ab!", orphaned, "Q:c"]),
        (a, vec!["A:ab", orphaned, "Q:cde"]),
        (a, vec!["A:ab", orphaned, "Q:cd"]),
        (migrant('c', 'Q'), vec!["A:ab", orphaned, "Q:cd"]),
        (migrant('b', 'A'), vec!["A:a!bc", orphaned]),
        (migrant('b', 'A'), vec!["A:bc", orphaned, "Q!:ad"]),
        (migrant('b', 'A'), vec!["A:bc", orphaned, "Q:a"]),
        (MigrationCandidate { allowed: false, ..a }, vec!["A:ab", orphaned]),
        (MigrationCandidate { serving: false, ..a }, vec!["A:ab", orphaned]),
        (a, vec!["A!:ab", orphaned]),
        (a, vec!["A:ab", "R~9000:", orphaned]),
        (a, vec!["A:ab", "P~100:", "R~9000:"]),
        (a, vec!["A:ab", "P-~9000:", "R~6000:"]),
        (a, vec!["A:ab", "P1~9000:"]),
        (a, vec!["A:ab", "P!~9000:"]),
        (migrant('x', 'X'), vec!["A:ab", orphaned]),
    ];
    for (migrant, spec) in cases {
        let shards: Vec<Shard> = spec.into_iter().map(shard).collect();
        show_migration(trace, &migrant, &shards);
    }
    Ok(())
}

/// Tests random clusters in which all replicas have the same view. At most one replica may migrate.
fn migration_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("orphans, and who moves (! failed, ? suspected)");
    let mut rng = Rng::new(seed);
    let mut names = "abcdefghij".chars();
    let mut shards: Vec<Shard> = Vec::new();
    for master in ['A', 'B', 'P', 'Q'] {
        let replicas = names.by_ref().take(rng.below(4) as usize);
        let replicas: Vec<Replica> = replicas
            .map(|name| Replica { id: id(name), failed: rng.chance(20), suspected: rng.chance(10) })
            .collect();
        let orphan = replicas.iter().all(|replica| replica.failed);
        shards.push(Shard {
            master: id(master),
            failed: rng.chance(8),
            has_slots: rng.chance(90),
            had_replicas: rng.chance(90),
            orphan_since: orphan.then(|| ago(near(&mut rng, 5000))),
            replicas,
        });
    }
    let barrier = rng.below(3) as usize;
    let (allowed, serving) = (rng.chance(95), rng.chance(95));
    // `destination` calls `is_orphan`, so a mistake in that function must show first.
    for shard in &shards {
        show_orphan(trace, shard);
    }
    let mut moved: Vec<char> = Vec::new();
    for place in 0..shards.len() {
        for replica in shards[place].replicas.clone() {
            let migrant = MigrationCandidate {
                me: replica.id,
                master: shards[place].master,
                allowed,
                barrier,
                serving,
            };
            moved.extend(show_migration(trace, &migrant, &shards).map(|_| initial(&replica.id)));
        }
    }
    if moved.len() > 1 {
        let detail = format!("{} would all move", list(moved));
        return Err(Broken::new("Of all replicas that see the same cluster, at most one moves.", detail));
    }
    Ok(())
}
