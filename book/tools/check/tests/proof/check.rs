//! `check` finds each kind of error in a small book that has only that error.

use book_check::check::{self, Options, Part};
use book_check::selection::Selection;
use book_preprocessor::data::Recording;
use sim::Trace;

use crate::small_book::{CONFIG, SmallBook, our_command, preprocessor};

fn one(problems: &[String], start: &str, what: &str) {
    assert_eq!(problems.len(), 1, "{problems:#?}");
    let problem = problems[0].replace('\\', "/");
    assert!(problem.starts_with(start), "{problem}\nshould start with {start}");
    assert!(problem.contains(what), "{problem}\nshould say {what}");
}

#[test]
fn a_valid_book_passes_the_check() {
    let book = SmallBook::new(
        "# A\n\n## Second part\n\n[here](#second-part) [there](a.md#a) [out](https://redis.io)\n\n```rust,ignore\n{{#include ../../code/a.rs:x}}\n```\n\nWrite `\\{{#include x}}`.\n",
    );
    book.write("code/a.rs", "// ANCHOR: x\nfn a() {}\n// ANCHOR_END: x\n");
    book.write("solutions/lab-0-wire/exercises/0.1.toml", "id = \"0.1\"\nchapter = \"a.html#second-part\"\n");
    book.write("book/src/symptoms.toml", "group = []\n");
    assert_eq!(
        book.check_with(Options { recordings: |_| Vec::new(), ..Options::default() }),
        Vec::<String>::new()
    );
}

#[test]
fn chapter_errors_have_line_numbers() {
    for (text, part, line, what) in [
        ("```rust\n{{#include ../../code/none.rs}}\n```", Part::Chapters, 4, "none.rs"),
        ("```rust\n{{#include SUMMARY.md:nope}}\n```", Part::Chapters, 4, "ANCHOR: nope"),
        ("```rust\nlet a = 1;\n```", Part::Chapters, 3, "nobody compiles"),
        ("```session\n$ ha-cli PING\n```", Part::Chapters, 3, "needs a name"),
        ("{{#transcript nope}}", Part::Chapters, 3, "no recording `nope`"),
        ("{{#transkript nope}}", Part::Chapters, 3, "{{#transkript}}"),
        ("Write `\\{{#figure x}}`\n\n{{#include a.rs\n}}", Part::Links, 5, "left over"),
        ("[x](none.md)", Part::Links, 3, "`none.html` leads to a page that does not exist"),
        ("\n[x](a.md#none)", Part::Links, 4, "a.html has no `#none`"),
        ("![x](https://example.com/x.png)", Part::Links, 3, "loaded from the network"),
    ] {
        let book = SmallBook::new(&format!("# A\n\n{text}\n"));
        one(&book.check(&[part]), &format!("book/src/a.md:{line}: "), what);
    }
}

#[test]
fn a_parameter_links_only_to_a_section_that_names_it() {
    let book = SmallBook::new(
        "# A\n\n## Memory\n\nWe save `maxmemory-policy`.\n\n### Sentinel\n\n`parallel-syncs`\n\n## Files and appendfsync {#files}\n\n```text\nha-server --dir data\n```\n",
    );
    book.write("book/src/SUMMARY.md", "# Summary\n\n- [A](a.md)\n- [Parameters](parameters.md)\n");
    let check = |parameter: &str, target: &str| {
        let rows = format!("| `hz` | |\n| {parameter} | `maxmemory-policy`: [1]({target}) |");
        let page = format!("# P\n\n| parameter | section |\n|---|---|\n{rows}\n\n[A](a.md)\n");
        book.write("book/src/parameters.md", &page);
        book.check(&[Part::Links])
    };
    for (parameter, target) in [
        ("`maxmemory-policy noeviction`", "a.md#memory"),
        ("`sentinel parallel-syncs`", "a.md#memory"),
        ("`dbfilename`, `dir`", "a.md#files"),
        ("`appendfsync`", "a.md#files"),
    ] {
        assert_eq!(check(parameter, target), Vec::<String>::new());
    }
    for (parameter, target) in [
        ("`maxmemory`", "a.md#memory"),
        ("`save`", "a.md#memory"),
        ("`dir`", "a.md#memory"),
        ("`maxmemory-policy`", "a.md#sentinel"),
        ("`dir`", "a.md"),
    ] {
        one(&check(parameter, target), "book/src/parameters.md:6: ", &format!("that names {parameter}"));
    }
}

