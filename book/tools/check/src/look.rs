//! `cargo book look`: opens every page in a browser, in a light and a dark theme, wide and narrow.
//!
//! It finds errors that only show in a browser: script errors, missing images, horizontal scrolling, tables
//! that do not fit a phone, and text in drawings that is too small or too faint. `page.js` has the checks,
//! `audit.js` runs the accessibility rules of axe-core, and [`chromium`] controls the browser.

pub mod chromium;
pub mod readme;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use serde_json::json;

use book::serve::Site;
use book_preprocessor::problem::Problem;
use chromium::Chromium;

/// The options of `cargo book look`.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Only pages whose name contains this text.
    pub page: Option<String>,
    /// Write a screenshot of each page to this folder.
    pub pictures: Option<PathBuf>,
    /// The source of axe-core, from [`axe`]. Without it, accessibility is not audited.
    pub axe: Option<String>,
}

/// A colour scheme and a window width.
struct View {
    name: &'static str,
    scheme: &'static str,
    width: u32,
}

/// Both themes, at the width of a desktop and of a small phone.
const VIEWS: [View; 4] = [
    View { name: "light-wide", scheme: "light", width: 1440 },
    View { name: "light-narrow", scheme: "light", width: 360 },
    View { name: "dark-wide", scheme: "dark", width: 1440 },
    View { name: "dark-narrow", scheme: "dark", width: 360 },
];

/// A JavaScript expression that checks a page, and returns a list of problems.
const PAGE_CHECKS: &str = include_str!("look/page.js");

/// A JavaScript expression that starts the page's first scene, and opens its folds.
const START_SCENE: &str = include_str!("look/scene.js");

/// The pages whose scene is also checked while it runs, by default. Together they have every control.
const PLAYED: [&str; 2] = ["ch04-is-the-master-down.html", "sandbox.html"];

/// A JavaScript expression that returns the serious and critical findings of axe-core.
const AUDIT: &str = include_str!("look/audit.js");

/// The pages that get an accessibility audit by default, since each audit takes seconds. Together they have a
/// scene, promises, a riddle, a quiz, listings, figures, plots and every kind of box.
const AUDITED: [&str; 4] =
    ["ch05-failing-over.html", "ch05-design-task.html", "understood.html", "zh-CN/introduction.html"];

/// Reads axe-core from the repository at `root`. If it is not installed, prints a note and returns `None`.
///
/// # Errors
/// If axe-core is not installed, and `HA_REQUIRE_CHROMIUM` is set.
pub fn axe(root: &Path) -> Result<Option<String>> {
    const MISSING: &str = "axe-core is not installed: `npm ci --prefix .ci/js`";
    let source = std::fs::read_to_string(root.join(".ci/js/node_modules/axe-core/axe.min.js"));
    if source.is_err() && std::env::var_os("HA_REQUIRE_CHROMIUM").is_none() {
        eprintln!("skipped the accessibility audit, because {MISSING}");
        return Ok(None);
    }
    source.map(Some).context(MISSING)
}

