// 8.10: repairing a slot that was left open or has no owner.

fn finding(node: char) -> Finding<char> {
    Finding { node, owns: false, migrating: None, importing: None, keys: 0 }
}

fn show_finding(finding: &Finding<char>) -> String {
    let mut parts = Vec::new();
    if finding.owns {
        parts.push("owns it".to_string());
    }
    if let Some(to) = finding.migrating {
        parts.push(format!("MIGRATING {to}"));
    }
    if let Some(from) = finding.importing {
        parts.push(format!("IMPORTING {from}"));
    }
    if finding.keys > 0 {
        parts.push(format!("{} keys", finding.keys));
    }
    let parts = if parts.is_empty() { "nothing".to_string() } else { parts.join(", ") };
    format!("{}: {parts}", finding.node)
}

fn show_repair(repair: &Repair<char>) -> String {
    match repair {
        Repair::Stable { at } => format!("{at} STABLE"),
        Repair::Own { at } => format!("{at} takes the slot"),
        Repair::Yield { at, to } => format!("{at} yields to {to}"),
        Repair::Transfer { from, to } => format!("transfer {from} → {to}"),
        Repair::MoveKeys { from, to } => format!("keys {from} → {to}"),
        Repair::Tell { at, owner } => format!("tell {at} that {owner} has it"),
    }
}

fn show_findings(findings: &[Finding<char>]) -> String {
    findings.iter().map(show_finding).collect::<Vec<_>>().join("; ")
}

fn show_repairs(repairs: &[Repair<char>]) -> String {
    let shown = repairs.iter().map(show_repair).collect::<Vec<_>>().join(", ");
    if shown.is_empty() { "nothing".into() } else { shown }
}

/// Applies a repair to the findings. Returns `None` if a step would fail: only an owner can transfer the
/// slot, and only a node that owns or has flagged the slot can migrate its keys.
fn repaired(findings: &[Finding<char>], repairs: &[Repair<char>]) -> Option<Vec<Finding<char>>> {
    let mut nodes = findings.to_vec();
    let index_of = |name| findings.iter().position(|finding| finding.node == name);
    for repair in repairs {
        match *repair {
            Repair::Stable { at } => {
                let node = &mut nodes[index_of(at)?];
                (node.migrating, node.importing) = (None, None);
            }
            Repair::Own { at } => nodes[index_of(at)?].owns = true,
            Repair::Yield { at, to } => {
                let node = &mut nodes[index_of(at)?];
                (node.owns, node.importing) = (false, Some(to));
            }
            Repair::Transfer { from, to } => {
                let (from, to) = (index_of(from)?, index_of(to)?);
                if !nodes[from].owns {
                    return None;
                }
                nodes[to].keys += std::mem::take(&mut nodes[from].keys);
                (nodes[from].owns, nodes[from].migrating) = (false, None);
                (nodes[to].owns, nodes[to].importing) = (true, None);
            }
            Repair::MoveKeys { from, to } => {
                let (from, to) = (index_of(from)?, index_of(to)?);
                let sender = &mut nodes[from];
                if !sender.owns && sender.migrating.is_none() && sender.importing.is_none() {
                    return None;
                }
                nodes[to].keys += std::mem::take(&mut nodes[from].keys);
            }
            Repair::Tell { .. } => {}
        }
    }
    Some(nodes)
}

/// Returns the node that owns the slot and all its keys after the repair, whatever steps were used.
fn owner_of_all(findings: &[Finding<char>], repairs: &[Repair<char>]) -> Result<char, Broken> {
    let Some(after) = repaired(findings, repairs) else {
        return Err(Broken::new("Every step of a repair can be carried out.", show_repairs(repairs)));
    };
    let owners: Vec<&Finding<char>> = after.iter().filter(|finding| finding.owns).collect();
    let elsewhere = after.iter().any(|finding| !finding.owns && finding.keys > 0);
    match owners[..] {
        [owner] if !elsewhere => Ok(owner.node),
        _ => Err(Broken::new(
            "In the end one node owns the slot and has all its keys.",
            format!("after {}: {}", show_repairs(repairs), show_findings(&after)),
        )),
    }
}

const NO_FLAGS: &str =
    "After a repair, no node keeps a mark MIGRATING or IMPORTING that could still take effect.";

/// Checks that the repair leaves no active flag, and that all nodes are notified if keys were moved.
fn is_closed(findings: &[Finding<char>], repairs: &[Repair<char>], owner: char) -> Result<(), Broken> {
    let after = repaired(findings, repairs).unwrap_or_default();
    // An `IMPORTING` flag on an owner has no effect, and no command sets it.
    let owned = |name: char| findings.iter().any(|before| before.node == name && before.owns);
    let arrives = |node: &Finding<char>| node.importing.is_some() && node.node != owner && !owned(node.node);
    let is_open = |node: &&Finding<char>| node.migrating.is_some() || arrives(node);
    if let Some(open) = after.iter().find(is_open) {
        let detail = format!("after {}: {}", show_repairs(repairs), show_finding(open));
        return Err(Broken::new(NO_FLAGS, detail));
    }
    let moved = repairs.iter().any(|repair| matches!(repair, Repair::MoveKeys { .. }));
    let is_informed = |name: char| repairs.contains(&Repair::Tell { at: name, owner });
    let left_out = after.iter().map(|node| node.node).find(|&name| name != owner && !is_informed(name));
    match left_out.filter(|_| moved) {
        None => Ok(()),
        Some(name) => {
            let detail = format!("after {}: nobody has told {name}", show_repairs(repairs));
            Err(Broken::new(
                "After a repair that moved keys, every other node is told who owns the slot.",
                detail,
            ))
        }
    }
}

