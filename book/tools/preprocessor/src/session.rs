//! Terminal sessions as a page writes them. `cargo book check` really runs them.
//!
//! A block looks like this; the lines that begin with `#` are directives for the run. The page shows what they do in a fold
//! below the block, for a reader who types along.
//!
//! ````text
//! ```session NAME
//! #start ha-server --port 7000
//! $ ha-cli -p 7000 SET greeting hello
//! OK
//! #wait ha-cli -p 7001 GET greeting ~ hello
//! ```
//! ````
//!
//! Blocks of one chapter with the same name belong together: they share servers, ports and folder. Only our
//! own programs are run, and those of Redis: a session that needs one of these is skipped where it is not installed. A line
//! `…` in the expected output stands for any lines.
//!
//! A client without a command stays connected for the lines below it that show its prompt:
//!
//! ````text
//! $ ha-cli -p 7000
//! 127.0.0.1:7000> MULTI
//! OK
//! ````
//!
//! Ids of nodes are new in each run. Where a page shows one in an output, this run's id takes its place in the commands
//! that follow. Output that ends with a line `^C` is that of a command that is interrupted. If the command was started
//! above with a `&`, it is interrupted now, all that it has said is its output, and more may stand below the `^C`.

use std::sync::LazyLock;

use regex::Regex;

use crate::figure::escape;
use crate::language::Language;
use crate::markdown::{self, Fenced};

/// Is this the id of a node?
pub fn is_id(text: &str) -> bool {
    text.len() == 40 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// One block of a session.
#[derive(Debug)]
pub struct Block {
    /// The session it belongs to.
    pub name: String,
    /// The line it begins on.
    pub line: usize,
    /// Its lines as they are written.
    pub text: String,
    /// What is done, in order.
    pub steps: Vec<Step>,
    /// What stands before every line of it.
    pub indentation: usize,
}

/// One line of a block, with the output that belongs to it.
#[derive(Debug)]
pub struct Step {
    /// The line in the chapter.
    pub line: usize,
    /// What to do.
    pub action: Action,
}

/// What a line asks for.
#[derive(Debug)]
pub enum Action {
    /// `$ command`: shown, run, and its output compared with the lines below it.
    Shown {
        /// The command as the reader types it.
        command: String,
        /// The output on the page.
        expected: Vec<String>,
        /// The lines of the chapter that it stands on.
        at: Vec<usize>,
        /// It is a client that [`Action::Typed`] lines are for.
        stays: bool,
    },
    /// `127.0.0.1:7000> command`: typed at the prompt of the client that was started last.
    Typed {
        /// The prompt on the page, which is not compared.
        prompt: String,
        /// What is typed.
        command: String,
        /// The output on the page.
        expected: Vec<String>,
        /// The lines of the chapter that it stands on.
        at: Vec<usize>,
    },
    /// `#id <id on the page> ~ command`: the command prints the id that it stands for.
    Id {
        /// The id on the page.
        id: String,
        /// What prints this run's id.
        command: String,
    },
    /// `#interrupt command ~ regex`: the next command on the page is interrupted once this one prints that.
    Interrupt {
        /// The command to repeat meanwhile.
        command: String,
        /// What its output must hold.
        until: Regex,
    },
    /// `#start command`: a server that the page does not show.
    Start(String),
    /// `#run command`: run for its effect; it must succeed.
    Run(String),
    /// `#wait command ~ text`: run until its output holds `text`.
    Wait {
        /// The command to repeat.
        command: String,
        /// What its output must hold.
        until: String,
    },
    /// `#kill port`: end the server that was started with this port, at once.
    Kill(u16),
    /// `#limit seconds`: from here on a step may take so long.
    Limit(u64),
    /// `#mask regex`: what it matches (its first group, if it has one) differs from run to run.
    Mask(Regex),
    /// `#file name ~ line`: adds a line to a file in the session's folder.
    File {
        /// The file.
        name: String,
        /// The line, without its break.
        content: String,
    },
}

impl Action {
    /// The program that it runs, with its arguments, if it runs one.
    pub fn command(&self) -> Option<&str> {
        match self {
            Action::Shown { command, .. }
            | Action::Start(command)
            | Action::Run(command)
            | Action::Wait { command, .. }
            | Action::Interrupt { command, .. }
            | Action::Id { command, .. } => Some(command),
            Action::Typed { .. }
            | Action::Kill(_)
            | Action::Limit(_)
            | Action::Mask(_)
            | Action::File { .. } => None,
        }
    }

    /// The line that a reader types to have the same effect. Waiting needs none.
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
            // Any server tells its process id, however it was started.
            Action::Kill(port) => {
                format!(
                    "ha-cli -p {port} INFO server | grep -o 'process_id:[0-9]*' | cut -d: -f2 | xargs kill -9"
                )
            }
            Action::File { name, content } => format!("echo '{content}' >> {name}"),
            Action::Id { .. }
            | Action::Interrupt { .. }
            | Action::Wait { .. }
            | Action::Limit(_)
            | Action::Mask(_) => return None,
        };
        Some(format!("<span class=\"command\">{}</span>", escape(&command)))
    }
}