/// Checks every page below `root`, and returns the number of pages and their problems.
///
/// # Errors
/// If no page matches `options.page`, or the browser is missing or stops responding.
pub fn run(root: &Path, options: &Options) -> Result<(usize, Vec<Problem>)> {
    let (all, part) = (pages(root), options.page.as_deref().unwrap_or_default());
    let pages: Vec<&PathBuf> = all.iter().filter(|page| page.to_string_lossy().contains(part)).collect();
    if pages.is_empty() {
        let names: Vec<String> = all.iter().map(|page| page.display().to_string()).collect();
        bail!("no page has `{part}` in its name; there are {}", names.join(", "));
    }
    let mut browser = Chromium::start()?;
    let site = Site::listen(root.to_path_buf(), "127.0.0.1", 0)?.without_reload();
    site.start();
    let in_all_views = options.page.is_some() || options.pictures.is_some() || crate::is_all_wanted();
    let address = site.address()?;
    let mut problems = Vec::new();
    for page in &pages {
        // Each problem, with the views in which it occurred.
        let mut found_in: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        let is_audited = AUDITED.iter().any(|audited| Path::new(audited) == page.as_path());
        let axe =
            options.axe.as_ref().filter(|_| is_audited || in_all_views && !page.ends_with("print.html"));
        for view in views(page, in_all_views) {
            let url = format!("http://{address}/{}", page.display());
            let context = || format!("{} ({})", page.display(), view.name);
            let mut found = look(&mut browser, &url, view).with_context(context)?;
            if let Some(folder) = &options.pictures {
                let name = page.with_extension("").to_string_lossy().replace(['/', '\\'], "-");
                std::fs::create_dir_all(folder)?;
                std::fs::write(folder.join(format!("{name}-{}.png", view.name)), browser.picture(None)?)?;
            }
            if let Some(axe) = axe {
                found.extend(audit(&mut browser, axe).with_context(context)?);
            }
            let is_played = in_all_views || PLAYED.iter().any(|played| page.ends_with(played));
            if is_played && view.name == "light-narrow" {
                found.extend(look_at_scene(&mut browser, &url, view).with_context(context)?);
            }
            for what in found {
                found_in.entry(what).or_default().push(view.name);
            }
        }
        let named = found_in.into_iter().map(|(what, views)| format!("{what} ({})", views.join(", ")));
        problems.extend(named.map(|what| Problem::new(page, 0, what)));
    }
    site.stop();
    Ok((pages.len(), problems))
}

/// The views in which a page is checked. Colours do not depend on the width, so two views cover both themes
/// and both widths. A translated page has the colours of the English one. The print page only repeats the
/// other pages, and is very long.
fn views(page: &Path, all: bool) -> &'static [View] {
    let is_translated = page.components().count() > 1;
    match (all, is_translated) {
        _ if page.ends_with("print.html") => &VIEWS[..1],
        (true, false) => &VIEWS,
        (true, true) | (false, false) => &VIEWS[1..3],
        (false, true) => &VIEWS[1..2],
    }
}

/// Opens one page, and returns its problems without duplicates.
fn look(browser: &mut Chromium, url: &str, view: &View) -> Result<BTreeSet<String>> {
    let scheme = json!([{ "name": "prefers-color-scheme", "value": view.scheme }]);
    browser.call("Emulation.setEmulatedMedia", &json!({ "features": scheme }))?;
    browser.open(url, view.width)?;
    problems(browser)
}

/// Returns the problems of a page while its first scene runs. The page is opened again, because the audit
/// has modified it.
fn look_at_scene(browser: &mut Chromium, url: &str, view: &View) -> Result<BTreeSet<String>> {
    if browser.value("document.querySelector('ha-play') === null")? == true {
        return Ok(BTreeSet::new());
    }
    browser.open(url, view.width)?;
    browser.value(START_SCENE)?;
    problems(browser)
}

/// Checks the open page.
fn problems(browser: &mut Chromium) -> Result<BTreeSet<String>> {
    let answer = browser.value(PAGE_CHECKS)?;
    let reported: Vec<String> =
        serde_json::from_value(answer).context("page.js answers with a list of words")?;
    Ok(browser.errors().into_iter().chain(reported).collect())
}

/// Audits the open page's accessibility. Call this last, because it modifies the page.
fn audit(browser: &mut Chromium, axe: &str) -> Result<Vec<String>> {
    browser.value(&format!("{axe}\n;null"))?;
    serde_json::from_value(browser.value(AUDIT)?).context("audit.js returns a list of strings")
}

/// The pages that a reader can open. `toc.html` is left out, because it is only a frame for browsers without
/// scripts.
fn pages(root: &Path) -> Vec<PathBuf> {
    let mut found = crate::files(root, "**/*.html");
    // Drop `index.html`, which is a copy of the first chapter.
    found.sort_by_key(|file| (file.ends_with("index.html"), file.clone()));
    let mut known = BTreeSet::new();
    let text = |page: String| page.split("<main>").last().unwrap_or_default().to_string();
    found.retain(|file| {
        !file.ends_with("toc.html")
            && std::fs::read_to_string(file).is_ok_and(|page| known.insert(text(page)))
    });
    found.iter().map(|file| file.strip_prefix(root).expect("found below it").into()).collect()
}