#[test]
fn mdbook_warnings_are_reported() {
    // mdBook 0.5 only logs a warning for an unclosed HTML tag.
    let book = SmallBook::new("# A\n\n<div>\n\ntext\n");
    one(&book.check(&[Part::Chapters]), "book/book.toml: mdBook says: ", "unclosed HTML tag `<div>`");
}

#[test]
fn a_missing_chapter_is_reported() {
    let book = SmallBook::new("# A\n");
    book.write("book/src/SUMMARY.md", "# Summary\n\n- [A](a.md)\n- [B](b.md)\n");
    one(&book.check(&[Part::Chapters]), "book/book.toml: mdBook gives up: ", "b.md");
}

#[test]
fn an_invalid_book_toml_is_reported() {
    let book = SmallBook::new("# A\n");
    let good = format!("{CONFIG}{}", preprocessor(&our_command()));
    book.write("book/book.toml", &good.replace("smart-punctuation", "smart-punktuation"));
    one(&book.check(&[Part::Config]), "book/book.toml:8: ", "smart-punktuation");
    book.write("book/book.toml", &format!("{good}\n[output.html.search]\nfuzzy = true\n"));
    one(&book.check(&[Part::Config]), "book/book.toml:15: ", "fuzzy");
    book.write("book/book.toml", &good.replace("title", "titel"));
    one(&book.check(&[Part::Config]), "book/book.toml:", "titel");
    book.write("book/book.toml", &good.replace("before = [\"links\"]", ""));
    one(&book.check(&[Part::Config]), "book/book.toml:10: ", "before");
    book.write("book/book.toml", CONFIG);
    one(
        &book.check(&[Part::Config]),
        "book/book.toml",
        &format!("[preprocessor.{}]", book_preprocessor::NAME),
    );
}

#[test]
fn an_older_mdbook_gets_an_error_with_the_required_version() {
    let sent =
        r#"[{"root": "/", "config": {}, "renderer": "html", "mdbook_version": "0.4.52"}, {"sections": []}]"#;
    let error = book_preprocessor::preprocess(sent.as_bytes(), Vec::new()).unwrap_err().to_string();
    assert!(error.starts_with("this book needs mdBook 0.5, and yours is 0.4.52"), "{error}");
}

#[test]
fn a_preprocessor_that_mdbook_would_skip_is_reported() {
    let book = SmallBook::new("# A\n");
    // Simulates a preprocessor that does not compile: cargo fails, and mdBook treats that as "renderer not
    // supported".
    let command = "cargo run --quiet --manifest-path none/Cargo.toml -- preprocess";
    book.write("book/book.toml", &format!("{CONFIG}{}", preprocessor(command)));
    one(
        &book.check(&[Part::Plain]),
        "book/book.toml:12: ",
        "would skip the preprocessor `workbook-for-mdbook-0-5`",
    );
    book.write("book/book.toml", &format!("{CONFIG}{}", preprocessor("no-such-program-anywhere preprocess")));
    one(&book.check(&[Part::Plain]), "book/book.toml:12: ", "cannot be run");
}

#[test]
fn stale_missing_and_obsolete_recordings_are_reported() {
    fn recordings(_: &Selection) -> Vec<(&'static str, Recording)> {
        let mut trace = Trace::table("calls");
        trace.call("f(1)", "2");
        vec![("calls", trace.into())]
    }
    let book = SmallBook::new("# A\n\n{{#transcript calls}}\n");
    let check = || book.check_with(Options { parts: vec![Part::Traces], recordings, ..Options::default() });
    one(&check(), "book/src/traces/calls.json: ", "not recorded yet");
    assert_eq!(
        check::record(&book.workspace(), recordings, &Selection::default()).unwrap(),
        ["recorded calls"]
    );
    assert_eq!(check(), Vec::<String>::new());
    assert_eq!(book.check(&[Part::Chapters, Part::Links]), Vec::<String>::new());
    let stale = book.read("book/src/traces/calls.json").replace("f(1)", "f(0)");
    book.write("book/src/traces/calls.json", &stale);
    one(&check(), "book/src/traces/calls.json:", "differs");
    book.write("book/src/traces/other.json", &stale);
    assert_eq!(
        check::record(&book.workspace(), recordings, &Selection::default()).unwrap(),
        ["recorded calls", "removed other"]
    );
    book.write("book/src/traces/other.json", &stale);
    one(&check(), "book/src/traces/other.json: ", "no recording makes this file");
}