impl Block {
    /// Reads the lines between the fences. An error names its line.
    pub fn parse(block: &Fenced<'_>) -> Result<Block, (usize, String)> {
        if block.name.is_empty() || block.name.contains(' ') {
            let what = "a session needs a name, one word: blocks with the same name belong together";
            return Err((block.line, what.into()));
        }
        let mut steps: Vec<Step> = Vec::new();
        for &(line, text) in &block.body {
            let indentation = text.len() - text.trim_start_matches(' ').len();
            let text = &text[indentation.min(block.indentation)..];
            if let Some(command) = text.strip_prefix("$ ") {
                let (expected, at) = (Vec::new(), Vec::new());
                let action = Action::Shown { command: command.trim().into(), expected, at, stays: false };
                steps.push(Step { line, action });
            } else if let Some((prompt, command)) = prompt(text) {
                let shown = steps.iter_mut().rev().find_map(|step| match &mut step.action {
                    Action::Shown { expected, stays, .. } => Some((expected, stays)),
                    _ => None,
                });
                match shown {
                    Some((expected, stays)) if expected.is_empty() => *stays = true,
                    _ => return Err((line, "a prompt without a client above it".into())),
                }
                let (prompt, command) = (prompt.into(), command.trim().into());
                let action = Action::Typed { prompt, command, expected: Vec::new(), at: Vec::new() };
                steps.push(Step { line, action });
            } else if text.starts_with('#') && text[1..].starts_with(|c: char| c.is_ascii_lowercase()) {
                let action = directive(&text[1..]).map_err(|what| (line, what))?;
                steps.push(Step { line, action });
            } else {
                // Output belongs to the command before it, also across a directive.
                let shown = steps.iter_mut().rev().find_map(|step| match &mut step.action {
                    Action::Shown { expected, at, .. } | Action::Typed { expected, at, .. } => {
                        Some((expected, at))
                    }
                    _ => None,
                });
                match shown {
                    Some((expected, at)) => {
                        expected.push(text.to_string());
                        at.push(line);
                    }
                    None => return Err((line, "output before the first `$ command`".into())),
                }
            }
        }
        Ok(Block {
            name: block.name.into(),
            line: block.line,
            text: block.text(),
            steps,
            indentation: block.indentation,
        })
    }

    /// The block as the reader sees it. The prompt is drawn by the style sheet, so that copying a command
    /// leaves it out.
    pub fn to_html(&self, language: &dyn Language) -> String {
        let shown = self.steps.iter().filter_map(|step| match &step.action {
            action @ (Action::Shown { expected, .. } | Action::Typed { expected, .. }) => {
                let output = expected.iter().map(|line| escape(line));
                Some(action.to_html().into_iter().chain(output).collect::<Vec<_>>().join("\n"))
            }
            _ => None,
        });
        let shown = shown.collect::<Vec<_>>().join("\n");
        let html = format!("<pre class=\"session\">{shown}</pre>{}", self.every_step(language));
        let indentation = " ".repeat(self.indentation);
        format!("{indentation}{}", html.replace('\n', &format!("\n{indentation}")))
    }

    /// A fold with all commands, for a reader who types along. Empty if the page shows them all.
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
            escape(
                &language.text("Every step, to type along", "The title of a fold below a terminal session.")
            ),
            commands.join("\n")
        )
    }
}

