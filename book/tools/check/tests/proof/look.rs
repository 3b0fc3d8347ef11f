//! `look` finds the problems that only a browser can detect.

use book::pages;
use book_check::look::{self, Options};
use book_preprocessor::workspace::Workspace;

use crate::browser::has_chromium;
use crate::small_book::SmallBook;

/// Builds a book of one chapter, and returns the problems of the page whose name contains `name`.
fn look_at(name: &str, chapter: &str, axe: Option<String>) -> anyhow::Result<Vec<String>> {
    let book = SmallBook::new(chapter);
    let output = book.path("out");
    let built = pages::build(&book.workspace(), Some(&output));
    assert!(built.is_good(), "{:#?}", built.report(&book.workspace()));
    let (pages, problems) =
        look::run(&output, &Options { page: Some(name.into()), axe, ..Options::default() })?;
    assert_eq!(pages, 1);
    Ok(problems.iter().map(ToString::to_string).collect())
}

/// The problems of a chapter, or `None` if no browser is installed.
fn problems_of(chapter: &str) -> Option<Vec<String>> {
    has_chromium().then(|| look_at("a.html", chapter, None).expect("a browser that answers"))
}

#[test]
fn a_valid_page_passes_the_browser_check() {
    let figure = "<figure id=\"f\"><div><svg viewBox=\"0 0 300 60\" width=\"300\"><title>t</title><text x=\"10\" y=\"20\" font-size=\"12\" fill=\"currentColor\">one</text><text x=\"10\" y=\"40\" font-size=\"12\" fill=\"currentColor\">two</text></svg></div></figure>";
    let scrolling = "<div style=\"overflow-x:auto\"><p style=\"width:3000px\">wide</p></div>";
    let Some(found) = problems_of(&format!("# A\n\nText.\n\n{figure}\n\n{scrolling}\n")) else { return };
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn the_browser_check_reports_each_kind_of_problem() {
    let figure = "<figure id=\"f\"><div><svg viewBox=\"0 0 300 60\" width=\"300\"><text x=\"10\" y=\"20\" font-size=\"6\" fill=\"currentColor\">small</text><text x=\"100\" y=\"20\" font-size=\"12\" fill=\"currentColor\" fill-opacity=\"0.1\">faint</text><text x=\"10\" y=\"50\" font-size=\"12\" fill=\"currentColor\">below</text><text x=\"14\" y=\"51\" font-size=\"12\" fill=\"currentColor\">above</text></svg></div></figure>";
    let script = "<script>console.error('told', 7); undefined_function();</script>";
    let chapter = format!(
        "# A\n\n<p style=\"width:700px\">wide</p>\n\n<img src=\"data:image/png;base64,AAAA\" alt=\"x\">\n\n{figure}\n\n{script}\n"
    );
    let Some(found) = problems_of(&chapter) else { return };
    for (what, views) in [
        ("a picture is missing: data:image/png;base64,AAAA", "light-wide"),
        ("pixels beyond the page: wide", "light-narrow"),
        ("#f has no title", "dark-wide"),
        ("#f: \"small\" is only 6.0 pixels high", "dark-narrow"),
        ("#f: \"faint\" is too faint", "light-wide"),
        ("#f: \"above\" lies on \"below\"", "light-wide"),
        ("console error: told 7", "light-wide"),
        ("a script fails: Uncaught ReferenceError: undefined_function", "light-wide"),
    ] {
        let is_it =
            |line: &String| line.starts_with("a.html: ") && line.contains(what) && line.contains(views);
        assert!(found.iter().any(is_it), "nobody says {what} in {views}: {found:#?}");
    }
    assert!(
        !found.iter().any(|line| line.contains("wide)") && line.contains("beyond the page")),
        "{found:#?}"
    );
}

#[test]
fn a_tall_figure_and_a_wrapped_log_line_are_reported() {
    let figure = "<figure id=\"f\"><svg viewBox=\"0 0 300 900\" width=\"300\"></svg></figure>";
    let log = format!("<div class=\"step\"><p class=\"line\">{}</p></div>", "long ".repeat(60));
    let Some(found) = problems_of(&format!("# A\n\n{figure}\n\n{log}\n")) else { return };
    for what in ["pixels taller than the screen", "a log line wraps"] {
        assert!(found.iter().any(|line| line.contains(what)), "{what}: {found:#?}");
    }
}

#[test]
fn clipped_and_squeezed_tables_of_prose_are_reported() {
    let table = |width: u32, cell: &str| {
        let table = format!("<table style=\"width:{width}px\"><tr><td>{cell}</td></tr></table>");
        format!("<div class=\"table-wrapper\">{table}</div>")
    };
    // The text is 320 pixels wide on a screen of 360, so these would fit on one of 390.
    let tables = [
        table(340, "The replica loses its link."),
        format!("<details>{}</details>", table(340, "从节点与主节点断开了连接。")),
        table(80, &"so it is ".repeat(4)),
        table(600, "The name of a row of numbers</td><td class=\"number\">1"),
    ];
    let Some(found) = problems_of(&format!("# A\n\n{}\n", tables.join("\n\n"))) else { return };
    assert_eq!(found.len(), 3, "{found:#?}");
    for (what, cell) in [("cut off", "The replica"), ("cut off", "从节点"), ("pixels wide", "so it is")] {
        let is_it = |line: &String| line.contains(what) && line.contains(cell) && line.contains("-narrow");
        assert!(found.iter().any(is_it), "{cell}: {found:#?}");
    }
}

#[test]
fn small_plot_labels_and_clipped_drawings_and_lists_are_reported() {
    let plot = "<figure id=\"f\"><svg class=\"plot\" viewBox=\"0 0 300 60\" width=\"300\"><title>t</title><text x=\"10\" y=\"20\" font-size=\"9\" fill=\"currentColor\">label</text></svg></figure>";
    let drawing = |shadow: &str| {
        let svg = format!("<svg width=\"500\" height=\"20\"><text y=\"15\">{shadow}</text></svg>");
        format!("<div style=\"overflow:auto;box-shadow:{shadow}\">{svg}</div>")
    };
    let list = "<select style=\"width:80px\"><option>a</option><option>a longer choice</option></select>";
    let chapter = format!("# A\n\n{plot}\n\n{}\n\n{}\n\n{list}\n", drawing("none"), drawing("0 0 4px"));
    let Some(found) = problems_of(&chapter) else { return };
    assert_eq!(found.len(), 3, "{found:#?}");
    for what in ["\"label\" is only 9.0 pixels", "without a shadow: none", "a list is cut off"] {
        assert!(found.iter().any(|line| line.contains(what)), "{what}: {found:#?}");
    }
}

#[test]
fn clipped_listings_and_inaccessible_buttons_are_reported() {
    let axe = look::axe(&Workspace::find().expect("we are in it").root).expect("axe-core");
    if axe.is_none() || !has_chromium() {
        return;
    }
    let listing = format!("<details>\n\n```text\n{}\n```\n\n</details>", "wide ".repeat(40));
    let found =
        look_at("a.html", &format!("# A\n\n<button></button>\n\n{listing}\n"), axe).expect("a browser");
    for (what, views) in
        [("a listing is cut off", "(light-wide, dark-wide)"), ("button-name", "dark-narrow)")]
    {
        assert!(found.iter().any(|line| line.contains(what) && line.ends_with(views)), "{what}: {found:#?}");
    }
}

#[test]
fn an_unknown_page_name_is_an_error() {
    // The name is checked first, so this test needs no browser.
    let error = look_at("nonsense", "# A\n", None).expect_err("there is no such page").to_string();
    assert!(error.contains("`nonsense`") && error.contains("a.html"), "{error}");
}