fn close(trace: &mut Trace, findings: &[Finding<char>]) -> Result<(), Broken> {
    let Ok(repairs) = lab::close(findings) else {
        trace.call(show_findings(findings), "unclear");
        return Ok(());
    };
    let owner = owner_of_all(findings, &repairs);
    trace.call(
        show_findings(findings),
        owner.as_ref().map_or("(broken)".into(), |owner| format!("{owner} owns it")),
    );
    is_closed(findings, &repairs, owner?)
}

fn cover(trace: &mut Trace, findings: &[Finding<char>]) -> Result<(), Broken> {
    let repairs = lab::cover(findings, 'C');
    let owner = owner_of_all(findings, &repairs);
    let shown = owner.as_ref().map_or("(broken)".into(), |owner| format!("{owner} owns it"));
    trace.call(format!("{}; spare: C", show_findings(findings)), shown);
    owner?;
    // If several nodes held keys, none of them may keep a flag.
    let after = repaired(findings, &repairs).unwrap_or_default();
    let holders: Vec<_> = findings.iter().zip(&after).filter(|(before, _)| before.keys > 0).collect();
    let is_marked = |node: &Finding<char>| node.migrating.is_some() || node.importing.is_some();
    match holders.iter().find(|(_, after)| holders.len() > 1 && is_marked(after)) {
        None => Ok(()),
        Some((_, open)) => {
            let detail = format!("after {}: {}", show_repairs(&repairs), show_finding(open));
            Err(Broken::new(NO_FLAGS, detail))
        }
    }
}

fn repairs(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("an open slot");
    let (a, b, c) = (finding('A'), finding('B'), finding('C'));
    let owner = Finding { owns: true, ..a };
    let full = Finding { keys: 4, ..owner };
    let leaves = |finding: Finding<char>| Finding { migrating: Some('B'), ..finding };
    let arrives = |finding: Finding<char>| Finding { importing: Some('A'), ..finding };
    let keys = |finding: Finding<char>, keys| Finding { keys, ..finding };
    for findings in [
        vec![leaves(full), arrives(b), c],
        vec![leaves(owner), arrives(b), c],
        vec![leaves(full), arrives(keys(b, 3)), c],
        vec![leaves(full), arrives(keys(b, 4)), c],
        vec![leaves(full), arrives(keys(b, 5)), c],
        vec![leaves(owner), arrives(keys(b, 5)), c],
        vec![full, arrives(b), c],
        vec![full, arrives(b), arrives(c)],
        vec![full, arrives(keys(b, 1)), keys(c, 1)],
        vec![leaves(full), arrives(b), arrives(c)],
        vec![leaves(Finding { migrating: Some('C'), ..full }), c, arrives(b)],
        vec![Finding { migrating: Some('D'), ..full }, arrives(b), arrives(c)],
        vec![leaves(full), b, c],
        vec![leaves(owner), b, c],
        vec![leaves(a), Finding { owns: true, keys: 3, ..b }, c],
        vec![a, arrives(keys(b, 2)), c],
        vec![a, arrives(b), c],
        vec![full, Finding { owns: true, keys: 1, ..b }, c],
        vec![leaves(full), Finding { owns: true, ..leaves(b) }, c],
        vec![leaves(a), arrives(b), Finding { owns: true, importing: Some('A'), ..c }],
        vec![leaves(a), Finding { owns: true, ..leaves(b) }, c],
    ] {
        close(trace, &findings)?;
    }
    trace.note(Millis::ZERO, None, "a slot without an owner");
    for findings in [
        vec![a, b, c],
        vec![keys(a, 2), b, c],
        vec![keys(a, 2), keys(b, 5), c],
        vec![keys(a, 2), keys(b, 2), arrives(keys(c, 1))],
        vec![a, b, keys(c, 1)],
    ] {
        cover(trace, &findings)?;
    }
    Ok(())
}

fn repair_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("an open slot");
    let mut rng = Rng::new(seed);
    let nobody = rng.chance(20);
    let owner = rng.below(3);
    let mut findings = Vec::new();
    for (index, node) in ['A', 'B', 'C'].into_iter().enumerate() {
        let others = ['B', 'C', 'A', 'D'];
        findings.push(Finding {
            node,
            owns: !nobody && (index as u64 == owner || rng.chance(8)),
            migrating: if rng.chance(30) { rng.pick(&others).copied() } else { None },
            importing: if rng.chance(40) { rng.pick(&others).copied() } else { None },
            keys: if rng.chance(40) { rng.below(4) as usize } else { 0 },
        });
    }
    if nobody { cover(trace, &findings) } else { close(trace, &findings) }
}
