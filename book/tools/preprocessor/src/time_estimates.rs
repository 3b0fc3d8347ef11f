//! Estimates how long a chapter takes. `{{#way PAGE}}` is the time for a chapter with its core exercises and
//! its design task, and `{{#times …}}` shows the times of one page below its title.
//!
//! Reading time is computed from the page's words, listing lines and drawings. Working time is the sum of the
//! minutes that `book/src/times.toml` gives each exercise, plus a little for each command of a terminal
//! session. So the estimates follow every edit. Only the README and the evening's page have typed times,
//! which `cargo book check` compares with these.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use crate::catalog::{Catalog, Exercise};
use crate::language::{Language, fill};
use crate::outline::{Amount, Outline, Page};

/// The file in `book/src` with reading speeds and the minutes for each exercise.
pub const FILE: &str = "times.toml";

/// The longest route that fits into one evening.
const EVENING_MINUTES: u32 = 180;

/// The contents of `times.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TimeEstimates {
    pace: Pace,
    /// Minutes for each exercise, by its ID.
    pub exercises: BTreeMap<String, u32>,
}

/// Reading and typing speeds.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Pace {
    /// Words of text per minute.
    words_a_minute: NonZeroU32,
    /// Seconds for a line of a listing or of a terminal session.
    seconds_a_line: u32,
    /// Seconds for a figure, transcript, plot or recorded table.
    seconds_a_drawing: u32,
    /// Seconds for the reader to type one command.
    seconds_a_command: u32,
}

impl TimeEstimates {
    /// Minutes to read this amount.
    fn reading(&self, amount: Amount) -> u32 {
        let Pace { words_a_minute, seconds_a_line, seconds_a_drawing, .. } = self.pace;
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let words = count(amount.words).saturating_mul(60) / words_a_minute;
        let lines = count(amount.lines).saturating_mul(seconds_a_line);
        let drawings = count(amount.drawings).saturating_mul(seconds_a_drawing);
        words.saturating_add(lines).saturating_add(drawings).div_ceil(60)
    }

