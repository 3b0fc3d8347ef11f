//! Formats numbers with their units.

use super::Unit;

const KIB: f64 = 1024.0;

impl Unit {
    /// Formats `value` with this unit, to about three significant digits.
    pub fn show(self, value: f64) -> String {
        match self {
            Unit::Number => number(value),
            Unit::Percent => format!("{} %", number(value)),
            Unit::Bytes => bytes(value),
            Unit::BytesPerSecond => format!("{}/s", bytes(value)),
            Unit::BitsPerSecond => bits(value),
            Unit::Millis => time(value / 1000.0),
            Unit::Micros => time(value / 1_000_000.0),
        }
    }

    /// Whether the unit scales by powers of two rather than ten.
    pub fn is_binary(self) -> bool {
        matches!(self, Unit::Bytes | Unit::BytesPerSecond)
    }
}

fn bytes(value: f64) -> String {
    let (mut value, mut names) = (value, ["B", "KiB", "MiB", "GiB", "TiB"].iter());
    let mut name = names.next().expect("a first name");
    for larger in names {
        // From 1023.5 on, rounding would give 1024 of the smaller unit.
        if value.abs() < KIB - 0.5 {
            break;
        }
        value /= KIB;
        name = larger;
    }
    format!("{} {name}", digits(value))
}

fn bits(value: f64) -> String {
    let (value, name) = match value.abs() {
        small if small < 999.5 => (value, "b/s"),
        some if some < 999_500.0 => (value / 1e3, "kb/s"),
        more if more < 999_500_000.0 => (value / 1e6, "Mb/s"),
        _ => (value / 1e9, "Gb/s"),
    };
    format!("{} {name}", digits(value))
}

fn time(seconds: f64) -> String {
    match seconds.abs() {
        0.0 => "0".into(),
        small if small < 0.000_999_5 => format!("{} µs", digits(seconds * 1_000_000.0)),
        less if less < 0.999_5 => format!("{} ms", digits(seconds * 1000.0)),
        some if some < 600.0 => format!("{} s", digits(seconds)),
        _ => format!("{} min", digits(seconds / 60.0)),
    }
}

fn number(value: f64) -> String {
    if value.abs() < 1000.0 {
        return digits(value);
    }
    let whole = format!("{:.0}", value.abs());
    let mut text = String::from(if value < 0.0 { "-" } else { "" });
    for (index, digit) in whole.chars().enumerate() {
        if index > 0 && (whole.len() - index) % 3 == 0 {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Rounds to about three digits, and removes trailing zeroes after the decimal point.
fn digits(value: f64) -> String {
    let decimals = match value.abs() {
        large if large >= 99.95 => 0,
        middle if middle >= 9.995 => 1,
        _ => 2,
    };
    let text = format!("{value:.decimals$}");
    match text.contains('.') {
        true => text.trim_end_matches('0').trim_end_matches('.').to_string(),
        false => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_to_a_suitable_unit() {
        for (unit, value, shown) in [
            (Unit::Bytes, 0.0, "0 B"),
            (Unit::Bytes, 1023.0, "1023 B"),
            (Unit::Bytes, 1024.0, "1 KiB"),
            (Unit::Bytes, 1_048_576.0, "1 MiB"),
            (Unit::Bytes, 1_048_000.0, "1023 KiB"),
            (Unit::Bytes, 5_400_000.0, "5.15 MiB"),
            (Unit::BytesPerSecond, 1536.0, "1.5 KiB/s"),
            (Unit::BitsPerSecond, 640.0, "640 b/s"),
            (Unit::BitsPerSecond, 18_240_000.0, "18.2 Mb/s"),
            (Unit::BitsPerSecond, 999_600_000.0, "1 Gb/s"),
            (Unit::Millis, 0.0, "0"),
            (Unit::Millis, 0.25, "250 µs"),
            (Unit::Millis, 250.0, "250 ms"),
            (Unit::Millis, 2500.0, "2.5 s"),
            (Unit::Millis, 60_000.0, "60 s"),
            (Unit::Millis, 900_000.0, "15 min"),
            (Unit::Number, 12.0, "12"),
            (Unit::Number, 0.333_33, "0.33"),
            (Unit::Number, 1_234_567.0, "1,234,567"),
            (Unit::Percent, 12.5, "12.5 %"),
        ] {
            assert_eq!(unit.show(value), shown);
        }
    }
}
