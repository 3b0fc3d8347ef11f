//! Divides a log into the steps of a worked example, and follows the hosts' roles through the run.

use anyhow::{Context, Result, ensure};
use book_preprocessor::transcript::{DOWN, Example, Host, Step};
use serde::Deserialize;
use sim::Trace;
use sim::trace::{Event, Kind};

use super::view::{Patterns, View, any_line};
use crate::experiments::Values;

/// A script's `example` table.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Outline {
    /// The pattern of the first line of each step after the first.
    steps: Vec<String>,
    /// The hosts in the pictures, as `NAME: INITIAL ROLE`.
    #[serde(default)]
    hosts: Vec<String>,
    /// Patterns, each with the `NAME: ROLE` that a matching line proves. They see the run without the view.
    #[serde(default)]
    roles: Vec<[String; 2]>,
}

impl Outline {
    pub(super) fn example(&self, run: &Trace, view: &View) -> Result<Example> {
        let (mut log, mut reworded) = (run.clone(), run.clone());
        view.apply(&mut log)?;
        view.reword(&mut reworded)?;
        let mut starts = vec![0];
        for pattern in &self.steps {
            starts.push(Patterns::next(pattern, &log.events, starts[starts.len() - 1] + 1)?);
        }
        starts.push(log.events.len());
        for [pattern, _] in &self.roles {
            Patterns::next(pattern, &run.events, 0)?;
        }
        let (mut steps, mut before) = (Vec::new(), self.hosts_after(&[])?);
        for &[start, next_start] in starts.array_windows() {
            let own = &log.events[start..next_start];
            let next = log.events.get(next_start);
            let end = own.last().context("the log is empty")?.at;
            let is_next = |event: &Event| {
                next.is_some_and(|next| (next.at, any_line(&next.kind)) == (event.at, any_line(&event.kind)))
            };
            let happened =
                reworded.events.iter().take_while(|event| event.at <= end && !is_next(event)).count();
            let mut hosts = self.hosts_after(&run.events[..happened])?;
            hosts.iter_mut().zip(&before).for_each(|(host, old)| host.changed = host.role != old.role);
            before.clone_from(&hosts);
            if !hosts.iter().any(|host| host.changed) {
                hosts.clear();
            }
            // A message has its line when it arrives.
            let lines = own.iter().filter(|event| !matches!(event.kind, Kind::Send { .. })).count();
            steps.push(Step { lines, hosts });
        }
        Ok(Example { title: log.title, events: log.events, steps })
    }

    fn hosts_after(&self, events: &[Event]) -> Result<Vec<Host>> {
        let mut hosts = self.hosts.iter().map(|text| host(text)).collect::<Result<Vec<_>>>()?;
        let crash = ["{host} crashes".to_string(), format!("{{host}}: {DOWN}")];
        let rules =
            self.roles.iter().chain([&crash]).map(|[pattern, role]| Ok((Patterns::parse([pattern])?, role)));
        let rules = rules.collect::<Result<Vec<_>>>()?;
        for line in events.iter().filter_map(|event| any_line(&event.kind)) {
            for (pattern, role) in &rules {
                let Some((_, captures)) = pattern.find(&line) else { continue };
                let new = host(&captures.fill(role)?)?;
                hosts.iter_mut().filter(|host| host.name == new.name).for_each(|host| host.clone_from(&new));
            }
        }
        Ok(hosts)
    }
}

fn host(text: &str) -> Result<Host> {
    let (name, role) = text.split_once(": ").unwrap_or_default();
    ensure!(!role.is_empty(), "`{text}` is not of the form `NAME: ROLE`");
    Ok(Host { name: name.into(), role: role.into(), changed: false })
}

#[cfg(test)]
mod tests {
    use core_types::Millis;

    use super::*;

    #[test]
    fn a_picture_shows_nothing_of_the_next_step() {
        let mut run = Trace::new("");
        run.down(Millis(1), "a");
        run.note(Millis(1), Some("b"), "promoted");
        run.message(Millis(2), "b", "c", "PING");
        let outline = "steps = ['b log', 'b -> c']\nhosts = ['a: master', 'b: replica']\n\
                       roles = [['{host} log: promoted', '{host}: master']]";
        let example = toml::from_str::<Outline>(outline).unwrap().example(&run, &View::default()).unwrap();
        let roles = |step: usize| {
            Vec::from_iter(example.steps[step].hosts.iter().map(|host| (&*host.role, host.changed)))
        };
        assert_eq!(roles(0), [("down", true), ("replica", false)]);
        assert_eq!(roles(1), [("down", false), ("master", true)]);
        assert_eq!(example.steps[2], Step { lines: 1, hosts: Vec::new() });
    }
}
