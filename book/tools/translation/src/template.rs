//! Translates sentences that contain values. The engine and the experiments produce only English, such as
//! `s1 votes for s2.` We find the matching template, `{one} votes for {other}.`, and put the same values into
//! its translation.

#[derive(Clone, Copy, Debug, PartialEq)]
enum Piece<'a> {
    Text(&'a str),
    /// The name between braces.
    Placeholder(&'a str),
}

/// The value of each placeholder.
pub(crate) type Values<'a> = Vec<(&'a str, String)>;

/// Splits a template. As in `promises.toml`, a doubled brace is a literal brace.
fn pieces(mut template: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    while let Some(first) = template.chars().next() {
        let placeholder = template.strip_prefix('{').and_then(|rest| rest.split_once('}'));
        let (piece, rest) = match placeholder {
            _ if template.starts_with("{{") || template.starts_with("}}") => {
                (Piece::Text(&template[..1]), &template[2..])
            }
            Some((name, rest)) => (Piece::Placeholder(name), rest),
            None => {
                let next = template[first.len_utf8()..].find(['{', '}']);
                let (text, rest) =
                    template.split_at(next.map_or(template.len(), |next| next + first.len_utf8()));
                (Piece::Text(text), rest)
            }
        };
        pieces.push(piece);
        template = rest;
    }
    pieces
}

/// Finds the template that matches a sentence, and the values. If several match, the one with the shortest
/// values wins.
pub(crate) fn recognise<'a>(sentence: &str, templates: &'a [String]) -> Option<(&'a str, Values<'a>)> {
    let fitting =
        templates.iter().filter_map(|template| Some((&**template, values(&pieces(template), sentence)?)));
    fitting.min_by_key(|(_, values)| values.iter().map(|(_, value)| value.len()).sum::<usize>())
}

fn values<'a>(pieces: &[Piece<'a>], sentence: &str) -> Option<Values<'a>> {
    match pieces {
        [] => sentence.is_empty().then(Vec::new),
        [Piece::Text(text), rest @ ..] => values(rest, sentence.strip_prefix(text)?),
        [Piece::Placeholder(name), rest @ ..] => (0..=sentence.len()).find_map(|end| {
            let (value, remainder) = sentence.split_at_checked(end)?;
            let mut values = values(rest, remainder)?;
            values.push((name, value.into()));
            Some(values)
        }),
    }
}

/// The sentence that a template gives with these values.
pub(crate) fn fill(template: &str, values: &Values<'_>) -> String {
    let filled = pieces(template).into_iter().map(|piece| match piece {
        Piece::Text(text) => text,
        Piece::Placeholder(name) => {
            values.iter().find(|(known, _)| *known == name).map_or(name, |(_, value)| value)
        }
    });
    filled.collect()
}

/// A template without its placeholders.
pub(crate) fn words(template: &str) -> String {
    let text = |piece| if let Piece::Text(text) = piece { text } else { " " };
    pieces(template).into_iter().map(text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_extracted_with_the_best_matching_template() {
        let templates = ["{host} leads.", "{host} has {a - b} votes for {{x}}, and leads."].map(String::from);
        let (template, values) = recognise("s1 has 2 votes for {x}, and leads.", &templates).unwrap();
        assert_eq!(template, templates[1]);
        assert_eq!(fill("{{x}} 的 {a - b} 票归 {host}。", &values), "{x} 的 2 票归 s1。");
        assert_eq!(recognise("s1 follows.", &templates), None);
    }
}
