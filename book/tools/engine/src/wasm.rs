//! What the page's worker calls: bytes go in and come out through the module's memory.
#![allow(unsafe_code)] // Addresses in that memory are all that a page and a module can tell each other.
#![allow(unreachable_pub)] // The page reaches them by name.

/// Room for a request of so many bytes.
#[unsafe(no_mangle)]
pub extern "C" fn alloc(len: usize) -> *mut u8 {
    Box::into_raw(vec![0u8; len].into_boxed_slice()).cast()
}

/// Gives room back: what [`alloc`] gave, or the `4 + length` bytes that [`run`] gave.
///
/// # Safety
/// `ptr` and `len` are those of an allocation that was not given back yet.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn free(ptr: *mut u8, len: usize) {
    // SAFETY: the caller promises that it is one.
    drop(unsafe { Box::from_raw(std::ptr::slice_from_raw_parts_mut(ptr, len)) });
}

/// Plays the request at `ptr`. The answer's length stands in front of it, in four bytes, the lowest first.
///
/// # Safety
/// There are `len` readable bytes at `ptr`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn run(ptr: *const u8, len: usize) -> *mut u8 {
    // SAFETY: the caller promises that they are there.
    let request = unsafe { std::slice::from_raw_parts(ptr, len) };
    let answer = crate::run(&String::from_utf8_lossy(request));
    let mut bytes = Vec::with_capacity(4 + answer.len());
    bytes.extend_from_slice(&(answer.len() as u32).to_le_bytes());
    bytes.extend_from_slice(answer.as_bytes());
    Box::into_raw(bytes.into_boxed_slice()).cast()
}
