//! `seal::open!("…")`: the macro that replaces the reference answers in a handout.
//!
//! A handout is a copy of the workbook for a class (`cargo workbook author handout`). It needs the reference
//! answers, because the score compares the learner's code with them, and the nodes run them. But nobody
//! should read them by accident. So the body of each marked region is encoded, and this macro decodes it at
//! compile time. This is obfuscation, not encryption: anyone who wants to can decode it.

#[expect(unreachable_pub, reason = "`regions` shares this file, and exports its error")]
mod encoding;

use std::error::Error;

use proc_macro::{Delimiter, Group, TokenStream, TokenTree};

/// Expands to the sealed body, as a block.
#[proc_macro]
pub fn open(input: TokenStream) -> TokenStream {
    match decoded(input) {
        Ok(body) => TokenTree::Group(Group::new(Delimiter::Brace, body)).into(),
        Err(error) => compile_error(&error.to_string(), ""),
    }
}

/// Expands to the sealed types and functions.
#[proc_macro]
pub fn items(input: TokenStream) -> TokenStream {
    decoded(input).unwrap_or_else(|error| compile_error(&error.to_string(), ";"))
}

fn compile_error(error: &str, end: &str) -> TokenStream {
    format!("::core::compile_error!(\"{}\"){end}", error.escape_debug()).parse().unwrap_or_default()
}

fn decoded(input: TokenStream) -> Result<TokenStream, Box<dyn Error>> {
    let text = input.to_string();
    let digits = text.trim().strip_circumfix('"', '"');
    let body = encoding::decode(digits.ok_or("seal::open! takes one string")?)?;
    body.parse().map_err(|error| format!("the sealed body is not valid Rust: {error}").into())
}
