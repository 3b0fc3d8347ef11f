//! The command line in the process list, which every user of the machine can read.
//!
//! Like Redis's `setproctitle.c`, this module overwrites the arguments in the process's own memory, from
//! which Linux and macOS read them. On other systems it does nothing.

use std::ffi::OsString;

/// Leaves only those arguments of `ha-server` that tell servers apart: the file, the port and `--sentinel`.
/// Any other option may hold a password.
pub(crate) fn set_for_server(args: &[String]) {
    let file = args.first().filter(|first| !first.starts_with('-'));
    let port =
        args.array_windows().rfind(|[option, value]| option == "--port" && value.parse::<u16>().is_ok());
    let mode = args.iter().find(|arg| *arg == "--sentinel");
    let kept = file.into_iter().chain(port.into_iter().flatten()).chain(mode);
    replace_arguments(&Vec::from_iter(kept.map(String::as_str)).join("\0"));
}

/// Removes the arguments of `ha-cli`, if one of them is an option that can hold a password.
pub(crate) fn set_for_client(args: &[OsString]) {
    const SECRET: [&str; 4] = ["-a", "-u", "--pass", "--cluster-from-pass"];
    if args.iter().any(|arg| SECRET.iter().any(|option| arg.to_string_lossy().starts_with(option))) {
        replace_arguments("");
    }
}

/// Replaces the arguments after the program's name by `text`, which must be shorter than they are, and zeros.
/// Call this once, while the process has a single thread. Afterwards, [`std::env::args`] is right only about
/// the program's name.
#[cfg(any(target_os = "linux", target_os = "macos"))]
#[expect(unsafe_code, reason = "the standard library gives only copies of the arguments")]
fn replace_arguments(text: &str) {
    use std::ffi::{CStr, c_char};
    use std::os::unix::ffi::OsStrExt;

    #[cfg(target_os = "linux")]
    unsafe extern "C" {
        /// `argv[0]`, in glibc and musl.
        static program_invocation_name: *mut c_char;
    }
    // SAFETY: the C runtime has set this pointer before `main`.
    #[cfg(target_os = "linux")]
    let mut next: *mut c_char = unsafe { program_invocation_name };
    // SAFETY: the C runtime has set these pointers before `main`.
    #[cfg(target_os = "macos")]
    let mut next: *mut c_char = unsafe { **libc::_NSGetArgv() };

    let (args, mut new) = (Vec::from_iter(std::env::args_os()), text.bytes());
    for (index, old) in args.iter().enumerate() {
        // SAFETY: the kernel stores the arguments one after another, each with a final zero, and `next` has
        // passed only those before `old`.
        if unsafe { CStr::from_ptr(next) }.to_bytes() != old.as_bytes() {
            return;
        }
        let length = old.len() + 1;
        if index > 0 {
            // SAFETY: these bytes are the argument, which is writable, and which no other thread reads.
            let bytes = unsafe { std::slice::from_raw_parts_mut(next.cast::<u8>(), length) };
            bytes.fill_with(|| new.next().unwrap_or(0));
        }
        next = next.wrapping_add(length);
    }
}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
fn replace_arguments(_text: &str) {}
