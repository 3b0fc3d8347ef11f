//! Mutants that leave out one statement, which `cargo mutants` does not generate.
//!
//! The reference answers are formatted by rustfmt, so indentation shows where a statement ends. A Rust parser
//! would lengthen every learner's first build of this program. Deletions that break the code are dropped when
//! they fail to compile.

/// Items cannot be forgotten, and assertions do nothing in a correct answer.
const KEPT: [&str; 6] = ["fn ", "const ", "use ", "assert", "debug_assert", "#["];

/// The mutated bodies of a region with these lines, each after its description.
pub(super) fn of_body(lines: &[&str]) -> Vec<(String, String)> {
    let code = regions::code::without_comments(&lines.join("\n"));
    let lines: Vec<&str> = code.lines().map(str::trim_end).filter(|line| !line.is_empty()).collect();
    let mutant = |first: usize| {
        let (line, last) = (lines[first], last_line(&lines, first));
        let replacement = match line.split_once(" => ") {
            // A match arm without braces can be a statement, too.
            Some((pattern, _)) => lines[last].ends_with(',').then(|| format!("{pattern} => {{}}"))?,
            None => {
                (begins_statement(&lines, first) && lines[last].ends_with([';', '}'])).then(String::new)?
            }
        };
        let body = [&lines[..first], &[replacement.as_str()], &lines[last + 1..]].concat().join("\n");
        Some((format!("without {}", line.trim()), body))
    };
    (0..lines.len()).filter_map(mutant).collect()
}

fn begins_statement(lines: &[&str], index: usize) -> bool {
    let line = lines[index].trim();
    let follows_statement = lines[..index].last().is_none_or(|previous| previous.ends_with([';', '{', '}']));
    follows_statement && !is_continuation(line) && !KEPT.iter().any(|prefix| line.starts_with(prefix))
}

/// The index of the last line of whatever begins in line `first`.
fn last_line(lines: &[&str], first: usize) -> usize {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let own = indent(lines[first]);
    let belongs = |line: &str| indent(line) > own || indent(line) == own && is_continuation(line.trim());
    first + lines[first + 1..].iter().take_while(|line| belongs(line)).count()
}

fn is_continuation(line: &str) -> bool {
    line.starts_with(['{', '}', ')', ']', '.']) || line.starts_with("else ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_statement_is_deleted_whole() {
        let body =
            "assert!(a);\n// Why.\nif a\n    && b\n{\n    c(); // Why.\n} else {\n    d\n        .e();\n}\nf";
        let mutants = of_body(&Vec::from_iter(body.lines()));
        let bodies = Vec::from_iter(mutants.iter().map(|(_, body)| body.replace([' ', '\n'], "")));
        assert_eq!(
            bodies,
            ["assert!(a);f", "assert!(a);ifa&&b{}else{d.e();}f", "assert!(a);ifa&&b{c();}else{}f"]
        );
        assert_eq!(mutants[1].0, "without c();");
    }

    #[test]
    fn a_match_arm_keeps_its_pattern() {
        let mutants = of_body(&["match a {", "    B => c(),", "    _ => {}", "}"]);
        let bodies = Vec::from_iter(mutants.iter().map(|(_, body)| body.as_str()));
        assert_eq!(bodies, ["", "match a {\n    B => {}\n    _ => {}\n}"]);
    }
}
