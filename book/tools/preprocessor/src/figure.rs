//! Renders figures: a trace as a sequence diagram, numbers as a plot, and SVG files.

mod description;

use std::sync::LazyLock;

use anyhow::{Result, anyhow};
use regex_lite::{Captures, Regex};
use trace::{Kind, SvgOptions, Trace};

use crate::data::Plot;
use crate::language::Language;
use crate::{plot, table};

/// The space for a drawing on a phone of 390 pixels, and the height that its browser shows at once.
const PHONE: (f64, f64) = (344.0, 600.0);

/// Matches the opening tag and the content of a label, title or description in an SVG file.
static SVG_TEXT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(<(?:text|title|desc)\b[^>]*>)([^<]+)").expect("a fixed pattern"));

/// Matches a name that must not be wrapped at its hyphen.
static HOST_NAME: LazyLock<Regex> = LazyLock::new(|| Regex::new("redis-[0-9]+").expect("a fixed pattern"));

/// Escapes `text` for HTML.
pub fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Splits the argument of `directive`: `NAME "caption"`.
pub fn name_and_caption<'a>(directive: &str, argument: &'a str) -> Result<(&'a str, &'a str)> {
    let (name, caption) = argument.split_once(char::is_whitespace).unwrap_or((argument, ""));
    let caption = caption.trim().strip_circumfix('"', '"');
    match caption {
        Some(caption) if !name.is_empty() && !caption.trim().is_empty() => Ok((name, caption.trim())),
        _ => {
            Err(anyhow!("a {directive} needs a name and a caption: `{{{{#{directive} NAME \"caption\"}}}}`"))
        }
    }
}

/// Escapes `text` for HTML, and renders text between backticks as code.
pub fn with_code(text: &str) -> String {
    let mut parts = text.split('`');
    let mut shown = escape(parts.next().unwrap_or_default());
    for (index, part) in parts.enumerate() {
        let part = escape(part);
        shown.push_str(&if index % 2 == 0 { format!("<code>{part}</code>") } else { part });
    }
    shown
}

/// Renders the sequence diagram of a run. The caption can have `code` between backticks.
///
/// Scaling would make the text too small on a phone, so there are two layouts. The style sheet shows one.
pub fn figure(name: &str, trace: &Trace, caption: &str, language: &dyn Language) -> String {
    let mut options = SvgOptions::default();
    for text in [&mut options.crashes, &mut options.starts_again, &mut options.lost, &mut options.takes] {
        *text = language.text(text, "In a figure, about a host or a message.");
    }
    let wide = trace.to_svg_with(&options);
    (options.width, options.names_every) = PHONE;
    let layouts = wide + &trace.to_svg_with(&options);
    // Unlike a `<desc>` element, an attribute stays out of the search index, which already has the labels.
    let description = escape(&description::of(trace, language));
    let described = format!(" role=\"img\" aria-description=\"{description}\"");
    framed("run sequence", name, &layouts.replace(" role=\"img\"", &described), caption, "")
}

/// Renders an SVG file with its caption. Its texts are translated, except for those with the class `code`.
pub fn diagram(name: &str, svg: &str, caption: &str, language: &dyn Language) -> String {
    let svg = SVG_TEXT.replace_all(svg, |found: &Captures<'_>| {
        let (whole, [tag, text]) = found.extract();
        if tag.contains("code") || !text.contains(char::is_lowercase) {
            return whole.to_string();
        }
        let english = text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
        format!("{tag}{}", escape(&language.text(&english, "In a diagram. A label must not get wider.")))
    });
    framed("run diagram", name, &svg, caption, "")
}

/// The text that a diagram writes for an event.
pub fn label(event: &mut Kind) -> Option<&mut String> {
    match event {
        Kind::Send { label, .. }
        | Kind::State { label, .. }
        | Kind::Note { label, .. }
        | Kind::Fault { label } => Some(label),
        Kind::Drop { why, .. } => Some(why),
        _ => None,
    }
}

/// Renders a plot with its caption, and its numbers in a collapsed table below.
///
/// # Errors
/// If the plot would be unreadable.
pub fn plot(name: &str, plot: &Plot, caption: &str, language: &dyn Language) -> Result<String> {
    let numbers = format!(
        "\n<details class=\"numbers\"><summary>{}</summary>\n{}\n</details>",
        escape(&language.text("The numbers", "The title of a fold below a plot.")),
        table::of_plot(plot, language)
    );
    Ok(framed("run data", name, &plot::svg(plot, language)?, caption, &numbers))
}

/// Wraps a drawing in a scrollable frame, followed by its caption and `footer`.
fn framed(class: &str, name: &str, svg: &str, caption: &str, footer: &str) -> String {
    // Markdown ends a block of HTML at the first blank line.
    let svg: Vec<&str> = svg.lines().filter(|line| !line.trim().is_empty()).collect();
    let svg = svg.join("\n");
    let (label, caption) = (escape(&caption.replace('`', "")), with_code(caption));
    let caption = HOST_NAME.replace_all(&caption, "<span class=\"host\">$0</span>");
    format!(
        "<figure class=\"{class}\" id=\"figure-{name}\">\n<div class=\"run-drawing\" tabindex=\"0\" role=\"group\" \
         aria-label=\"{label}\">\n{svg}\n</div>\n<figcaption>{caption}</figcaption>{footer}\n</figure>"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_figure_needs_a_caption() {
        assert_eq!(name_and_caption("figure", "a \"b c\"").unwrap(), ("a", "b c"));
        for wrong in ["a", "a b", "\"b\"", "a \"\"", ""] {
            assert!(name_and_caption("figure", wrong).is_err(), "{wrong}");
        }
    }
}
