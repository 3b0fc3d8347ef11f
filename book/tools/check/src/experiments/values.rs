//! Puts the values of a run into sentences, and compares them in conditions.

use std::cmp::Ordering;

use anyhow::{Context, Result, anyhow};
use serde_json::Value;

use crate::experiments::pattern::{self, Piece};

/// A source of named values.
pub trait Values {
    /// The value of this name, if it has one.
    fn value(&self, name: &str) -> Option<String>;

    /// Whether the step with this ID has happened.
    fn happened(&self, id: &str) -> Result<bool> {
        Err(anyhow!("no step has the id `{id}`"))
    }

    /// Computes `a`, `'text'` or `a - b`, from left to right.
    fn compute(&self, expression: &str) -> Result<String> {
        if let Some(text) = expression.strip_circumfix('\'', '\'') {
            return Ok(text.into());
        }
        let [right, operator, left] = expression.rsplitn(3, ' ').collect::<Vec<_>>()[..] else {
            let literal = expression.parse::<i64>().ok().map(|number| number.to_string());
            return literal
                .or_else(|| self.value(expression))
                .with_context(|| format!("`{expression}` has no value"));
        };
        let (left, right) = (self.number(left)?, self.number(right)?);
        let result = match operator {
            "+" => left.checked_add(right),
            "-" => left.checked_sub(right),
            "*" => left.checked_mul(right),
            "/" => left.checked_div(right),
            "%" => left.checked_rem(right),
            _ => None,
        };
        result.map(|number| number.to_string()).with_context(|| format!("cannot compute `{expression}`"))
    }

    /// Computes an expression whose value must be an integer.
    fn number(&self, expression: &str) -> Result<i64> {
        let value = self.compute(expression)?;
        value
            .parse()
            .ok()
            .with_context(|| format!("`{expression}` is `{value}`, which is not a whole number"))
    }

    /// Replaces each `{expression}` in a text.
    fn fill(&self, text: &str) -> Result<String> {
        let filled = pattern::parse(text)?.into_iter().map(|piece| match piece {
            Piece::Text(text) => Ok(text.into()),
            Piece::Star => Ok("*".into()),
            Piece::Value(expression) => match expression.rsplit_once(':') {
                Some((size, "bytes")) => self.number(size).map(bytes),
                Some((time, "seconds")) => self.number(time).map(|ms| format!("{:.1}", ms as f64 / 1000.0)),
                _ => self.compute(expression),
            },
        });
        filled.collect()
    }

    /// Replaces each `{expression}` in a field of an act.
    fn fill_field(&self, field: &Value) -> Result<Value> {
        match field {
            Value::String(text) => self.fill(text).map(Value::String),
            Value::Array(list) => list.iter().map(|item| self.fill_field(item)).collect(),
            other => Ok(other.clone()),
        }
    }

    /// Describes the first condition that does not hold. A comparison with a missing value does not hold.
    fn unmet(&self, conditions: &[String]) -> Result<Option<String>> {
        for condition in conditions {
            let comparison =
                COMPARISONS.iter().find_map(|(sign, test)| Some((condition.split_once(sign)?, test)));
            let Some(((left, right), test)) = comparison else {
                let (id, wanted) =
                    condition.strip_prefix("not ").map_or((&**condition, true), |id| (id, false));
                if self.happened(id)? == wanted {
                    continue;
                }
                return Ok(Some(format!("`{condition}` does not hold")));
            };
            let why = match (self.compute(left), self.compute(right)) {
                (Ok(left), Ok(right)) if test(compare(&left, &right)) => continue,
                (Ok(left), Ok(right)) => format!("the values are {left} and {right}"),
                (Err(why), _) | (_, Err(why)) => why.to_string(),
            };
            return Ok(Some(format!("`{condition}` does not hold: {why}")));
        }
        Ok(None)
    }
}

type Comparison = (&'static str, fn(Ordering) -> bool);

const COMPARISONS: [Comparison; 6] = [
    (" == ", Ordering::is_eq),
    (" != ", Ordering::is_ne),
    (" <= ", Ordering::is_le),
    (" >= ", Ordering::is_ge),
    (" < ", Ordering::is_lt),
    (" > ", Ordering::is_gt),
];

fn compare(left: &str, right: &str) -> Ordering {
    match (left.parse::<i64>(), right.parse::<i64>()) {
        (Ok(left), Ok(right)) => left.cmp(&right),
        _ => left.cmp(right),
    }
}

fn bytes(size: i64) -> String {
    let units = [(1 << 30, "GB"), (1 << 20, "MB"), (1 << 10, "KB")];
    let (unit, name) = units.into_iter().find(|(unit, _)| size >= *unit).unwrap_or((1, "bytes"));
    let amount = size as f64 / unit as f64;
    let rounded = if amount < 10.0 { (amount * 10.0).round() / 10.0 } else { amount.round() };
    format!("{rounded} {name}")
}

#[cfg(test)]
mod tests {
    use super::*;

    struct NineLost;

    impl Values for NineLost {
        fn value(&self, name: &str) -> Option<String> {
            (name == "lost").then(|| "9".into())
        }

        fn happened(&self, id: &str) -> Result<bool> {
            Ok(id == "led")
        }
    }

    #[test]
    fn fill_replaces_expressions_by_their_values() {
        let text = NineLost.fill("{lost - 6 * 512:bytes} in {lost * 100:seconds} s, {{a}}*");
        assert_eq!(text.unwrap(), "1.5 KB in 0.9 s, {a}*");
        assert!(NineLost.fill("{lots}").unwrap_err().to_string().contains("`lots` has no value"));
        assert_eq!(NineLost.fill("{lost % 4}").unwrap(), "1");
        assert!(NineLost.fill("{lost / 0}").is_err());
    }

    #[test]
    fn conditions_compare_numbers_numerically() {
        let holds = |condition: &str| NineLost.unmet(&[condition.into()]).unwrap().is_none();
        assert!(["lost < 10", "lost + 1 >= 10", "lost != 'a b c'", "led", "not won"].into_iter().all(holds));
        assert!(!["lost > 9", "lots != 0", "not led", "won"].into_iter().any(holds));
    }
}