/// In a session each server has a folder of its own. A reader has one for all, and nodes of a cluster must not share their file.
fn own_config(command: &str) -> Option<String> {
    if !command.contains("--cluster-enabled yes") || command.contains("--cluster-config-file") {
        return None;
    }
    let (_, port) = command.split_once("--port ")?;
    Some(format!(" --cluster-config-file nodes-{}.conf", port.split(' ').next()?))
}

/// The prompt of a client, and what was typed there: `127.0.0.1:7000> GET a`, also with a database or `(TX)`.
fn prompt(text: &str) -> Option<(&str, &str)> {
    static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"^([\w.]+:\d+(?:\[\d+\])?(?:\(TX\))?)> (.+)$").expect("a fixed pattern")
    });
    let found = PROMPT.captures(text)?;
    Some((found.get(1)?.as_str(), found.get(2)?.as_str()))
}

fn directive(text: &str) -> Result<Action, String> {
    let (name, rest) = text.split_once(' ').unwrap_or((text, ""));
    let rest = rest.trim();
    let halves =
        || rest.split_once(" ~ ").ok_or_else(|| format!("`#{name}` has two parts, with ` ~ ` between"));
    match name {
        "start" | "run" | "wait" | "file" | "mask" | "id" | "interrupt" if rest.is_empty() => {
            Err(format!("`#{name}` needs more"))
        }
        "start" => Ok(Action::Start(rest.into())),
        "run" => Ok(Action::Run(rest.into())),
        "wait" => {
            halves().map(|(command, until)| Action::Wait { command: command.into(), until: until.into() })
        }
        "id" => {
            let (id, command) = halves()?;
            match is_id(id) {
                true => Ok(Action::Id { id: id.into(), command: command.into() }),
                false => Err(format!("`#id` needs an id of 40 hexadecimal digits, not `{id}`")),
            }
        }
        "interrupt" => {
            let (command, until) = halves()?;
            let until = Regex::new(until).map_err(|error| format!("`#interrupt`: {error}"))?;
            Ok(Action::Interrupt { command: command.into(), until })
        }
        "kill" => rest.parse().map(Action::Kill).map_err(|_| format!("`#kill` needs a port, not `{rest}`")),
        "limit" => {
            rest.parse().map(Action::Limit).map_err(|_| format!("`#limit` needs seconds, not `{rest}`"))
        }
        "mask" => Regex::new(rest).map(Action::Mask).map_err(|error| format!("`#mask`: {error}")),
        "file" => halves().map(|(name, content)| Action::File { name: name.into(), content: content.into() }),
        _ => Err(format!("there is no directive `#{name}` in sessions")),
    }
}

/// A ```` ```console ```` block as the reader sees it: it looks like a session, but nobody runs it. For what a session cannot do,
/// such as a build with a learner's lab. A command may go on behind a `\` at the end of its line.
pub fn console(block: &Fenced<'_>) -> String {
    let mut goes_on = false;
    let line = |&(_, text): &(usize, &str)| {
        let begins = text.trim_start().strip_prefix("$ ");
        let html = match begins {
            Some(command) => format!("<span class=\"command\">{}</span>", escape(command)),
            None if goes_on => format!("<span class=\"command more\">{}</span>", escape(text.trim_start())),
            None => escape(text.get(block.indentation..).unwrap_or_default()),
        };
        goes_on = (begins.is_some() || goes_on) && text.ends_with('\\');
        html
    };
    let indentation = " ".repeat(block.indentation);
    let lines: Vec<String> = block.body.iter().map(line).collect();
    format!("{indentation}<pre class=\"session\">{}</pre>", lines.join(&format!("\n{indentation}")))
}

