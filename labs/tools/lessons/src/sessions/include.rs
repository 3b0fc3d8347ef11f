//! `#include`: plays or shows another block, adapted to other nodes.

use anyhow::Result;

use crate::sessions::markdown::{Fenced, LineError};
use crate::sessions::{Action, Block, PAGE_PORTS, blocks};

/// A text of the included block, and what takes its place.
type Replacement = (String, String);

/// A numbered line of a block.
type Line = (usize, String);

impl Block {
    /// The block with each of these texts replaced. A replacement is not replaced again, so two ports can
    /// be swapped.
    ///
    /// A port can be replaced by a list, as in `7002=7301,7302`. Each command that names it is then repeated
    /// for each port of the list, so the empty list leaves a node out.
    pub fn replaced(&self, replacements: &[Replacement]) -> Result<Block, LineError> {
        let mut lines: Vec<Line> = Vec::new();
        for (first_line, text) in self.commands() {
            // In `#include NAME old=new`, only `new` belongs to this block. It is replaced below.
            let is_include = text.split(' ').any(|word| word == "#include");
            let copies = if is_include { vec![text] } else { copies_for_ports(&text, replacements) };
            for copy in copies {
                lines.extend((first_line..).zip(copy.lines().map(String::from)));
            }
        }

        let Block { ref name, line, indentation, .. } = *self;
        let body = lines.iter().map(|(number, text)| (*number, text.as_str())).collect();
        let fenced = Fenced { line, opening: "", kind: "session", name, indentation, body, closing: None };
        let mut replaced = Block::parse(&fenced)?;

        for step in &mut replaced.steps {
            let is_own =
                self.text.lines().nth(step.line - line - 1).is_some_and(|text| text.contains("#include"));
            for (_, new) in step.action.replacements().iter_mut().filter(|_| is_own) {
                *new = replace(new, replacements);
            }
        }
        Ok(replaced)
    }

    /// The blocks that a page shows for this one: itself or, if it consists of `#include`s, the blocks that
    /// they name. `read` returns the text of a page, given its file name.
    pub fn shown_on(
        self,
        page: &str,
        read: impl Fn(&str) -> Result<String>,
    ) -> Result<Vec<Block>, LineError> {
        if !self.has_include() {
            return Ok(vec![self]);
        }

        let mut shown = Vec::new();
        for step in &self.steps {
            let error = |what: String| LineError::new(step.line, what);
            let Action::Include { name, replacements } = &step.action else {
                return Err(error("on a page, a block with `#include` has no other lines".into()));
            };
            let (source_page, source_name) = name.split_once('#').unwrap_or((page, name));
            let text = read(source_page).map_err(|what| error(format!("{what:#}")))?;
            let mut sources = blocks(&text);
            sources.retain(|block| block.name == source_name);
            if sources.is_empty() || sources.iter().any(Block::has_include) {
                return Err(error(format!("{source_page} does not spell out a block `{source_name}`")));
            }

            for source in sources {
                let mut block = source.replaced(replacements).map_err(|wrong| error(wrong.what))?;
                block.name.clone_from(&self.name);
                block.line = step.line;
                block.indentation = self.indentation;
                for included in &mut block.steps {
                    included.line = step.line;
                }
                shown.push(block);
            }
        }
        Ok(shown)
    }

    fn has_include(&self) -> bool {
        self.steps.iter().any(|step| matches!(step.action, Action::Include { .. }))
    }

    /// The text of each step with its output, and the number of its first line.
    fn commands(&self) -> Vec<Line> {
        let mut commands: Vec<Line> = Vec::new();
        for (number, text) in (self.line + 1..).zip(self.text.lines()) {
            if commands.is_empty() || self.steps.iter().any(|step| step.line == number) {
                commands.push((number, String::new()));
            }
            if let Some((_, command)) = commands.last_mut() {
                command.push_str(text);
                command.push('\n');
            }
        }
        commands
    }
}

/// The replaced text of a command, once for each port of the lists that it names.
fn copies_for_ports(command: &str, replacements: &[Replacement]) -> Vec<String> {
    let first_line = command.lines().next().unwrap_or_default();
    let is_port = |text: &str| text.parse().is_ok_and(|port| PAGE_PORTS.contains(&port));
    // Of several replacements for one text, only the first applies.
    let applies = |index: usize, old: &str| replacements[..index].iter().all(|(earlier, _)| earlier != old);
    let list = replacements.iter().enumerate().find(|(index, (old, new))| {
        let is_list = is_port(old) && (new.is_empty() || new.contains(','));
        is_list && first_line.contains(old.as_str()) && applies(*index, old)
    });
    let Some((index, (_, ports))) = list else { return vec![replace(command, replacements)] };

    let mut copies = Vec::new();
    for port in ports.split(',').filter(|port| !port.is_empty()) {
        let mut for_port = replacements.to_vec();
        for_port[index].1 = port.into();
        copies.extend(copies_for_ports(command, &for_port));
    }
    copies
}

fn replace(text: &str, replacements: &[Replacement]) -> String {
    let mut replaced = String::new();
    let mut rest = text;
    while let Some(ch) = rest.chars().next() {
        let same = &rest[..ch.len_utf8()];
        let found = replacements.iter().find(|(old, _)| rest.starts_with(old));
        let (old, new) = found.map_or((same, same), |(old, new)| (old, new));
        replaced.push_str(new);
        rest = &rest[old.len()..];
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(body: &str) -> Block {
        blocks(&format!("```session s\n{body}\n```")).remove(0)
    }

    fn pair(old: &str, new: &str) -> Replacement {
        (old.into(), new.into())
    }

    #[test]
    fn ports_can_be_swapped_in_a_block_that_includes_another() {
        let swap = [pair("7000", "7001"), pair("7001", "7000")];
        let mut swapped = block("#if a #include step 7000=7001").replaced(&swap).unwrap();
        // The step was for 7001, so now it is for 7000.
        assert_eq!(swapped.steps[0].action.replacements(), [pair("7000", "7000")]);
    }

    #[test]
    fn a_list_of_ports_repeats_a_command_with_its_output_or_leaves_it_out() {
        let steps = block("$ a 7000\n7001\n$ b 7001\n$ c 7002\nOK");
        let replaced = steps.replaced(&[pair("7000", "7300,7301"), pair("7001", "7320"), pair("7002", "")]);
        assert_eq!(replaced.unwrap().text.trim(), "$ a 7300\n7320\n$ a 7301\n7320\n$ b 7320");
    }

    #[test]
    fn a_page_shows_the_block_of_another_page() {
        let read = |page: &str| Ok(format!("```session step\n$ a 7000 {page}\n```"));
        let shown = block("#include other.md#step 7000=7300").shown_on("page.md", read).unwrap();
        assert_eq!(shown[0].steps[0].action.command(), Some("a 7300 other.md"));
        assert_eq!(shown[0].name, "s");

        for wrong in ["#include missing", "#include step\n$ b"] {
            assert!(block(wrong).shown_on("page.md", read).is_err(), "{wrong}");
        }
    }
}
