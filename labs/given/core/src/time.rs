use std::fmt;
use std::ops::{Add, AddAssign, Div, DivAssign, Mul, MulAssign, Sub, SubAssign};

use serde::{Deserialize, Serialize};

/// A moment or a duration, in whole milliseconds.
///
/// A running node counts from the Unix epoch, as Redis does, because expiry times are wall-clock times and
/// are sent to replicas. The simulator counts from the start of the run. For decisions this makes no
/// difference: they only compare and add times.
///
/// You can add and subtract times, and multiply or divide a time by a `u64`: `now + 2 * timeout`,
/// `period / 2`. Division rounds down and, as with integers, panics if the divisor is zero.
///
/// A wall clock can be set back, so a recorded time may be later than `now`. Results saturate instead of
/// overflowing, so `now - recorded` is then zero. The raw numbers (`now.0 - recorded.0`) would panic.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Millis(pub u64);

impl Millis {
    /// The start of time: the Unix epoch, or the start of a simulation.
    pub const ZERO: Millis = Millis(0);

    /// `seconds` as milliseconds.
    pub const fn from_secs(seconds: u64) -> Millis {
        Millis(seconds.saturating_mul(1000))
    }

    /// Whole seconds, rounded down.
    pub const fn as_secs(self) -> u64 {
        self.0 / 1000
    }

    /// How long ago `earlier` was. Zero if it lies in the future, because a wall clock can jump backwards.
    pub const fn since(self, earlier: Millis) -> Millis {
        Millis(self.0.saturating_sub(earlier.0))
    }
}

impl Add for Millis {
    type Output = Millis;
    fn add(self, other: Millis) -> Millis {
        Millis(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Millis {
    fn add_assign(&mut self, other: Millis) {
        *self = *self + other;
    }
}

impl Sub for Millis {
    type Output = Millis;
    fn sub(self, other: Millis) -> Millis {
        self.since(other)
    }
}

impl SubAssign for Millis {
    fn sub_assign(&mut self, other: Millis) {
        *self = *self - other;
    }
}

impl Mul<u64> for Millis {
    type Output = Millis;
    fn mul(self, factor: u64) -> Millis {
        Millis(self.0.saturating_mul(factor))
    }
}

impl Mul<Millis> for u64 {
    type Output = Millis;
    fn mul(self, time: Millis) -> Millis {
        time * self
    }
}

impl MulAssign<u64> for Millis {
    fn mul_assign(&mut self, factor: u64) {
        *self = *self * factor;
    }
}

impl Div<u64> for Millis {
    type Output = Millis;
    #[track_caller]
    fn div(self, divisor: u64) -> Millis {
        Millis(self.0 / divisor)
    }
}

impl DivAssign<u64> for Millis {
    #[track_caller]
    fn div_assign(&mut self, divisor: u64) {
        *self = *self / divisor;
    }
}

impl fmt::Display for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}ms", self.0))
    }
}

impl fmt::Debug for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_multiplied_and_divided_by_a_number() {
        let mut time = Millis(7);
        assert_eq!([time * 3, 3 * time, time / 2], [Millis(21), Millis(21), Millis(3)]);
        assert_eq!((2 * time).0, 14);
        time *= 3;
        time /= 2;
        time -= Millis(4);
        assert_eq!(time, Millis(6));
    }

    #[test]
    fn arithmetic_saturates() {
        let max = Millis(u64::MAX);
        assert_eq!([max + Millis(1), max * 2, 2 * max], [max; 3]);
        assert_eq!(Millis(1) - Millis(2), Millis::ZERO);
    }
}
