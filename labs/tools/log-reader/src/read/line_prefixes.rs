//! What surrounds a server's line: JSON, and the prefixes of Compose, kubectl, journald, `grep` and `tail`.

use serde_json::Value;

use super::line::{self, Role};

/// The fields in which log collectors name a line's source, the most specific first.
const SOURCE_FIELDS: [&str; 7] =
    ["pod_name", "pod", "container_name", "CONTAINER_NAME", "_HOSTNAME", "hostname", "host"];

/// The fields in which they keep the line itself.
const TEXT_FIELDS: [&str; 3] = ["log", "message", "MESSAGE"];

/// Words of a prefix that name no node: streams, levels, and the parts of a date.
const NOISE: &str = "stdout stderr f p i t z info notice warn warning error debug at am pm \
                     utc gmt bst cet cest eet eest msk ist jst kst est edt cst cdt mst mdt pst pdt \
                     jan feb mar apr may jun jul aug sep sept oct nov dec mon tue wed thu fri sat sun \
                     january february march april june july august september october november december \
                     monday tuesday wednesday thursday friday saturday sunday";

/// Converts a line with a JSON object to the server's usual form, after the name of its source. The object is
/// either Valkey's own, or a collector's that has the server's line in one of its strings.
pub(crate) fn unwrap_json(text: &str) -> Option<String> {
    let start = text.find("{\"")?;
    let object: Value = serde_json::from_str(text[start..].trim_end().trim_end_matches(',')).ok()?;
    let source = find_source(&object).unwrap_or("");
    let other_text = || TEXT_FIELDS.iter().find_map(|name| object[name].as_str().map(str::to_owned));
    Some(format!("{}{source} {}", &text[..start], find_line(&object).or_else(other_text)?))
}

/// If the server's line is a quoted field of a CSV row, moves the fields after it in front of it. They are
/// not part of its message, and one of them may name its source.
pub(crate) fn with_line_as_last_field(text: &str) -> Option<String> {
    let earlier_fields = line::parse(text)?.prefix.strip_suffix('"')?;
    let rest = &text[earlier_fields.len() + 1..];
    // A quote inside a field is doubled, so the field ends at a separator after an odd number of quotes.
    let mut is_inside = true;
    let end = rest.find(|ch| {
        is_inside ^= ch == '"';
        !is_inside && matches!(ch, ',' | ';' | ' ')
    })?;
    let (line, later_fields) = rest.split_at(end);
    Some(format!("{earlier_fields}{},\"{line}", &later_fields[1..]))
}

/// The message of a line in Valkey's JSON with what follows it, and whether it is a warning. This is much
/// faster than parsing the JSON.
pub(crate) fn valkey_message(text: &str) -> Option<(&str, bool)> {
    let (head, message) = text.strip_prefix("{\"pid\":")?.split_once("\",\"message\":\"")?;
    Some((message, head.ends_with("warning")))
}

fn find_line(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => unwrap_json(text).or_else(|| line::parse(text).map(|_| text.clone())),
        Value::Object(fields) => valkey_line(value).or_else(|| fields.values().find_map(find_line)),
        _ => None,
    }
}

fn valkey_line(object: &Value) -> Option<String> {
    let role = match Role::named(object["role"].as_str()?) {
        Role::Master => 'M',
        Role::Replica => 'S',
        Role::Sentinel => 'X',
        Role::Child | Role::Unknown => 'C',
    };
    let [pid, timestamp] = ["pid", "timestamp"].map(|name| object[name].to_string().replace('"', ""));
    let level = if object["level"] == "warning" { '#' } else { '*' };
    Some(format!("{pid}:{role} {timestamp} {level} {}", object["message"].as_str()?))
}

fn find_source(value: &Value) -> Option<&str> {
    let own = SOURCE_FIELDS.iter().find_map(|name| value[name].as_str());
    value.as_object()?.values().find_map(find_source).or(own)
}

/// The name that a line's prefix gives its source: its first word that is not part of a time or a level.
pub(crate) fn label(prefix: &str) -> Option<&str> {
    let is_name = |word: &&str| {
        let is_noise =
            NOISE.split(' ').any(|noise| noise.eq_ignore_ascii_case(word.trim_end_matches([':', '.'])));
        (word.starts_with(char::is_alphabetic) && !is_noise)
            || word.contains(".log")
            || word.parse::<std::net::Ipv4Addr>().is_ok()
    };
    // A CSV export quotes its date as one field, whose words can be in any language. The text after the last
    // quote is not a whole field.
    let fields = prefix.split_inclusive('"').filter(|field| !(field.ends_with('"') && is_date(field)));
    let word =
        fields.flat_map(|field| field.split([' ', '|', '[', ']', '"', ',', ';', '>'])).find(is_name)?;
    // kubectl writes `pod/NAME/CONTAINER`, and grep `FILE:` or `FILE:NUMBER:`.
    let name = word.strip_prefix("pod/").and_then(|rest| rest.split('/').next());
    name.or_else(|| word.split(':').next()).map(file_stem)
}

/// Whether a field ends with a time of day, as `March 3rd 2025, 09:01:10.000` does.
fn is_date(field: &str) -> bool {
    let last_word = field.trim_end_matches('"').rsplit(' ').next().unwrap_or(field);
    last_word.contains(':') && last_word.chars().all(|ch| ch.is_ascii_digit() || ch == ':' || ch == '.')
}

/// The file that `tail` names in a heading such as `==> /var/log/redis-6.log <==`.
pub(crate) fn tail_heading(text: &str) -> Option<&str> {
    Some(file_stem(text.split_once("==> ")?.1.split_once(" <==")?.0))
}

/// A file's name without its folder, and without endings such as `.log` and `.log.1.gz`.
pub(crate) fn file_stem(path: &str) -> &str {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    let end = [".log", ".txt", ".json"].iter().find_map(|ending| name.find(ending));
    end.filter(|end| *end > 0).map_or(name, |end| &name[..end])
}
