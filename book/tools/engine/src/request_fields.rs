//! Reads the fields of a request, with errors that a reader understands.

use serde_json::{Map, Value};

use crate::error::{Error, invalid};
use crate::hosts::Hosts;

/// Quotes text from the request, and truncates it to fit into an error message.
pub(crate) fn quoted(text: &str) -> String {
    let prefix: String = text.chars().take(40).collect();
    format!("\"{prefix}{}\"", if prefix.len() < text.len() { "…" } else { "" })
}

pub(crate) fn short(value: &Value) -> String {
    quoted(&value.to_string()).trim_matches('"').to_string()
}

pub(crate) struct Fields<'a>(pub(crate) &'a Map<String, Value>);

impl<'a> Fields<'a> {
    pub(crate) fn of(value: &'a Value, what: &str) -> Result<Fields<'a>, Error> {
        value
            .as_object()
            .map(Fields)
            .ok_or_else(|| invalid!("{what} must be a JSON object, not {}.", short(value)))
    }

    pub(crate) fn get(&self, name: &str) -> Result<&'a Value, Error> {
        self.0.get(name).ok_or_else(|| invalid!("\"{name}\" is missing."))
    }

    pub(crate) fn text(&self, name: &str) -> Result<&'a str, Error> {
        self.get(name)?.as_str().ok_or_else(|| invalid!("\"{name}\" must be a text."))
    }

    pub(crate) fn number(&self, name: &str) -> Result<u64, Error> {
        self.get(name)?.as_u64().ok_or_else(|| invalid!("\"{name}\" must be a whole number, zero or more."))
    }

    pub(crate) fn number_or(&self, name: &str, default: u64) -> Result<u64, Error> {
        if self.0.get(name).is_none_or(Value::is_null) { Ok(default) } else { self.number(name) }
    }

    /// A number of at most `max`, or zero if the field is absent.
    pub(crate) fn number_up_to(&self, name: &str, max: u64) -> Result<u64, Error> {
        let number = self.number_or(name, 0)?;
        if number > max { Err(invalid!("\"{name}\" can be {max} at most.")) } else { Ok(number) }
    }

    pub(crate) fn object(&self, name: &str) -> Result<Option<Fields<'a>>, Error> {
        let value = self.0.get(name).filter(|value| !value.is_null());
        value.map(|value| Fields::of(value, &quoted(name))).transpose()
    }

    pub(crate) fn texts(&self, name: &str, max: usize) -> Result<Vec<&'a str>, Error> {
        let list = self.get(name)?.as_array().filter(|list| list.len() <= max);
        let texts = list.and_then(|list| list.iter().map(Value::as_str).collect());
        texts.ok_or_else(|| invalid!("{} must be a list of at most {max} texts.", quoted(name)))
    }

    pub(crate) fn hosts(&self, hosts: &Hosts, name: &str) -> Result<Vec<String>, Error> {
        let list = self.get(name)?.as_array().filter(|list| !list.is_empty() && list.len() <= hosts.0.len());
        let list = list.ok_or_else(|| invalid!("\"{name}\" must be a list of hosts."))?;
        let host = |value: &Value| {
            let name = value.as_str().ok_or_else(|| invalid!("\"{name}\" must be a list of hosts."))?;
            hosts.find(name).map(str::to_string)
        };
        list.iter().map(host).collect()
    }
}
