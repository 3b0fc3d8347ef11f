//! What happens to keys, in Redis's words: for clients that subscribe to it, and for those that watch a key.

use std::fmt;

/// Classes of events, each with its letter in `notify-keyspace-events`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Classes(u16);

macro_rules! classes {
    ($($(#[$doc:meta])* $name:ident = $bit:literal $letter:literal;)*) => {
        impl Classes {
            $($(#[$doc])* pub const $name: Classes = Classes(1 << $bit);)*
            /// Classes and their letters, in the order in which `CONFIG GET` shows them.
            const LETTERS: &[(Classes, char)] = &[$((Classes::$name, $letter)),*];
        }
    };
}

classes! {
    /// What no type has to itself: `DEL`, `EXPIRE`, `RENAME`.
    GENERIC = 0 'g';
    /// Strings.
    STRING = 1 '$';
    /// Lists.
    LIST = 2 'l';
    /// Sets.
    SET = 3 's';
    /// Hashes.
    HASH = 4 'h';
    /// Sorted sets.
    ZSET = 5 'z';
    /// A key's time was up.
    EXPIRED = 6 'x';
    /// A key had to go since memory was short.
    EVICTED = 7 'e';
    /// Streams. Nothing here makes such an event.
    STREAM = 8 't';
    /// Modules. Nothing here makes such an event.
    MODULE = 9 'd';
    /// A key has come into being.
    NEW = 10 'n';
    /// Not events: they are published on `__keyspace@<db>__:<key>`.
    KEYSPACE = 11 'K';
    /// Not events: they are published on `__keyevent@<db>__:<event>`.
    KEYEVENT = 12 'E';
    /// A command has asked for a key that is not there.
    KEY_MISS = 13 'm';
}

impl Classes {
    /// No class.
    pub const NONE: Classes = Classes(0);

    /// Every class whose event says that a key has changed. The letter `A` stands for them.
    pub const CHANGES: Classes = Classes(0x3ff);

    /// Reads the value of `notify-keyspace-events`.
    ///
    /// ```
    /// # use keyspace::Classes;
    /// let classes = Classes::parse("Elg").unwrap();
    /// assert!(classes.meets(Classes::LIST) && !classes.meets(Classes::HASH));
    /// assert_eq!(classes.to_string(), "glE");
    /// assert_eq!(Classes::parse("KA$m").unwrap().to_string(), "AKm");
    /// assert_eq!(Classes::parse("Ky"), None);
    /// ```
    pub fn parse(letters: &str) -> Option<Classes> {
        letters.chars().try_fold(Classes::NONE, |classes, letter| {
            let class = match letter {
                'A' => Classes::CHANGES,
                _ => Classes::LETTERS.iter().find(|(_, known)| *known == letter)?.0,
            };
            Some(classes.with(class))
        })
    }

    /// These classes and those of `other`.
    pub const fn with(self, other: Classes) -> Classes {
        Classes(self.0 | other.0)
    }

    /// True if any of `other` is among these.
    #[inline]
    pub const fn meets(self, other: Classes) -> bool {
        self.0 & other.0 != 0
    }
}

impl fmt::Display for Classes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = self.0 & Classes::CHANGES.0 == Classes::CHANGES.0;
        if all {
            f.write_str("A")?;
        }
        Classes::LETTERS
            .iter()
            .filter(|(class, _)| self.meets(*class) && !(all && Classes::CHANGES.meets(*class)))
            .try_for_each(|(_, letter)| write!(f, "{letter}"))
    }
}

/// Something that has happened to a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Its class: just one.
    pub class: Classes,
    /// Its name: that of the command, mostly.
    pub name: &'static str,
    /// The database of the key.
    pub db: usize,
    /// The key.
    pub key: Box<[u8]>,
}