#[test]
fn a_measured_table_must_say_how_it_was_measured() {
    let book = SmallBook::new("# A\n");
    let check = || book.check(&[Part::Traces]);
    let head = r#"{"kind":"table","title":"t","columns":[{"name":"n"}],"rows":[[1]]"#;
    book.write("book/src/traces/measured/t.json", &format!("{head}}}"));
    one(&check(), "book/src/traces/measured/t.json: ", "with which command");
    let source = r#""measured":{"command":"c","machine":"m","with":"w","date":"d"}"#;
    book.write("book/src/traces/measured/t.json", &format!("{head},{source}}}"));
    assert_eq!(check(), Vec::<String>::new());
}

#[test]
fn an_exercise_with_a_missing_section_is_reported() {
    let book = SmallBook::new("# A\n\n## Two\n");
    let declare = |chapter: &str| {
        book.write(
            "solutions/lab-0-wire/exercises/0.1.toml",
            &format!("id = \"0.1\"\nchapter = \"{chapter}\"\n"),
        );
        book.check(&[Part::Exercises])
    };
    assert_eq!(declare("a.html#two"), Vec::<String>::new());
    one(&declare("a.html#three"), "solutions/lab-0-wire/exercises/0.1.toml:2: ", "no section `#three`");
    one(&declare("b.html#two"), "solutions/lab-0-wire/exercises/0.1.toml:2: ", "no page `b.html`");
    one(&declare("a.html"), "solutions/lab-0-wire/exercises/0.1.toml:2: ", "names no section");
}

#[test]
fn a_readme_with_another_total_time_is_reported() {
    let book = SmallBook::new(&format!("# A\n\n{}\n", "word ".repeat(120)));
    book.write("book/src/SUMMARY.md", "# Summary\n\n- [1. A](a.md)\n");
    let pace =
        "[pace]\nwords_a_minute = 1\nseconds_a_line = 2\nseconds_a_drawing = 30\nseconds_a_command = 15\n";
    book.write("book/src/times.toml", &format!("{pace}[exercises]\n"));
    book.write("README.md", "About 3 hours, according to times.toml\n");
    one(&book.check(&[Part::Exercises]), "README.md:1: ", "About 2 hours");
    book.write("README.md", "About 2 hours, according to times.toml\n");
    assert_eq!(book.check(&[Part::Exercises]), Vec::<String>::new());
}

#[test]
fn a_typed_time_that_differs_from_the_evenings_route_is_reported() {
    let book = SmallBook::new(&format!("# A\n\n{}\n", "word ".repeat(100)));
    book.write("book/src/SUMMARY.md", "# Summary\n\n- [E](evening.md)\n- [1. A](a.md)\n");
    let pace =
        "[pace]\nwords_a_minute = 1\nseconds_a_line = 2\nseconds_a_drawing = 30\nseconds_a_command = 15\n";
    book.write("book/src/times.toml", &format!("{pace}[exercises]\n"));
    let check = |readme: &str, hours: u32, route: &str| {
        book.write("README.md", &format!("About 2 hours, and {readme} for one evening\n"));
        let times = format!("The main path takes about {hours} hours. This route takes about {route}:");
        book.write("book/src/evening.md", &format!("# E\n\n{times}\n\n## Route\n\n[A](a.md#a)\n"));
        book.check(&[Part::Exercises])
    };

    assert_eq!(check("2 h", 2, "2 h"), Vec::<String>::new());
    one(&check("2 h 15 min", 2, "2 h"), "README.md:1: ", "and 2 h for");
    one(&check("2 h", 2, "2 h 15 min"), "book/src/evening.md:3: ", "takes about 2 h:");
    one(&check("2 h", 3, "2 h"), "book/src/evening.md:3: ", "takes about 2 hours");
}

