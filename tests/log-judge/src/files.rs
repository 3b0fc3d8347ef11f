//! The log files that an operator would collect, and what can be wrong with them.

use std::collections::BTreeMap;
use std::path::Path;

use chrono::DateTime;
use core_types::Rng;
use log_reader::{Account, FORMAT, Reader};
use sim::HostId;

use crate::truth::{Line, Step, Truth};

const QUARTER_HOUR: u64 = 15 * 60_000;

#[derive(Debug)]
pub(crate) enum Damage {
    None,
    Dropped(HostId),
    /// These files lack that many lines at their beginning.
    Cut(BTreeMap<HostId, usize>),
    /// This host's clock is ahead by that many milliseconds.
    Shifted(HostId, i64),
}

impl Damage {
    /// No damage, and one of each kind.
    pub(crate) fn draw_each(truth: &Truth, end: Step, rng: &mut Rng) -> [Damage; 6] {
        // Drawing a line instead of a host prefers the nodes that have played a part.
        let lines = &truth.lines[..truth.lines.partition_point(|line| line.step <= end)];
        let [dropped, cut, rotation, shifted] = [(); 4].map(|()| rng.below(lines.len() as u64) as usize);
        let count = |host: HostId, lines: &[Line]| lines.iter().filter(|line| line.host == host).count();
        let hosts = || truth.hosts.keys().copied();

        let shift = match rng.below(4) {
            0 => rng.between(200, 3000),
            1 => rng.between(3000, 30_000),
            2 => rng.between(30_000, 600_000),
            _ => rng.between(1, 48) * QUARTER_HOUR,
        } as i64;
        [
            Damage::None,
            Damage::Dropped(lines[dropped].host),
            Damage::Cut(BTreeMap::from([(lines[cut].host, count(lines[cut].host, &lines[..=cut]))])),
            // All files are rotated at one moment, or each is the `tail` of its log.
            Damage::Cut(hosts().map(|host| (host, count(host, &lines[..rotation]))).collect()),
            Damage::Cut(
                hosts().map(|host| (host, rng.between(0, count(host, lines) as u64) as usize)).collect(),
            ),
            Damage::Shifted(lines[shifted].host, if rng.chance(50) { shift } else { -shift }),
        ]
    }

    pub(crate) fn describe(&self, truth: &Truth) -> String {
        match self {
            Damage::None => "complete".into(),
            Damage::Dropped(host) => format!("without that of {}", truth.name(*host)),
            Damage::Cut(cuts) => {
                let names = Vec::from_iter(cuts.keys().map(|host| truth.name(*host)));
                format!("without the first lines of {}", names.join(", "))
            }
            Damage::Shifted(host, by) => format!("the clock of {} is shifted by {by} ms", truth.name(*host)),
        }
    }
}

/// The lines of each host's file: their text, and where they come from.
pub(crate) struct Files<'t> {
    truth: &'t Truth,
    files: BTreeMap<HostId, Vec<(String, &'t Line)>>,
    shifted: Option<HostId>,
    end: Step,
    pub(crate) are_complete: bool,
}

impl<'t> Files<'t> {
    pub(crate) fn collect(truth: &'t Truth, end: Step, damage: &Damage) -> Files<'t> {
        let (mut files, mut counts) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, usize>::new());
        for line in truth.lines.iter().take_while(|line| line.step <= end) {
            let count = counts.entry(line.host).or_default();
            *count += 1;
            let shift = match damage {
                Damage::Dropped(host) if *host == line.host => continue,
                Damage::Cut(cuts) if cuts.get(&line.host).is_some_and(|cut| *count <= *cut) => continue,
                Damage::Shifted(host, by) if *host == line.host => *by,
                _ => 0,
            };
            files.entry(line.host).or_default().push((format_line(line, shift), line));
        }
        let shifted = if let Damage::Shifted(host, _) = damage { Some(*host) } else { None };
        Files { truth, files, shifted, end, are_complete: matches!(damage, Damage::None) }
    }

    /// Each file's name and content.
    fn texts(&self) -> impl Iterator<Item = (String, String)> {
        let text = |lines: &[(String, &Line)]| lines.iter().flat_map(|(text, _)| [text, "\n"]).collect();
        self.files.iter().map(move |(host, lines)| (format!("{}.log", self.truth.name(*host)), text(lines)))
    }

    pub(crate) fn read(&self) -> Account {
        let mut reader = Reader::default();
        for (name, text) in self.texts() {
            reader.read(&name, text.as_bytes()).expect("memory can be read");
        }
        reader.finish()
    }

    pub(crate) fn save_if_asked(&self) {
        let Some(folder) = std::env::var_os("SIM_LOGS") else { return };
        std::fs::create_dir_all(&folder).expect("SIM_LOGS can be created");
        for (name, text) in self.texts() {
            std::fs::write(Path::new(&folder).join(name), text).expect("SIM_LOGS can be written");
        }
    }

    /// The line of this host that has this text.
    pub(crate) fn find(&self, host: HostId, text: &str) -> Option<&'t Line> {
        self.files.get(&host)?.iter().find(|(own, _)| own.trim_end() == text).map(|(_, line)| *line)
    }

    /// Whether a file has all that its host has logged at this step.
    pub(crate) fn covers(&self, host: HostId, step: Step) -> bool {
        self.beginning(host).is_some_and(|first| first < step && step <= self.end)
    }

    /// The step of a file's first line.
    pub(crate) fn beginning(&self, host: HostId) -> Option<Step> {
        self.files.get(&host)?.first().map(|(_, line)| line.step)
    }

    /// Whether a host's clock has been shifted, or has jumped in the run.
    pub(crate) fn has_wrong_clock(&self, host: HostId) -> bool {
        self.shifted == Some(host) || self.truth.hosts[&host].jump.is_some_and(|step| step <= self.end)
    }
}

fn format_line(Line { pid, clock, logged, .. }: &Line, shift: i64) -> String {
    let time = DateTime::from_timestamp_millis(clock.0 as i64 + shift).expect("a date in this century");
    format!("{pid}:{} {} {} {}", logged.role, time.format(FORMAT), logged.level.mark(), logged.text)
}
