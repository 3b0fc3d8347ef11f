//! Renders terminal sessions and `console` blocks.

use super::{Action, Block, Step};
use crate::figure::escape;
use crate::language::Language;
use crate::markdown::Fenced;

impl Action {
    /// The command that a reader types for the same effect, as HTML. `None` for directives that only the
    /// check needs.
    fn to_html(&self) -> Option<String> {
        let command = match self {
            Action::Typed { prompt, command, .. } => {
                let (prompt, command) = (escape(prompt), escape(command));
                return Some(format!(
                    "<span class=\"typed\"><span class=\"prompt\">{prompt}&gt; </span>{command}</span>"
                ));
            }
            Action::Shown { command, .. } | Action::Run(command) => command.clone(),
            Action::Start(command) => format!("{command}{} &", own_config(command).unwrap_or_default()),
            // Get the process ID from `INFO`, which works however the server was started.
            Action::Kill(port) => {
                format!(
                    "ha-cli -p {port} INFO server | grep -o 'process_id:[0-9]*' | cut -d: -f2 | xargs kill -9"
                )
            }
            Action::File { name, content } => {
                let commands = name.split(' ').map(|name| format!("echo '{content}' >> {name}"));
                commands.collect::<Vec<_>>().join("; ")
            }
            Action::Id { .. }
            | Action::Interrupt { .. }
            | Action::Wait { .. }
            | Action::Log { .. }
            | Action::On(_)
            | Action::Exempt(_)
            | Action::Fill { .. }
            | Action::Limit(_)
            | Action::Mask(_)
            | Action::Repeat
            | Action::Include { .. }
            | Action::Slow
            | Action::Vary(_)
            | Action::If { .. }
            | Action::RememberValues
            | Action::CheckValues { .. }
            | Action::Lost { .. }
            | Action::RememberCost
            | Action::CompareCost => return None,
        };
        let lines: Vec<String> = command.lines().map(escape).collect();
        let lines = lines.join("</span>\n<span class=\"command more\">");
        Some(format!("<span class=\"command\">{lines}</span>"))
    }
}

impl Block {
    /// Renders the block. The style sheet draws the prompt, so that copying a command leaves it out.
    pub fn to_html(&self, language: &dyn Language) -> String {
        let shown = self.steps.iter().filter_map(|step| match &step.action {
            action @ (Action::Shown { expected, .. } | Action::Typed { expected, .. }) => {
                let output = expected.iter().map(|line| escape(line));
                Some(action.to_html().into_iter().chain(output).collect::<Vec<_>>().join("\n"))
            }
            Action::Repeat => {
                let label =
                    language.text("Repeat until the output matches:", "Above a command in a terminal.");
                Some(format!("<span class=\"repeat\">{}</span>", escape(&label)))
            }
            _ => None,
        });
        let shown = shown.collect::<Vec<_>>().join("\n");
        let html = format!("<pre class=\"session\">{shown}</pre>{}", self.every_step(language));
        let indentation = " ".repeat(self.indentation);
        format!("{indentation}{}", html.replace('\n', &format!("\n{indentation}")))
    }

    /// Renders a collapsed list of all commands, for a reader who types along. Empty if no command is hidden.
    fn every_step(&self, language: &dyn Language) -> String {
        let is_hidden = |step: &Step| {
            matches!(step.action, Action::Start(_) | Action::Run(_) | Action::Kill(_) | Action::File { .. })
        };
        if !self.steps.iter().any(is_hidden) {
            return String::new();
        }
        let commands: Vec<String> = self.steps.iter().filter_map(|step| step.action.to_html()).collect();
        format!(
            "\n<details class=\"every-step\"><summary>{}</summary>\n\
             <pre class=\"session\">{}</pre></details>",
            escape(&language.text("Full transcript", "The title of a fold below a terminal session.")),
            commands.join("\n")
        )
    }
}

/// A flag that gives a cluster node its own `nodes.conf`. Readers need it because they start all servers in
/// one folder, unlike the check.
fn own_config(command: &str) -> Option<String> {
    if !command.contains("--cluster-enabled yes") || command.contains("--cluster-config-file") {
        return None;
    }
    let (_, port) = command.split_once("--port ")?;
    Some(format!(" --cluster-config-file nodes-{}.conf", port.split(' ').next()?))
}

/// Renders a `console` block, which looks like a session but is never run. It is for commands that a session
/// cannot run, such as a build with a learner's lab. A trailing `\` continues a command on the next line.
pub fn console(block: &Fenced<'_>) -> String {
    let mut is_continued = false;
    let line = |&(_, text): &(usize, &str)| {
        let begins = text.trim_start().strip_prefix("$ ");
        let html = match begins {
            Some(command) => format!("<span class=\"command\">{}</span>", escape(command)),
            None if is_continued => {
                format!("<span class=\"command more\">{}</span>", escape(text.trim_start()))
            }
            None => escape(text.get(block.indentation..).unwrap_or_default()),
        };
        is_continued = (begins.is_some() || is_continued) && text.ends_with('\\');
        html
    };
    let indentation = " ".repeat(block.indentation);
    let lines: Vec<String> = block.body.iter().map(line).collect();
    format!("{indentation}<pre class=\"session\">{}</pre>", lines.join(&format!("\n{indentation}")))
}
