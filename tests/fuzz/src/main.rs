//! Runs the target named by `FUZZ_TARGET`: under the fuzzer if built by `cargo fuzz`, otherwise on the given
//! files.

#![cfg_attr(fuzzing, no_main)]

use std::sync::LazyLock;

use fuzz::TARGETS;

static CHECK: LazyLock<fn(&[u8])> = LazyLock::new(|| {
    let wanted = std::env::var("FUZZ_TARGET").unwrap_or_default();
    let Some((_, check)) = TARGETS.into_iter().find(|(name, _)| *name == wanted) else {
        fail(&format!("Set FUZZ_TARGET to one of these: {}.", TARGETS.map(|(name, _)| name).join(", ")));
    };
    check
});

#[cfg(fuzzing)]
libfuzzer_sys::fuzz_target!(|data: &[u8]| CHECK(data));

/// Panics at the first file that violates a property.
#[cfg(not(fuzzing))]
fn main() {
    if std::env::args().len() < 2 {
        fail("Name the files to look at.");
    }
    for file in std::env::args().skip(1) {
        CHECK(&std::fs::read(&file).unwrap_or_else(|why| fail(&format!("{file}: {why}"))));
        println!("{file}: ok");
    }
}

fn fail(message: &str) -> ! {
    eprintln!("{message}");
    std::process::exit(1)
}
