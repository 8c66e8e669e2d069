//! Which cluster this one replaces, and which one has replaced it.
//!
//! The file `succession` exists only after a restore that named the cluster to replace. The nodes of both the new and the old cluster can
//! have it. Older builds do not read it.

use holdfast_inventory::codec;
use serde::{Deserialize, Serialize};

use super::data_dir::DataDir;
use crate::disk::durable_file::DurableFile;
use crate::{ClusterId, OpenError};

const SUCCESSION_KIND: u8 = 7;

/// What a node knows of the clusters before and after its own. It is stored and sent to peers, so the serialized layout is frozen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Succession {
    /// The cluster that this one replaces. That cluster must stop selling when it comes into contact with this one.
    pub supersedes: Option<ClusterId>,
    /// The cluster that has replaced this one, and has told it to stop selling.
    pub superseded_by: Option<ClusterId>,
}

impl DataDir {
    /// Reads the file `succession`. Without the file, both fields are none.
    pub fn succession(&self) -> Result<Succession, OpenError> {
        let file = self.succession_file();
        let Some(body) = file.read()? else { return Ok(Succession::default()) };
        codec::decode(&body).map_err(|error| OpenError::Damaged { path: file.path().to_owned(), reason: error.to_string() })
    }

    /// Replaces the file `succession`, synced before this returns.
    pub fn set_succession(&self, succession: Succession) -> Result<(), OpenError> {
        let file = self.succession_file();
        file.write(&codec::encode(&succession)).map_err(OpenError::io(file.path()))
    }

    fn succession_file(&self) -> DurableFile {
        DurableFile::new(self.path().join("succession"), SUCCESSION_KIND)
    }
}
