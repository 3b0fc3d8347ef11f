//! The functions that the page's worker calls. Requests and answers pass through the module's memory.
#![allow(unsafe_code)] // JavaScript and WebAssembly can exchange only addresses in that memory.
#![allow(unreachable_pub)] // The page calls these functions by name.

/// Allocates `len` bytes for a request.
#[unsafe(no_mangle)]
pub extern "C" fn alloc(len: usize) -> *mut u8 {
    Box::into_raw(vec![0u8; len].into_boxed_slice()).cast()
}

/// Frees a buffer from [`alloc`], or the `4 + length` bytes that [`run`] returned.
///
/// # Safety
/// `ptr` and `len` must describe such a buffer, which is not freed yet.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn free(ptr: *mut u8, len: usize) {
    // SAFETY: the caller guarantees that this is a live allocation of `len` bytes.
    drop(unsafe { Box::from_raw(std::ptr::slice_from_raw_parts_mut(ptr, len)) });
}

/// Plays the request at `ptr`. Returns the answer, preceded by its length as a little-endian `u32`.
///
/// # Safety
/// There are `len` readable bytes at `ptr`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn run(ptr: *const u8, len: usize) -> *mut u8 {
    // SAFETY: the caller guarantees that `len` bytes are readable.
    let request = unsafe { std::slice::from_raw_parts(ptr, len) };
    let answer = crate::run(&String::from_utf8_lossy(request));
    let mut bytes = Vec::with_capacity(4 + answer.len());
    bytes.extend_from_slice(&(answer.len() as u32).to_le_bytes());
    bytes.extend_from_slice(answer.as_bytes());
    Box::into_raw(bytes.into_boxed_slice()).cast()
}