/// Every session block of a chapter. What does not parse is reported where the page is made.
pub fn blocks(text: &str) -> Vec<Block> {
    markdown::blocks(text, "session").filter_map(|block| Block::parse(&block).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::English;

    const CHAPTER: &str = "\
# A

````text
```session example
$ not run
```
````

```session one
#start ha-server --port 7000
$ ha-cli -p 7000 GET \"a<b\"
(nil)
#wait ha-cli -p 7000 ROLE ~ master
#mask lag=(\\d+)
# Replication
```
";

    #[test]
    fn directives_are_hidden_and_headings_of_info_are_not() {
        let blocks = blocks(CHAPTER);
        assert_eq!(blocks.len(), 1);
        assert_eq!((blocks[0].name.as_str(), blocks[0].line, blocks[0].steps.len()), ("one", 9, 4));
        assert_eq!(
            blocks[0].to_html(&English),
            "<pre class=\"session\"><span class=\"command\">ha-cli -p 7000 GET &quot;a&lt;b&quot;</span>\n(nil)\n# Replication</pre>\n\
             <details class=\"every-step\"><summary>Every step, to type along</summary>\n<pre class=\"session\">\
             <span class=\"command\">ha-server --port 7000 &amp;</span>\n\
             <span class=\"command\">ha-cli -p 7000 GET &quot;a&lt;b&quot;</span></pre></details>"
        );
    }

    #[test]
    fn what_the_page_leaves_out_can_be_typed_too() {
        let text = "```session s\n#file a.conf ~ port 7001\n$ ha-server a.conf\n#kill 7001\n#wait ha-cli ~ x\n\
                    #start ha-server --port 7002 --cluster-enabled yes\n```\n";
        let html = blocks(text)[0].to_html(&English);
        let (_, steps) = html.split_once("<details").unwrap();
        let commands: Vec<&str> = steps.lines().skip(1).collect();
        assert_eq!(commands.len(), 4, "{html}");
        assert!(commands[3].contains("--cluster-config-file nodes-7002.conf &amp;"), "{html}");
        assert!(commands[0].contains("echo 'port 7001' &gt;&gt; a.conf"), "{html}");
        assert!(commands[2].contains("ha-cli -p 7001 INFO server | grep"), "{html}");
    }

    #[test]
    fn lines_with_a_prompt_are_typed_at_the_client_above() {
        let text = "```session s\n$ ha-cli\n127.0.0.1:7000[1](TX)> GET a\n\"1\"\n$ ha-cli PING\nPONG\n```\n";
        let block = &blocks(text)[0];
        assert!(matches!(&block.steps[0].action, Action::Shown { stays: true, .. }));
        let Action::Typed { command, expected, at, .. } = &block.steps[1].action else { panic!("typed") };
        assert_eq!(
            (command.as_str(), &expected[..], &at[..]),
            ("GET a", &["\"1\"".to_string()][..], &[4][..])
        );
        assert!(matches!(&block.steps[2].action, Action::Shown { stays: false, .. }));
        assert_eq!(
            block.to_html(&English),
            "<pre class=\"session\"><span class=\"command\">ha-cli</span>\n<span class=\"typed\"><span class=\"prompt\">\
             127.0.0.1:7000[1](TX)&gt; </span>GET a</span>\n&quot;1&quot;\n<span class=\"command\">ha-cli PING</span>\nPONG</pre>"
        );
    }

    #[test]
    fn a_console_block_looks_like_a_session() {
        let text = "```console\n$ cargo run \\\n    --bin a\n# heading\n$ b\n```";
        assert_eq!(
            console(&markdown::blocks(text, "console").next().unwrap()),
            "<pre class=\"session\"><span class=\"command\">cargo run \\</span>\n<span class=\"command more\">--bin a</span>\n# heading\n<span class=\"command\">b</span></pre>"
        );
    }

    #[test]
    fn mistakes_have_lines() {
        let parse = |body: &str| {
            let text = format!("```session s\n{body}\n```");
            Block::parse(&markdown::blocks(&text, "session").next().unwrap()).unwrap_err().0
        };
        assert_eq!(parse("out\n$ a"), 2);
        assert_eq!(parse("$ a\n#sleep 5"), 3);
        assert_eq!(parse("$ a\n#wait x"), 3);
        assert_eq!(parse("$ a\n#kill x"), 3);
        assert_eq!(parse("$ a\n#limit x"), 3);
        assert_eq!(parse("$ a\n#id x ~ y"), 3);
        assert_eq!(parse("$ a\n#interrupt y ~ ("), 3);
        assert_eq!(parse("127.0.0.1:7000> PING"), 2);
        assert_eq!(parse("$ a\noutput\n127.0.0.1:7000> PING"), 4);
        assert_eq!(parse("$ a\n#mask ("), 3);
        assert_eq!(parse("$ a\n#start"), 3);
    }
}
