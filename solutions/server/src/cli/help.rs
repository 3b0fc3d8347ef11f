use std::collections::BTreeSet;

use super::docs::{Doc, Docs};

const GENERAL: &str = "\
help <command>          what a command does, and its arguments
help @<group>           the commands of a group
<number> <command>      repeats the command
connect <host> <port>   connects to another server
:set hints | nohints    shows or hides the arguments while you type
clear, quit             clears the screen (Ctrl-L), exits (Ctrl-D)

Tab completes a command's name. Ctrl-C discards the line, or cancels a blocked command.
";

/// The topic of `help <topic>`, or `None` for any other command.
pub(super) fn topic(command: &[Vec<u8>]) -> Option<String> {
    let (name, words) = command.split_first()?;
    let is_help = name.eq_ignore_ascii_case(b"help") || name == b"?";
    is_help.then(|| String::from_utf8_lossy(&words.join(&b' ')).into_owned())
}

/// The output of `help <topic>`.
pub(super) fn about(docs: Option<&Docs>, topic: &str) -> String {
    let Some(docs) = docs.filter(|docs| !docs.commands.is_empty()) else {
        return format!(
            "{GENERAL}(This server does not describe its commands, is not connected, or needs AUTH.)\n"
        );
    };
    if topic.is_empty() {
        let groups: BTreeSet<&str> = docs.commands.values().map(|doc| doc.group.as_str()).collect();
        let groups: Vec<String> =
            groups.into_iter().filter(|group| !group.is_empty()).map(|group| format!("@{group}")).collect();
        return format!("{GENERAL}Groups: {}\n", groups.join(" "));
    }
    let wanted = topic.to_ascii_uppercase();
    let group = wanted.strip_prefix('@').map(str::to_ascii_lowercase);
    let matches = |name: &str, doc: &Doc| match &group {
        Some(group) => doc.group == *group && !doc.is_container,
        None => name == wanted || name.strip_prefix(&wanted).is_some_and(|rest| rest.starts_with(' ')),
    };
    let found: Vec<String> = docs
        .commands
        .iter()
        .filter(|(name, doc)| matches(name, doc))
        .map(|(name, doc)| entry(name, doc))
        .collect();
    if found.is_empty() { format!("No help found for {topic}.\n") } else { found.join("\n") }
}

fn entry(name: &str, doc: &Doc) -> String {
    let mut text = format!("  {name}");
    for argument in &doc.arguments {
        text += " ";
        text += argument;
    }
    text += &format!("\n  summary: {}\n", doc.summary);
    if !doc.since.is_empty() {
        text += &format!("  since: {}\n", doc.since);
    }
    if !doc.group.is_empty() {
        text += &format!("  group: {}\n", doc.group);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::super::docs::tests::some;
    use super::*;

    #[test]
    fn help_finds_commands_and_groups() {
        let docs = some();
        assert!(
            about(Some(&docs), "config get")
                .starts_with("  CONFIG GET parameter [parameter ...]\n  summary: Reads")
        );
        assert!(about(Some(&docs), "config").contains("CONFIG GET"));
        let strings = about(Some(&docs), "@string");
        assert!(strings.contains("SET key") && !strings.contains("ZADD"), "{strings}");
        assert!(about(Some(&docs), "").contains("@sorted-set"));
        assert!(about(Some(&docs), "nosuch").contains("nosuch"));
        assert!(about(None, "set").contains("does not describe"));
    }
}
