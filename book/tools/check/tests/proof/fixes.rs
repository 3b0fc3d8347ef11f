//! A fix that changes a node must have a test, which runs the command that the page prints.

use book_check::check::Part;

use crate::small_book::SmallBook;

const TEST: &str =
    "```session promote\n#on redis-7 redis-8 valkey-9\n#run redis-cli -p 7000 `CLUSTER FAILOVER`\n```\n";

/// The problems of a book with this one fix, and this file of claims.
fn problems(fix: &str, tests: &str, claims: &str) -> Vec<String> {
    let book = SmallBook::new("# A\n");
    book.write("book/src/SUMMARY.md", "# Summary\n\n- [A](a.md)\n- [T](troubleshooting.md)\n");
    book.write("book/src/troubleshooting.md", "# T\n");
    book.write("book/claims/troubleshooting/cluster.md", claims);
    let symptoms = format!(
        "[[group]]\nid = 'g'\ntitle = 'G'\n[[group.entry]]\nid = 'e'\ntitle = 'E'\n[[group.entry.cause]]\n\
         cause = 'c'\ncheck = 'c'\nsee = 'a.md'\nfix = '{fix}'\ntests = [{tests}]\n"
    );
    book.write("book/src/symptoms.toml", &symptoms);
    book.check(&[Part::Quotes])
}

#[test]
fn a_harmless_or_tested_fix_passes() {
    assert_eq!(problems("Run `BGSAVE`.", "", ""), [""; 0]);
    let fix = "[Save every copy](runbooks.md#save-copies). Run `CLUSTER FAILOVER FORCE`.";
    assert_eq!(problems(fix, "'promote'", TEST), [""; 0]);
}

#[test]
fn a_fix_that_its_tests_do_not_cover_is_reported() {
    let (fix, on_two) = ("Run `CLUSTER FAILOVER`.", TEST.replace(" redis-8", ""));
    for (fix, tests, claims, what) in [
        (fix, "", TEST, "`CLUSTER FAILOVER` changes a node"),
        (fix, "'promote'", TEST, "so begin with [Save every copy]"),
        (fix, "'other'", TEST, "has no session `other`"),
        (fix, "'promote'", &on_two, "does not run on redis-8"),
        (
            "Run `REPLICAOF NO ONE`.",
            "'promote'",
            TEST,
            "no advice that names this test has `CLUSTER FAILOVER`",
        ),
        ("`CLUSTER FAILOVER`, then `CLUSTER RESET`.", "'promote'", TEST, "`CLUSTER RESET` changes a node"),
        ("See [this](runbooks.md#restore).", "", "", "name the runbook's `tests`"),
    ] {
        let problems = problems(fix, tests, claims);
        assert!(problems.len() == 1 && problems[0].contains(what), "{what}: {problems:?}");
    }
}
