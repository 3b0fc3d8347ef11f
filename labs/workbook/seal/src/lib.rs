//! `seal::open!("…")`: the macro that replaces the reference answers in a handout.
//!
//! A handout is a copy of the workbook for a class (`cargo workbook author handout`). It needs the reference
//! answers, because scores compare the learner's code with them, and the nodes run them. But nobody should
//! read them by accident. So each body between `// <exercise N.M>` and `// </exercise>` is a seal, and this
//! macro opens it while the crate is compiled. That is a curtain, not a lock: anyone who wants to look behind
//! it can.

mod code;

use proc_macro::{Delimiter, Group, TokenStream, TokenTree};

/// Expands to the sealed body, as a block.
#[proc_macro]
pub fn open(input: TokenStream) -> TokenStream {
    match opened(input) {
        Ok(body) => TokenTree::Group(Group::new(Delimiter::Brace, body)).into(),
        Err(complaint) => refused(&complaint, ""),
    }
}

/// Expands to the sealed types and functions.
#[proc_macro]
pub fn items(input: TokenStream) -> TokenStream {
    opened(input).unwrap_or_else(|complaint| refused(&complaint, ";"))
}

fn refused(complaint: &str, end: &str) -> TokenStream {
    format!("::core::compile_error!(\"{}\"){end}", complaint.escape_debug()).parse().unwrap_or_default()
}

fn opened(input: TokenStream) -> Result<TokenStream, String> {
    let text = input.to_string();
    let digits = text.trim().strip_prefix('"').and_then(|text| text.strip_suffix('"'));
    let body = code::open(digits.ok_or("seal::open! takes one string")?)?;
    body.parse().map_err(|error| format!("the body in the seal is no Rust: {error}"))
}