#[test]
fn a_guides_link_to_a_template_or_a_missing_section_is_reported() {
    let book = SmallBook::new("# A\n\n## Two\n\n```console\n$ cargo suite\n```\n");
    let templates = [
        "It takes {{#way all}}.",
        "```rust\n{{#include a.rs}}\n```",
        "## Two {#second}",
        "```play\nanswer = 2\n```",
        "```session pair\n$ ha-cli PING\n```",
        "```console\n#wait ha-cli PING ~ PONG\n```",
        "<div><ha-deployment></ha-deployment></div>",
    ];
    let mut links = Vec::new();
    for (index, template) in templates.iter().enumerate() {
        book.write(&format!("book/src/{index}.md"), &format!("# T\n\n{template}\n"));
        links.push((format!("book/src/{index}.md"), "in line 3"));
    }
    links.extend([
        ("book/src/b.md".into(), "does not exist"),
        ("book/src/a.md#three".into(), "has no `#three`"),
        ("http://localhost:3000/b.html".into(), "does not exist"),
        ("http://localhost:3000/a.html#three".into(), "has no `#three`"),
    ]);

    let valid = "[a](book/src/a.md#two) <http://localhost:3000/> [a](http://localhost:3000/a.html#two)\n";
    let broken: Vec<String> = links.iter().map(|(target, _)| format!("[x]({target})\n")).collect();
    book.write("README.md", &format!("{}{valid}", broken.concat()));
    book.write("labs/README.md", "[x](../book/src/0.md#t)\n");
    book.write("labs/tools/launch/src/main.rs", "\"Read book/src/a.md, or book/src/0.md\"\n");
    book.write("solutions/runtime/node/src/migrate/mod.rs", "//! [x]: http://localhost:3000/a.html#three\n");

    let problems = book.check(&[Part::Links]);
    assert_eq!(problems.len(), links.len() + 3, "{problems:#?}");
    for (index, (_, what)) in links.iter().enumerate() {
        one(&problems[index..=index], &format!("README.md:{}: ", index + 1), what);
    }
    for (file, what) in [
        ("labs/README.md:1: ", "link to http://localhost:3000/0.html#t"),
        ("solutions/runtime/node/src/migrate/mod.rs:1: ", "has no `#three`"),
        ("labs/tools/launch/src/main.rs:1: ", "`book/src/0.md` leads to a template"),
    ] {
        let own = problems.iter().filter(|problem| problem.replace('\\', "/").starts_with(file));
        one(&Vec::from_iter(own.cloned()), file, what);
    }
}

#[test]
fn an_exercise_without_a_time_estimate_is_reported() {
    let book = SmallBook::new("# A\n\n{{#times}}\n\n## Two\n");
    let pace =
        "[pace]\nwords_a_minute = 200\nseconds_a_line = 2\nseconds_a_drawing = 30\nseconds_a_command = 15\n";
    book.write("solutions/lab-0-wire/exercises/0.1.toml", "id = \"0.1\"\nchapter = \"a.html#two\"\n");
    book.write(
        "tests/lab-0/catalog.json",
        r#"{"exercises":[{"id":"0.1","title":"t","chapter":"a.html#two"}]}"#,
    );
    one(&book.check(&[Part::Chapters]), "book/src/a.md:3: ", "no file times.toml");
    book.write("book/src/times.toml", &format!("{pace}[exercises]\n\"0.1\" = 20\n"));
    assert_eq!(book.check(&[Part::Chapters, Part::Exercises]), Vec::<String>::new());
    book.write("book/src/times.toml", &format!("{pace}[exercises]\n"));
    one(&book.check(&[Part::Exercises]), "book/src/times.toml: ", "exercise 0.1 has no minutes");
    book.write("book/src/times.toml", &format!("{pace}[exercises]\n\"0.1\" = 20\n\"0.2\" = 20\n"));
    one(&book.check(&[Part::Exercises]), "book/src/times.toml: ", "there is no exercise 0.2");
    book.write("book/src/times.toml", "[pace]\n");
    assert!(book.check(&[Part::Chapters])[0].starts_with("book/src/times.toml: "));
}

#[test]
fn broken_syllabus_references_are_reported() {
    let book = SmallBook::new("# A\n\n{{#syllabus}}\n\n## Two\n\n```session s\n```\n");
    let row = |read: &str, task: &str, shown: &str| {
        let text = format!(
            "[[part]]\ntitle = \"P\"\n[[part.row]]\nsays = \"One\"\nread = [{read}]\ndo = [{task}]\nshown = [{shown}]\n"
        );
        book.write("book/src/syllabus.toml", &text);
        book.check(&[Part::Chapters, Part::Links, Part::Syllabus])
    };
    book.write("tests/x.rs", "#[test]\nfn y() {}\n");
    let (read, task, shown) = ("\"a.md#two\"", "\"session a.md s\"", "\"test tests/x.rs::y\"");
    assert_eq!(row(read, task, shown), Vec::<String>::new());
    one(&row("\"a.md#three\"", task, shown), "book/src/a.md:3: ", "no section `#three`");
    one(&row(read, "\"0.7\"", shown), "book/src/a.md:3: ", "no exercise `0.7`");
    one(&row(read, task, "\"test tests/x.rs::z\""), "book/src/syllabus.toml:4: ", "has no test `z`");
    one(&row(read, "", shown), "book/src/syllabus.toml:4: ", "nothing under `do`");
}

