//! Reads the fields of a request, with errors that a reader understands.

use serde_json::{Map, Value};

use crate::hosts::Hosts;

/// One sentence that says what is wrong.
pub(crate) type Invalid = String;

/// A text from the request in quotes, cut so that it fits into a sentence.
pub(crate) fn quoted(text: &str) -> String {
    let begin: String = text.chars().take(40).collect();
    format!("\"{begin}{}\"", if begin.len() < text.len() { "…" } else { "" })
}

pub(crate) fn short(value: &Value) -> String {
    quoted(&value.to_string()).trim_matches('"').to_string()
}

/// An object's fields.
pub(crate) struct Fields<'a>(pub(crate) &'a Map<String, Value>);

impl<'a> Fields<'a> {
    pub(crate) fn of(value: &'a Value, what: &str) -> Result<Fields<'a>, Invalid> {
        value
            .as_object()
            .map(Fields)
            .ok_or_else(|| format!("{what} must be a JSON object, not {}.", short(value)))
    }

    pub(crate) fn get(&self, name: &str) -> Result<&'a Value, Invalid> {
        self.0.get(name).ok_or_else(|| format!("\"{name}\" is missing."))
    }

    pub(crate) fn text(&self, name: &str) -> Result<&'a str, Invalid> {
        self.get(name)?.as_str().ok_or_else(|| format!("\"{name}\" must be a text."))
    }

    pub(crate) fn number(&self, name: &str) -> Result<u64, Invalid> {
        self.get(name)?.as_u64().ok_or_else(|| format!("\"{name}\" must be a whole number, zero or more."))
    }

    pub(crate) fn number_or(&self, name: &str, otherwise: u64) -> Result<u64, Invalid> {
        if self.0.get(name).is_none_or(Value::is_null) { Ok(otherwise) } else { self.number(name) }
    }

    /// A number that is zero if it is absent.
    pub(crate) fn number_up_to(&self, name: &str, most: u64) -> Result<u64, Invalid> {
        let number = self.number_or(name, 0)?;
        if number > most { Err(format!("\"{name}\" can be {most} at most.")) } else { Ok(number) }
    }

    /// An object that may be absent.
    pub(crate) fn object(&self, name: &str) -> Result<Option<Fields<'a>>, Invalid> {
        let value = self.0.get(name).filter(|value| !value.is_null());
        value.map(|value| Fields::of(value, &quoted(name))).transpose()
    }

    pub(crate) fn texts(&self, name: &str, most: usize) -> Result<Vec<&'a str>, Invalid> {
        let list = self.get(name)?.as_array().filter(|list| list.len() <= most);
        let texts = list.and_then(|list| list.iter().map(Value::as_str).collect());
        texts.ok_or_else(|| format!("{} must be a list of at most {most} texts.", quoted(name)))
    }

    pub(crate) fn hosts(&self, hosts: &Hosts, name: &str) -> Result<Vec<String>, Invalid> {
        let list = self.get(name)?.as_array().filter(|list| !list.is_empty() && list.len() <= hosts.0.len());
        let list = list.ok_or_else(|| format!("\"{name}\" must be a list of hosts."))?;
        let host = |value: &Value| {
            let name = value.as_str().ok_or_else(|| format!("\"{name}\" must be a list of hosts."))?;
            hosts.find(name).map(str::to_string)
        };
        list.iter().map(host).collect()
    }
}
