//! These tests compare whole texts, because files store them.
#![allow(dead_code, reason = "only the types matter")]

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::time::Duration;

use core_types::Millis;
use serde::Deserialize;

use super::of;

#[derive(Deserialize)]
enum Role {
    Follower,
    Candidate(u8),
    Owner { since: u16 },
    Retired(bool, char),
}

const ROLE: &str = "Role(::Follower, ::Candidate(u8), ::Owner(since: u16), ::Retired(bool, char))";

#[test]
fn standard_types_show_their_contents() {
    assert_eq!(of::<()>(), "()");
    assert_eq!(of::<(Millis, [i32; 2], String)>(), "(Millis(u64), (i32, i32), String)");
    assert_eq!(of::<BTreeMap<u8, BTreeSet<u128>>>(), "Map(u8, Sequence(u128))");
    assert_eq!(of::<(NonZero<u32>, Duration)>(), "(u32, Duration(secs: u64, nanos: u32))");
}

#[test]
fn all_variants_are_found_wherever_the_enum_is() {
    assert_eq!(of::<Role>(), ROLE);
    assert_eq!(of::<Option<Vec<Role>>>(), format!("Option(Sequence({ROLE}))"));
    assert_eq!(of::<BTreeMap<u8, (Role, Role)>>(), format!("Map(u8, ({ROLE}, {ROLE}))"));
    assert_eq!(of::<Result<u8, Option<Role>>>(), format!("Result(::Ok(u8), ::Err(Option({ROLE})))"));
}

#[test]
fn each_instance_of_a_generic_type_has_its_own_shape() {
    #[derive(Deserialize)]
    struct Versioned<T> {
        value: T,
    }
    assert_eq!(
        of::<(Versioned<u8>, Versioned<Versioned<bool>>)>(),
        "(Versioned(value: u8), Versioned(value: Versioned(value: bool)))"
    );
}

#[test]
fn the_order_of_fields_counts_but_their_module_does_not() {
    macro_rules! module {
        ($name:ident: $first:ident, $second:ident) => {
            mod $name {
                #[derive(serde::Deserialize)]
                pub(super) struct Ballot {
                    $first: u64,
                    $second: u64,
                }
            }
        };
    }
    module!(original: round, node);
    module!(moved: round, node);
    module!(swapped: node, round);

    assert_eq!(of::<original::Ballot>(), of::<moved::Ballot>());
    assert_eq!(
        of::<(original::Ballot, swapped::Ballot)>(),
        "(Ballot(round: u64, node: u64), Ballot(node: u64, round: u64))"
    );
}

#[test]
fn recursive_types_end_and_so_do_the_fields_after_them() {
    #[derive(Deserialize)]
    enum List {
        Cons(Box<List>, u64),
        Nil,
    }
    assert_eq!(of::<(List, u8)>(), "(List(::Cons(List^1, u64), ::Nil), u8)");

    #[derive(Deserialize)]
    struct Tree {
        children: Vec<Tree>,
        next: Option<Box<Tree>>,
        role: Role,
    }
    assert_eq!(of::<Tree>(), format!("Tree(children: Sequence(Tree^2), next: Option(Tree^2), role: {ROLE})"));

    #[derive(Deserialize)]
    enum Even {
        Pair(Box<Odd>, Box<Odd>),
    }
    #[derive(Deserialize)]
    enum Odd {
        Next(Even, i8),
        One,
    }
    let odd = "Odd(::Next(Even^2, i8), ::One)";
    assert_eq!(of::<Even>(), format!("Even(::Pair({odd}, {odd}))"));
}

#[test]
fn a_type_without_a_value_ends_too() {
    #[derive(Deserialize)]
    enum Never {}
    assert_eq!(of::<Result<Never, u8>>(), "Result(::Ok(Never), ::Err(u8))");

    #[derive(Deserialize)]
    struct Loop(Box<Loop>);
    assert_eq!(of::<(Option<Loop>, u8)>(), "(Option(Loop(Loop^1)), u8)");
}

#[test]
fn a_rejected_sample_hides_only_the_fields_after_it() {
    // An address is parsed from text, and our sample is no address.
    #[derive(Deserialize)]
    #[serde(try_from = "String")]
    struct Address(std::net::Ipv4Addr);

    impl TryFrom<String> for Address {
        type Error = std::net::AddrParseError;

        fn try_from(text: String) -> Result<Address, Self::Error> {
            text.parse().map(Address)
        }
    }
    assert_eq!(of::<Result<(u8, Address, u8), u16>>(), "Result(::Ok((u8, String, ?)), ::Err(u16))");
}
