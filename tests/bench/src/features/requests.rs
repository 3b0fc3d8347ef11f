//! Turns a command of `cases.txt` into bytes. It is encoded once and then copied, and only the digits of its
//! numbers are written again, so that even an unoptimised build keeps up with the servers.

use std::collections::BTreeMap;

use anyhow::{Context, Result};

/// What `#`, `%` and `@` count from. It gives all numbers the same width, without leading zeros.
const FIRST: &str = "1000000";

/// What the words of a case may refer to.
pub(super) struct Variables {
    /// The case's size, `n`.
    pub(super) size: usize,
    /// The words that a name such as `$port` stands for.
    pub(super) named: BTreeMap<&'static str, Vec<Vec<u8>>>,
}

impl Variables {
    /// The value of `7`, `n`, `n/7` or `7n`.
    pub(super) fn number(&self, text: &str) -> Result<usize> {
        let number = match text.split_once('n') {
            None => text.parse(),
            Some(("", "")) => Ok(self.size),
            Some((factor, "")) => factor.parse().map(|factor: usize| factor * self.size),
            Some((_, rest)) => rest.trim_start_matches('/').parse().map(|divisor: usize| self.size / divisor),
        };
        number.with_context(|| format!("`{text}` is no number"))
    }

    /// The arguments that a word stands for.
    pub(super) fn expand(&self, word: &str) -> Result<Vec<Vec<u8>>> {
        Ok(match (self.named.get(word), word.split_at(1)) {
            (Some(words), _) => words.clone(),
            (_, ("$", number)) => vec![self.number(number)?.to_string().into()],
            (_, ("~", length)) => vec![letters(self.number(length)?)],
            _ => vec![word.replace("''", "").into()],
        })
    }

    /// Like `expand`, for the words of a command line.
    pub(super) fn texts(&self, words: &[&str]) -> Result<Vec<String>> {
        let words = words.iter().map(|word| self.expand(word)).collect::<Result<Vec<_>>>()?;
        words.into_iter().flatten().map(|word| Ok(String::from_utf8(word)?)).collect()
    }
}

/// Random letters, which repeat too seldom for a snapshot to compress them.
fn letters(length: usize) -> Vec<u8> {
    let states = std::iter::successors(Some(1_u32), |state| Some(state.wrapping_mul(69069).wrapping_add(1)));
    let block: Vec<u8> =
        states.take(length.min(10_000)).map(|state| b'a' + (state >> 24) as u8 % 26).collect();
    let mut letters = block.repeat(length.div_ceil(10_000));
    letters.truncate(length);
    letters
}

/// A number in a [`Template`].
#[derive(Clone, Copy)]
struct Field {
    /// The position of its first digit.
    offset: usize,
    /// `#`, `%` or `@`.
    sign: u8,
    /// Which repetition of a group it is in, and how many there are.
    index: usize,
    count: usize,
}

/// Encoded commands, or a part of one.
#[derive(Default)]
pub(super) struct Template {
    bytes: Vec<u8>,
    fields: Vec<Field>,
    arguments: usize,
}

impl Template {
    /// Encodes commands that are separated by `&`.
    pub(super) fn new(words: &[&str], variables: &Variables) -> Result<Template> {
        let mut all = Template::default();
        for words in words.split(|word| *word == "&").filter(|words| !words.is_empty()) {
            let command = Template::arguments(words, variables)?;
            all.bytes.extend_from_slice(format!("*{}\r\n", command.arguments).as_bytes());
            all.append(&command, None);
        }
        Ok(all)
    }

    fn arguments(words: &[&str], variables: &Variables) -> Result<Template> {
        let (mut template, mut words) = (Template::default(), words.iter().copied());
        while let Some(word) = words.next() {
            if let Some(count) = word.strip_prefix('<') {
                let group: Vec<&str> = words.by_ref().take_while(|word| *word != ">").collect();
                let (group, count) = (Template::arguments(&group, variables)?, variables.number(count)?);
                (0..count).for_each(|index| template.append(&group, Some((index, count))));
            } else if let Some(at) = word.find(['#', '%', '@']) {
                let after = &word[at + 1..];
                template.push(format!("{}{FIRST}{after}", &word[..at]).as_bytes());
                let offset = template.bytes.len() - "\r\n".len() - after.len() - FIRST.len();
                template.fields.push(Field { offset, sign: word.as_bytes()[at], index: 0, count: 1 });
            } else {
                variables.expand(word)?.iter().for_each(|argument| template.push(argument));
            }
        }
        Ok(template)
    }

    fn push(&mut self, argument: &[u8]) {
        for part in [format!("${}\r\n", argument.len()).as_bytes(), argument, b"\r\n"] {
            self.bytes.extend_from_slice(part);
        }
        self.arguments += 1;
    }

    fn append(&mut self, other: &Template, repetition: Option<(usize, usize)>) {
        for field in &other.fields {
            let (index, count) = repetition.unwrap_or((field.index, field.count));
            self.fields.push(Field { offset: self.bytes.len() + field.offset, index, count, ..*field });
        }
        self.bytes.extend_from_slice(&other.bytes);
        self.arguments += other.arguments;
    }

    /// The bytes of `count` requests, numbered from `first`. `%` stays below `size`.
    pub(super) fn render(&self, first: usize, count: usize, size: usize) -> Vec<u8> {
        let mut all = self.bytes.repeat(count);
        let bytes = all.as_mut_slice();
        for field in &self.fields {
            for request in 0..count {
                let serial = (first + request) * field.count + field.index;
                let mut number = match field.sign {
                    b'#' => serial,
                    // A prime factor visits every number once.
                    b'%' => serial * 7919 % size,
                    _ => field.index,
                };
                let mut at = request * self.bytes.len() + field.offset + FIRST.len();
                while number > 0 {
                    at -= 1;
                    bytes[at] += (number % 10) as u8;
                    number /= 10;
                }
            }
        }
        all
    }
}
