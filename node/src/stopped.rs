//! Opens the data directory of a stopped node for a command that changes it.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use holdfast_node_cli::failure::Failure;
use holdfast_node_server::ServeError;
use holdfast_storage::{DataDir, OpenError, OpenMode};

use crate::failure::of_node;

/// Opening creates the lock file, so a wrong directory and a wrong user are refused before. The messages name the `command`.
pub(crate) fn open(path: &Path, command: &str) -> Result<DataDir, Failure> {
    let Ok(identity) = path.join("identity").metadata() else {
        return Err(of_node(match path.read_dir() {
            Ok(_) => OpenError::NoData(path.to_owned()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => OpenError::Absent(path.to_owned()),
            Err(error) => {
                return Err(Failure::Failed(format!("cannot read {}: {error}; {command} as the user of the node", path.display())));
            }
        }));
    };
    if identity.uid() != rustix::process::geteuid().as_raw() {
        let (path, owner) = (path.display(), identity.uid());
        return Err(Failure::Failed(format!(
            "{path} belongs to user {owner}: {command} as that user, or the node could not open the new files"
        )));
    }
    DataDir::open(path, OpenMode::Existing).map_err(|error| match error {
        OpenError::InUse(path) => of_node(ServeError::DataDirectory(format!(
            "data directory {} is in use: stop its node, {command}, and start the node again; a cluster of three or more sells meanwhile",
            path.display()
        ))),
        other => of_node(other),
    })
}