    /// Minutes for these exercises, and for typing `commands` commands.
    fn doing<'a>(&self, exercises: impl Iterator<Item = &'a Exercise>, commands: usize) -> u32 {
        let minutes: u32 = exercises.filter_map(|exercise| self.exercises.get(&exercise.id)).sum();
        let commands = u32::try_from(commands).unwrap_or(u32::MAX);
        minutes + commands.saturating_mul(self.pace.seconds_a_command).div_ceil(60)
    }

    /// Minutes to read a page, and to do its core exercises, its design task and its sessions.
    fn core(&self, page: &Page, catalog: &Catalog) -> [u32; 2] {
        let core = catalog.exercises.iter().filter(|exercise| exercise.core);
        let own = core.chain(&catalog.tasks).filter(|exercise| is_explained_on(page, exercise));
        [self.reading(page.core), self.doing(own, page.core.commands)]
    }

    /// Minutes that the extras add. They count on the design task's page, which lists them, wherever their
    /// sections are.
    fn extras(&self, page: &Page, contents: &Outline, catalog: &Catalog) -> u32 {
        let is_listed = |exercise: &&Exercise| match exercise.lab().and_then(|lab| contents.design_task(lab))
        {
            Some(design_task) => design_task.path == page.path,
            None => is_explained_on(page, exercise),
        };
        let extras = catalog.exercises.iter().filter(|exercise| !exercise.core).filter(is_listed);
        self.reading(page.extras) + self.doing(extras, page.extras.commands)
    }

    /// The text of `{{#way PAGE}}`. Instead of a page, `all` is the main path through the numbered chapters,
    /// `hands-on` is their hands-on pages, and `extras` is everything else in them.
    ///
    /// # Errors
    /// If there is no such page.
    pub fn way(
        &self,
        page: &str,
        contents: &Outline,
        catalog: &Catalog,
        language: &dyn Language,
    ) -> Result<String> {
        let core = |page: &Page| self.core(page, catalog).iter().sum::<u32>();
        let chapters = || contents.pages.iter().filter(|page| page.chapter.is_some());
        let is_detour = |page: &&Page| page.chapter.is_some_and(|number| catalog.detours.contains(&number));
        let minutes: u32 = match page {
            "all" => chapters().filter(|page| !is_detour(page) && !page.is_hands_on()).map(core).sum(),
            "hands-on" => {
                let minutes = chapters().filter(|page| page.is_hands_on()).map(core).sum();
                return Ok(duration(rounded(minutes), language));
            }
            "extras" => {
                let detours = chapters().filter(is_detour).map(core);
                chapters().map(|page| self.extras(page, contents, catalog)).chain(detours).sum()
            }
            _ => {
                let page = contents.page(page).with_context(|| format!("the book has no page `{page}`"))?;
                let minutes = match page.number {
                    Some(number) => {
                        contents.pages_of(number).filter(|page| !page.is_hands_on()).map(core).sum()
                    }
                    None => core(page),
                };
                return Ok(duration(rounded(minutes), language));
            }
        };
        Ok(duration((minutes + 30) / 60 * 60, language))
    }

    /// The time for a page, and for the sections to which its section `#route` links, with their core
    /// exercises.
    ///
    /// # Errors
    /// If a link names no section, or if the route does not fit into an evening.
    pub fn route(
        &self,
        page: &str,
        contents: &Outline,
        catalog: &Catalog,
        language: &dyn Language,
    ) -> Result<String> {
        let locate = |link: &str| -> Result<(&Page, usize)> {
            let (page, section) = contents.section(link)?;
            Ok((page, page.sections.iter().take_while(|other| *other != section).count()))
        };
        let (page, route) = locate(&format!("{page}#route"))?;
        let (mut amount, mut minutes) = (page.core, 0);
        for (_, link) in page.links.iter().filter(|(section, _)| *section == route) {
            let (target, section) = locate(link)?;
            amount += target.section_amounts[section];
            let address = link.replace(".md#", ".html#");
            let core =
                catalog.exercises.iter().filter(|exercise| exercise.core && exercise.chapter == address);
            minutes += self.doing(core, target.section_amounts[section].commands);
        }
        minutes += self.reading(amount);
        ensure!(
            minutes <= EVENING_MINUTES,
            "the route takes {minutes} minutes, which is more than an evening"
        );
        Ok(duration(rounded(minutes), language))
    }

    /// Renders the lines below a page's title: the time estimates, and the prerequisites in `text`.
    pub fn head(
        &self,
        page: &Page,
        contents: &Outline,
        catalog: &Catalog,
        text: &str,
        language: &dyn Language,
    ) -> String {
        let ([reading, doing], extras) = (self.core(page, catalog), self.extras(page, contents, catalog));
        let english = match (doing, extras) {
            (0, 0) => "**About {reading} to read.** {text}",
            (_, 0) => "**About {reading} to read, {doing} to do.** {text}",
            (0, _) => "**About {reading} to read, and {extras} more for all extras.** {text}",
            _ => "**About {reading} to read, {doing} to do, and {extras} more for all extras.** {text}",
        };
        let head = language.line(english, "Below the title of a chapter: times, and then what it assumes.");
        let [reading, doing, extras] =
            [reading, doing, extras].map(|minutes| duration(rounded(minutes), language));
        let text = language.line(text, "What a chapter assumes.");
        let values = [("reading", &*reading), ("doing", &doing), ("extras", &extras), ("text", &text)];
        format!("<div class=\"chapter-head\">\n\n{}\n\n</div>", fill(&head, &values))
    }
}

/// Whether the exercise's section is on this page. So a page without a number can have exercises too.
fn is_explained_on(page: &Page, exercise: &Exercise) -> bool {
    exercise.link().split('#').next() == Some(&page.path)
}

/// Rounds to 5 minutes, or to 15 from one hour on, so that the estimate does not look exact.
fn rounded(minutes: u32) -> u32 {
    let step = if minutes < 60 { 5 } else { 15 };
    ((minutes + step / 2) / step * step).max(5)
}

