//! The shapes that many replies have, built from the single values of [`Reply`].

use core_types::Reply;

pub(crate) trait ReplyExt: Reply {
    /// `+OK`, or the error.
    fn done(&mut self, outcome: Result<(), impl AsRef<str>>) {
        match outcome {
            Ok(()) => self.simple("OK"),
            Err(text) => self.error(text.as_ref()),
        }
    }

    /// A list of strings.
    fn list(&mut self, items: &[impl AsRef<[u8]>]) {
        self.array(items.len());
        items.iter().for_each(|item| self.bulk(item.as_ref()));
    }

    /// A set of flags, each as a status.
    fn flags(&mut self, flags: &[&str]) {
        self.set(flags.len());
        flags.iter().for_each(|flag| self.simple(flag));
    }

    /// A map of strings.
    fn fields(&mut self, fields: &[(impl AsRef<str>, impl AsRef<[u8]>)]) {
        self.map(fields.len());
        fields.iter().for_each(|(name, value)| self.field(name.as_ref(), value));
    }

    /// One pair of a map, with a string as its value.
    fn field(&mut self, name: &str, value: impl AsRef<[u8]>) {
        self.bulk(name.as_bytes());
        self.bulk(value.as_ref());
    }

    /// One pair of a map, with a number as its value.
    fn number_field(&mut self, name: &str, value: i64) {
        self.bulk(name.as_bytes());
        self.integer(value);
    }
}

impl<R: Reply + ?Sized> ReplyExt for R {}
