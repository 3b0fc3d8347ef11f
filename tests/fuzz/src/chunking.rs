use core_types::Rng;

/// Inputs up to this length are also tried byte by byte.
const SHORT: usize = 2048;

/// Splits bytes into chunks. The splits are derived from the bytes, so that findings are reproducible.
#[derive(Debug)]
pub struct Chunking<'a> {
    rest: &'a [u8],
    /// The random source and the longest chunk. `None` yields a single chunk.
    cuts: Option<(Rng, u64)>,
}

impl Chunking<'_> {
    /// Splits other bytes in the same way.
    pub fn of<'b>(&self, data: &'b [u8]) -> Chunking<'b> {
        Chunking { rest: data, cuts: self.cuts.clone() }
    }
}

impl<'a> Iterator for Chunking<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        if self.rest.is_empty() {
            return None;
        }
        let length = match &mut self.cuts {
            None => self.rest.len(),
            Some((rng, longest)) => (rng.between(1, *longest) as usize).min(self.rest.len()),
        };
        let (piece, rest) = self.rest.split_at(length);
        self.rest = rest;
        Some(piece)
    }
}

/// Calls `read` with the data in one chunk, in small and large random chunks, and byte by byte if it is
/// short. Returns the result for one chunk.
///
/// # Panics
/// If the results differ.
pub fn in_all_chunkings<R: PartialEq + std::fmt::Debug>(
    data: &[u8],
    mut read: impl FnMut(Chunking<'_>) -> R,
) -> R {
    let at_once = read(Chunking { rest: data, cuts: None });
    let mut rng =
        Rng::new(data.iter().fold(7, |sum, byte| (sum ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3)));
    let larger = (data.len() as u64 / 4).max(2);
    let longest = [(data.len() <= SHORT).then_some(1), Some(9), Some(larger)];
    for longest in longest.into_iter().flatten() {
        let in_pieces = read(Chunking { rest: data, cuts: Some((rng.fork(), longest)) });
        assert_eq!(in_pieces, at_once, "at once (right), and in pieces of up to {longest} bytes (left)");
    }
    at_once
}
