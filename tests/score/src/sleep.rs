//! Finds a call of `thread::sleep` in a design.
//!
//! The storms call a design so often that even a short sleep adds up to minutes or hours. The clock cannot
//! tell a sleeping design from a busy machine, so the harness looks at the source instead.

use regions::scanner::{Code, without_comments};

/// Whether this source file calls `thread::sleep` outside its tests.
pub(crate) fn is_called(text: &str) -> bool {
    let code = without_tests(without_comments(text));
    let may_be_imported = code.contains("thread::") && !code.contains("fn sleep");
    code.match_indices("sleep(").any(|(index, _)| {
        let (before, after) = code.split_at(index);
        let is_unqualified = !before.ends_with(|ch: char| ch.is_alphanumeric() || "_.:".contains(ch));
        // `Code` only says whether a line starts inside a string, so start a line here.
        let is_code = || Code::of(&format!("{before}\n{after}")).begins(before.matches('\n').count() + 1);
        (before.ends_with("thread::") || (may_be_imported && is_unqualified)) && is_code()
    })
}

fn without_tests(mut code: String) -> String {
    while let Some(start) = code.find("#[cfg(test)]").or_else(|| code.find("#[test]"))
        && let Some(block) = Code::of(&code).block(start)
    {
        code.replace_range(start..=block.end, "");
    }
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_is_found_with_or_without_an_import() {
        for text in [
            "fn f() {\r\n    std::thread::sleep(pause);\r\n}",
            "fn f() { log(\"é //\", '\"'); ::std::thread::sleep(pause) }",
            "use std::{thread, time}; fn f() { thread::sleep(pause) }",
            "use std::thread::sleep; fn f() { sleep(pause) }",
            "use std::{\n    thread::{self, sleep},\n    time,\n};\nfn f() { sleep(pause) }",
            "use std::thread::*; fn f() { sleep(pause) }",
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