#[test]
fn a_module_missing_from_the_differences_page_is_reported() {
    let book = SmallBook::new("# A\n\n{{#differences solutions/x/src/lib.rs}}\n");
    let docs = "//! X.\n//!\n//! # Differences from Redis\n//!\n//! - One.\n";
    let check = || book.check(&[Part::Chapters, Part::Differences]);
    one(&book.check(&[Part::Chapters]), "book/src/a.md:3: ", "solutions/x/src/lib.rs");
    one(&book.check(&[Part::Differences]), "book/src/a.md: ", "no module");
    book.write("solutions/x/src/lib.rs", docs);
    assert_eq!(check(), Vec::<String>::new());
    book.write("solutions/x/src/y.rs", &docs.replace("One", "Two"));
    one(
        &check(),
        "book/src/a.md: ",
        "`solutions/x/src/y.rs` says what differs from Redis, and no page shows it",
    );
}

#[test]
fn a_translation_may_be_missing_but_must_be_valid() {
    let book = SmallBook::new("# A\n\nOne <a id=\"x\"></a>word.\n\nSee [it](#x).\n");
    let real = book_preprocessor::workspace::Workspace::find().unwrap();
    for asset in ["switch.js", "frame.js", "text.css"] {
        book.write(&format!("book/theme/translated/{asset}"), "");
    }
    let file = std::fs::read_to_string(real.po().join("zh-CN.po")).unwrap();
    let head = file.trim_start().split("\n\n").next().unwrap();
    book.write("book/po/zh-CN.po", head);
    assert_eq!(book.check(&[Part::Chapters, Part::Links, Part::Translations]), Vec::<String>::new());

    book.write("book/po/zh-CN.po", &format!("{head}\n\nmsgid \"See [it](#x).\"\nmsgstr \"见[它](#y)。\"\n"));
    let problems = book.check(&[Part::Links]);
    assert!(
        problems.iter().any(|problem| problem.contains("zh-CN") && problem.contains("has no `#y`")),
        "{problems:#?}"
    );
    assert_eq!(book.check(&[Part::Translations]).len(), 2, "a link is lost, and one is new");

    book.write(
        "book/po/zh-CN.po",
        &format!("{head}\n\nmsgid \"One <a id=\\\"x\\\"></a>word.\"\nmsgstr \"一个词。\"\n"),
    );
    let problems = book.check(&[Part::Links]);
    assert!(
        problems.iter().any(|problem| problem.contains("lacks the `#x` of the English page")),
        "{problems:#?}"
    );
}

#[test]
fn a_quoted_text_needs_a_session_on_each_server() {
    let book = SmallBook::new("# A\n\n{{#troubleshooting}}\n\n{{#symptoms a | x | y | z}}\n");
    let entry = "[[group]]\nid = 'g'\ntitle = 'G'\n[[group.entry]]\nid = 'e'\ntitle = 'E'\nredis = ['OOM …']\n\
        cause = [{ cause = 'c', check = 'k', fix = 'f', see = 'a.md#a', summary = { table = 'a', symptom = 's' } }]";
    let check = |entry: &str, servers: &str, text: &str| {
        let block = |body: String| format!("```session s\n{body}\n```\n");
        let claims =
            block(format!("#on {servers}")) + &block(format!("#on redis-7 redis-8\n#log 7000 ~ {text}"));
        book.write("book/claims/troubleshooting.md", &claims);
        book.write("book/src/symptoms.toml", entry);
        book.check(&[Part::Chapters, Part::Quotes])
    };
    let (both, quote) = ("redis-7 redis-8", "book/src/symptoms.toml:7: ");
    assert_eq!(check(entry, both, "OOM …"), [""; 0]);
    one(&check(entry, both, "OOM"), quote, "`OOM …` on redis-7");
    one(&check(entry, "redis-7", "OOM …"), quote, "on redis-8");
    one(&check(&entry.replace("redis", "quotes"), both, "OOM …"), quote, "on valkey-9");
    one(&check(&entry.replace("#a", "#b"), both, "OOM …"), "book/src/a.md:3: ", "has no section `#b`");
    one(&check(&entry.replace("'a',", "'b',"), both, "OOM …"), "book/src/a.md:5: ", "no row for the table");
}

#[test]
fn a_chapters_pages_are_short_and_their_groups_have_different_names() {
    let book = SmallBook::new("# A\n\n```console ch01-pair\n$ ls\n```\n");
    let check = |page: &str| {
        book.write("book/src/ch01-b.md", page);
        book.check(&[Part::Chapters])
    };
    assert_eq!(check(&"word ".repeat(4500)), [""; 0]);
    one(&check(&"word ".repeat(4501)), "book/src/ch01-b.md: ", "has 4501 words");
    one(&check("```console pair\n$ ls\n```\n"), "book/src/ch01-b.md:1: ", "a.md already has a group");
}