/// Formats minutes as hours and minutes.
fn duration(minutes: u32, language: &dyn Language) -> String {
    let (hours, minutes) = (minutes / 60, minutes % 60);
    let english = match (hours, minutes) {
        (0, _) => "{minutes} min",
        (_, 0) => "{hours} h",
        _ => "{hours} h {minutes} min",
    };
    let values = [("hours", &*hours.to_string()), ("minutes", &minutes.to_string())];
    // Non-breaking spaces keep a number and its unit on one line.
    fill(&language.text(english, "How long it takes to read or to do something."), &values)
        .replace(' ', "\u{a0}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::English;

    fn times() -> TimeEstimates {
        toml::from_str(
            "[pace]\nwords_a_minute = 200\nseconds_a_line = 2\nseconds_a_drawing = 30\nseconds_a_command = 15\n\
             [exercises]\n\"3.1\" = 20\n\"3.2\" = 40\n",
        )
        .unwrap()
    }

    fn page() -> Page {
        let core = Amount { words: 4000, lines: 90, drawings: 4, commands: 8 };
        let extras = Amount { words: 1000, ..Amount::default() };
        Page {
            path: "ch03.md".into(),
            name: "3. Trees".into(),
            number: Some(3),
            chapter: Some(3),
            core,
            extras,
            ..Page::default()
        }
    }

    fn catalog() -> Catalog {
        let exercise = |id: &str, page: &str| Exercise {
            id: id.into(),
            chapter: format!("{page}.html#x"),
            core: id.ends_with(".1"),
            ..Exercise::default()
        };
        let exercises = vec![exercise("3.1", "ch03"), exercise("3.2", "ch03"), exercise("4.1", "ch04")];
        Catalog { exercises, ..Catalog::default() }
    }

    #[test]
    fn time_estimates_are_computed_from_content_and_exercises() {
        // The main path has 20 minutes of words, 3 of lines, 2 of drawings, 20 for an exercise and 2 for
        // commands. The extras have 5 minutes of words and 40 for an exercise.
        let contents = Outline { pages: vec![page()] };
        let ask = |page| {
            let answer = times().way(page, &contents, &catalog(), &English);
            answer.map(|answer| answer.replace('\u{a0}', " "))
        };
        assert_eq!(ask("ch03.md").unwrap(), "45 min");
        assert_eq!(ask("extras").unwrap(), "1 h");
        assert_eq!(ask("all").unwrap(), "1 h");
        assert!(ask("none.md").is_err());
        assert_eq!(
            times().head(&page(), &contents, &catalog(), "It goes on.", &English).replace('\u{a0}', " "),
            "<div class=\"chapter-head\">\n\n**About 25 min to read, 20 min to do, and 45 min more for all extras.** It goes on.\n\n</div>"
        );
    }

    #[test]
    fn a_second_page_that_ends_the_main_line_counts_with_its_chapter() {
        let words = "a ".repeat(200 * 10);
        let book = [
            crate::Document::new("3. Trees", "ch03.md", &words),
            crate::Document::new("More", "ch03-more.md", &format!("{words}\n## What to remember")),
        ];
        let contents = Outline::collect(&book, "".as_ref());
        let time = times().way("ch03.md", &contents, &catalog(), &English).unwrap();
        assert_eq!(time, "40\u{a0}min");
    }

    #[test]
    fn a_chapter_counts_with_its_design_task_and_without_its_hands_on_pages() {
        let minutes = |count: usize| "a ".repeat(200 * count);
        let book = [
            crate::Document::new("3. Trees", "ch03.md", &minutes(10)),
            crate::Document::new("Hands on", "ch03-hands-on.md", &minutes(50)),
            crate::Document::new("Design task", "ch03-design-task.md", &minutes(15)),
            crate::Document::new("Details", "details.md", &minutes(100)),
        ];
        let contents = Outline::collect(&book, "".as_ref());
        let mut catalog = catalog();
        catalog.exercises[1].chapter = "details.html#x".into();
        let ask = |page| times().way(page, &contents, &catalog, &English).unwrap().replace('\u{a0}', " ");
        assert_eq!(["ch03.md", "all", "hands-on", "extras"].map(ask), ["45 min", "1 h", "50 min", "1 h"]);
        let head = |index: usize| times().head(&contents.pages[index], &contents, &catalog, "", &English);
        assert!(!head(0).contains("extras") && head(2).contains("40\u{a0}min more"), "{}", head(2));
    }

    #[test]
    fn a_route_counts_only_its_linked_sections_and_must_fit_into_an_evening() {
        let route = |words: usize| {
            let chapter =
                format!("# C\n\n## X\n\n{}\n\n### Y\n\n{}\n", "a ".repeat(words), "b ".repeat(9000));
            let page = "# E\n\n## Route\n\n[x](ch03.md#x)\n\n## Next\n\n[y](ch03.md#y)\n";
            let book =
                [crate::Document::new("E", "e.md", page), crate::Document::new("C", "ch03.md", &chapter)];
            times().route("e.md", &Outline::collect(&book, "".as_ref()), &catalog(), &English)
        };
        // 10 minutes of words, and 20 for the core exercise.
        assert_eq!(route(1900).unwrap(), "30\u{a0}min");
        assert!(route(40_000).unwrap_err().to_string().contains("more than an evening"));
    }

    #[test]
    fn time_estimates_are_rounded_to_at_least_five_minutes() {
        for (minutes, shown) in [
            (0, "5 min"),
            (2, "5 min"),
            (8, "10 min"),
            (58, "1 h"),
            (67, "1 h"),
            (68, "1 h 15 min"),
            (240, "4 h"),
        ] {
            assert_eq!(duration(rounded(minutes), &English).replace('\u{a0}', " "), shown, "{minutes}");
        }
    }
}
