//! Finds a call of `thread::sleep` in a design.
//!
//! The storms call a design so often that even a short sleep adds up to minutes or hours. The clock cannot
//! tell a sleeping design from a busy machine, so the harness looks at the source instead.

use regions::code::{Code, without_comments};

/// Whether this source file calls `thread::sleep` outside its tests.
pub(crate) fn is_called(text: &str) -> bool {
    let code = without_tests(without_comments(text));
    let paths = paths(&code);
    code.match_indices('(').any(|(index, _)| {
        let (before, after) = code.split_at(index);
        // The dot is included so that a method named `sleep` does not match.
        let callee = before.rsplit(|ch| !is_identifier(ch) && !":.".contains(ch)).next().unwrap_or_default();
        let is_definition = before[..index - callee.len()].ends_with("fn ");
        // `Code` only says whether a line starts inside a string, so start a line here.
        let is_code = || Code::of(&format!("{before}\n{after}")).begins(before.lines().count());
        paths.iter().any(|path| path == callee.trim_start_matches(':')) && !is_definition && is_code()
    })
}

/// The paths that refer to `std::thread::sleep`, given the file's imports.
fn paths(code: &str) -> Vec<String> {
    let mut paths = vec!["std::thread::sleep".to_string(), "thread::sleep".to_string()];
    for import in code.split("use std::").skip(1).filter_map(|rest| rest.split(';').next()) {
        let words = Vec::from_iter(import.split(|ch| !is_identifier(ch)));
        let local = |name| words.windows(3).find(|it| it[..2] == [name, "as"]).map_or(name, |it| it[2]);
        paths.push(format!("{}::sleep", local("thread")));
        let is_named = words.contains(&"thread") && words.contains(&"sleep");
        if is_named || import.contains("thread::*") && !code.contains("fn sleep") {
            paths.push(local("sleep").into());
        }
    }
    paths
}

fn without_tests(mut code: String) -> String {
    while let Some(start) = code.find("#[cfg(test)]").or_else(|| code.find("#[test]"))
        && let Some(block) = Code::of(&code).block(start)
    {
        code.replace_range(start..=block.end, "");
    }
    code
}

fn is_identifier(ch: char) -> bool {
    ch.is_alphanumeric() || ch == '_'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_is_found_however_it_is_imported() {
        for text in [
            "fn f() {\r\n    std::thread::sleep(pause);\r\n}",
            "fn f() { log(\"é //\", '\"'); ::std::thread::sleep(pause) }",
            "use std::{thread, time}; fn f() { thread::sleep(pause) }",
            "use std::thread::sleep; fn f() { sleep(pause) }",
            "use std::{\n    thread::{self, sleep},\n    time,\n};\nfn sleep(&self) { sleep(pause) }",
            "use std::thread::*; fn f() { sleep(pause) }",
            "use std::thread::sleep as wait; fn f() { wait(pause) }",
            "use std::thread as os; fn f() { os::sleep(pause) }",
            "#[cfg(test)] mod tests { #[test] fn t() {} } fn f() { std::thread::sleep(pause) }",
        ] {
            assert!(is_called(text), "{text}");
        }
    }

    #[test]
    fn other_uses_of_the_word_are_not_calls() {
        for text in [
            "// std::thread::sleep(pause);\n/* std::thread::sleep(pause); */",
            "fn f() {\n    log(\"no std::thread::sleep(1)\", r#\"\" std::thread::sleep(1)\"#) }",
            "use std::thread; fn sleep(io: Io) {} fn f() { sleep(io) }",
            "use std::thread::*; fn sleep(io: Io) {} fn f() { sleep(io) }",
            "use std::thread::sleep; fn sleep(&self) { self.sleep(); Self::sleep(self); may_sleep() }",
            "#[cfg(test)] mod tests { fn helper() { std::thread::sleep(pause) } }",
            "#[test] fn t() { std::thread::sleep(pause) }",
        ] {
            assert!(!is_called(text), "{text}");
        }
    }
}
