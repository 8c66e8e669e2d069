//! The files that one machine gets. They travel to it as JSON, so it needs no `scp`, and no copy of a secret stays behind.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _, fchown};
use std::path::Path;

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::whole_file::WholeFile;
use holdfast_node_process::bounded_file;
use holdfast_node_server::check_files;
use holdfast_node_server::config::Config;
use serde::{Deserialize, Serialize};

use super::ETC;
use crate::failure::of_node;
use crate::init::folder::{CONFIG, KEY, SECRET, read, replace, unreadable, unwritable, write_secret};
use crate::limits::{MAX_NODE_FILES, MAX_NODE_FILES_JSON_BYTES};

/// With this file a machine also runs the continuous backup.
pub(super) const BACKUP_ENVIRONMENT: &str = "backup.env";

/// The permissions of a node's files: root changes them, and the node's group reads them.
const FOR_GROUP: u32 = 0o640;

/// The content of each file by its name.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Files(pub(crate) BTreeMap<String, Vec<u8>>);

impl Files {
    pub(crate) fn read(folder: &Path) -> Result<Self, Failure> {
        let mut files = Self::default();
        for entry in fs::read_dir(folder).map_err(|error| unreadable(folder, &error))?.take(MAX_NODE_FILES + 1) {
            let entry = entry?;
            files.0.insert(entry.file_name().to_string_lossy().into_owned(), read(&entry.path())?);
        }
        files.checked()
    }

    /// Errors of the parser are not passed on: they may quote a secret.
    pub(super) fn from_input() -> Result<Self, Failure> {
        let json = bounded_file::read_from(io::stdin(), MAX_NODE_FILES_JSON_BYTES)?;
        serde_json::from_slice::<Self>(&json).map_err(|_| Failure::Failed("the input is not what `holdfast setup` sends".into()))?.checked()
    }

    pub(super) fn checked(self) -> Result<Self, Failure> {
        let is_plain = |name: &String| Path::new(name).file_name().is_some_and(|last| last == name.as_str());
        if self.0.len() <= MAX_NODE_FILES && self.0.keys().all(is_plain) && [CONFIG, KEY].iter().all(|name| self.0.contains_key(*name)) {
            return Ok(self);
        }
        Err(Failure::Failed(format!("this is not the folder of a node, which has {CONFIG}, {KEY}, and at most {MAX_NODE_FILES} files")))
    }

    /// The configuration, if `node` would start with these files.
    pub(super) fn config(&self, node: NodeId) -> Result<Config, Failure> {
        let copy = tempfile::Builder::new().prefix(&format!("node-{node}-")).permissions(Permissions::from_mode(0o700)).tempdir()?;
        self.0.iter().try_for_each(|(name, content)| write_secret(&copy.path().join(name), content))?;
        let file = copy.path().join(CONFIG);
        let config = Config::load(&file).map_err(of_node)?;
        config.require_member(&file, node).map_err(of_node)?;
        config.require_protection(&file).map_err(of_node)?;
        check_files(&config).map_err(of_node)?;
        Ok(config)
    }

    /// The private key comes first, so that a repetition after a kill knows the other files as this node's.
    pub(super) fn install_node(&self, group: u32) -> Result<(), Failure> {
        let etc = Path::new(ETC);
        DirBuilder::new().recursive(true).mode(0o755).create(etc).map_err(|error| unwritable(etc, &error))?;
        let others = self.0.iter().filter(|(name, _)| ![KEY, BACKUP_ENVIRONMENT].contains(&name.as_str()));
        for (name, content) in self.0.get_key_value(KEY).into_iter().chain(others) {
            replace_for(group, &etc.join(name), content)?;
        }
        Ok(())
    }

    /// Returns whether there is a backup to run.
    pub(super) fn install_backup(&self) -> Result<bool, Failure> {
        let Some(content) = self.0.get(BACKUP_ENVIRONMENT) else { return Ok(false) };
        replace(&Path::new(ETC).join(BACKUP_ENVIRONMENT), content, SECRET).map(|()| true)
    }
}

/// The file has its group before it has its name, because a running node may read it at any time.
pub(super) fn replace_for(group: u32, file: &Path, content: &[u8]) -> Result<(), Failure> {
    let write = || {
        let mut next = WholeFile::create(file)?;
        next.file().write_all(content)?;
        fchown(&*next.file(), None, Some(group))?;
        next.file().set_permissions(Permissions::from_mode(FOR_GROUP))?;
        next.finish()
    };
    write().map_err(|error| unwritable(file, &error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::tests::written;

    #[test]
    fn only_the_sound_folder_of_that_node_is_taken() {
        let (_room, top) = written("init a b");
        let files = || Files::read(&top.join("node-2")).unwrap();
        assert!(files().config(NodeId(2)).is_ok() && files().config(NodeId(3)).is_err());
        for name in ["../cron.d/x", "/etc/passwd", "..", "", "a/"] {
            let mut files = files();
            files.0.insert(name.into(), Vec::new());
            assert!(files.checked().is_err(), "{name:?}");
        }
        let mut mixed = files();
        mixed.0.insert(KEY.into(), read(&top.join("node-1").join(KEY)).unwrap());
        assert!(mixed.config(NodeId(2)).is_err(), "the key does not fit the certificate");
        assert!(Files::read(&top).is_err(), "the operator's folder has the authority's key");
    }
}
