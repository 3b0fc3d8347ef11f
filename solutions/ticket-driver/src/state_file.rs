//! The file `tickets-N.dat`, which holds a member's last save and the shape of its type.

use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use serde::de::DeserializeOwned;

use crate::envelope::{self, Header};
use crate::{durable_rename, shape, warn};

/// The header of a file whose payload is the type's shape, followed by the state. In a file with any other
/// header, the payload is only the state.
const HAS_SHAPE: Header = *b"tickets2";

/// Deleting only this file is no way out, because the member would forget what it has acknowledged.
const ADVICE: &str = "\
The file is unchanged. To keep its tickets, run the member with the type that saved it.
To start again from the first ticket, stop all three members, and run them in an empty folder.";

pub(crate) struct StateFile {
    pub(crate) path: PathBuf,
    /// The shape of the design's type `Disk`.
    shape: String,
    /// Whether these bytes are exactly one value of that type.
    decodes: fn(&[u8]) -> bool,
    fsync: bool,
}

impl StateFile {
    pub(crate) fn new<Disk: DeserializeOwned>(path: PathBuf, fsync: bool) -> StateFile {
        let decodes = |bytes: &[u8]| postcard::from_bytes_exact::<Disk>(bytes).is_ok();
        StateFile { path, shape: shape::of::<Disk>(), decodes, fsync }
    }

    /// Replaces the file, so that a crash at any moment leaves either the old contents or the new ones.
    /// This blocks the thread, which is acceptable here because the design must wait for it in any case.
    pub(crate) fn save(&self, state: &[u8]) -> Result<()> {
        let payload = postcard::to_vec(&(&self.shape, state))?;
        let temporary_path = self.path.with_extension("tmp");
        let mut temporary = File::create(&temporary_path)?;
        temporary.write_all(&envelope::pack(HAS_SHAPE, &payload))?;

        // Sync before the rename, or a power failure could leave the new name on an empty file.
        if self.fsync {
            temporary.sync_all()?;
        }
        drop(temporary);

        durable_rename::rename(&temporary_path, &self.path)?;
        if self.fsync {
            durable_rename::sync_folder_of(&self.path)?;
        }
        Ok(())
    }

    /// Reads the last save. A file that we cannot use is an error, because a member that started empty
    /// could sell a ticket again.
    pub(crate) fn load(&self) -> Result<Option<Vec<u8>>> {
        let bytes = match fs::read(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            result => result?,
        };
        let (header, payload) = envelope::unpack(&bytes).context("it is truncated or corrupt")?;
        let (saved_shape, state) = if header == HAS_SHAPE {
            let (shape, state): (&str, &[u8]) = postcard::from_bytes_exact(payload)?;
            (Some(shape), state)
        } else {
            (None, payload)
        };

        // The state has no field names or types, so another type could decode it as wrong values.
        let shape = &self.shape;
        if let Some(saved_shape) = saved_shape {
            ensure!(
                saved_shape == shape,
                "the type `Disk` has changed since the last save.\n  saved: {saved_shape}\n  \
                 now:   {shape}\n{ADVICE}"
            );
        }
        ensure!((self.decodes)(state), "it does not decode as the type `Disk`, which is {shape}.\n{ADVICE}");

        if saved_shape.is_none() {
            let path = self.path.display();
            warn(&format!("{path} is from a release that did not record its type. It is read as {shape}"));
        }
        Ok(Some(state.to_vec()))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use design::Member;

    use super::*;

    #[test]
    fn the_files_of_earlier_releases_load_whole() {
        type Disk = <solution_9::task::Process as Member>::Disk;
        let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/releases");
        for release in ["af8fdc57", "c1648d15"] {
            let file = StateFile::new::<Disk>(releases.join(release).join("stored/tickets-1.dat"), false);
            let state: Disk = postcard::from_bytes(&file.load().unwrap().unwrap()).unwrap();
            assert_eq!(format!("{state:?}"), "State { epoch: 1, tickets: 300 }", "{release}");
        }
    }
}
