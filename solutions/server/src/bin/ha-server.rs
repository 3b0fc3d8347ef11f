//! A Redis node, built by hand: `ha-server [file.conf] [--directive value …]`.

use std::ffi::OsString;
use std::process::ExitCode;

/// Like Redis, release builds do not use the system's allocator for keys and small values.
#[cfg(all(feature = "mimalloc", not(debug_assertions)))]
#[global_allocator]
static ALLOCATOR: server::Counting<server::BySize> = server::Counting(server::BySize);

#[cfg(any(not(feature = "mimalloc"), debug_assertions))]
#[global_allocator]
static ALLOCATOR: server::Counting<std::alloc::System> = server::Counting(std::alloc::System);

fn main() -> ExitCode {
    // The panic of `std::env::args` would print the argument, which may be a password.
    let Ok(args) = std::env::args_os().skip(1).map(OsString::into_string).collect::<Result<Vec<_>, _>>()
    else {
        eprintln!("The arguments must be UTF-8 text.");
        return ExitCode::FAILURE;
    };
    server::main(&args)
}
