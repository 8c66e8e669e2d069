//! The access secret: 32 random bytes in a file, the same on every node. All keys are made from it.
//!
//! It is not the cluster secret. People may choose that one themselves, and whoever holds a key could then guess it offline.

use std::fmt;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use holdfast_api::Credential;
use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use tempfile::NamedTempFile;
use thiserror::Error;

use crate::key_name::KeyName;
use crate::proof::{self, PROOF_BYTES, Proof, Prover};

/// What the check value is a proof of. No key has a name with blanks.
const CHECKED: &[u8] = b"the access secret of the cluster";
/// Characters of the check value: enough to tell two secrets apart.
const CHECK_CHARS: usize = 16;

/// The access secret. Its `Debug` output hides it.
#[derive(Clone)]
pub struct Root(Prover);

/// Why there is no access secret.
#[derive(Debug, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum RootError {
    #[error("cannot read the access secret in {}: {source}", .file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("{} has no access secret: it must have 64 hexadecimal digits, as `holdfast access init` writes them", .file.display())]
    NotASecret { file: PathBuf },
    #[error("{} exists already. All keys depend on it: copy it to the other nodes, or choose another name", .file.display())]
    Exists { file: PathBuf },
    #[error("cannot write the access secret to {}: {source}", .file.display())]
    Unwritable { file: PathBuf, source: io::Error },
}

impl Root {
    /// Reads the secret that [`create`](Self::create) wrote.
    pub fn read(file: &Path) -> Result<Self, RootError> {
        let text = bounded_file::read(file, MAX_SMALL_FILE_BYTES).map_err(|source| RootError::Unreadable { file: file.into(), source })?;
        let secret = read_hex(text.trim_ascii()).ok_or_else(|| RootError::NotASecret { file: file.into() })?;
        Ok(Self::of(&secret))
    }

    /// Makes a new secret and writes it to `file`, which only its owner can read. Never replaces a file.
    pub fn create(file: &Path) -> Result<Self, RootError> {
        let secret: [u8; PROOF_BYTES] = rand::random();
        let text: String = secret.iter().map(|byte| format!("{byte:02x}")).chain(["\n".to_owned()]).collect();
        write_new(file, &text).map_err(|source| match source.kind() {
            io::ErrorKind::AlreadyExists => RootError::Exists { file: file.into() },
            _ => RootError::Unwritable { file: file.into(), source },
        })?;
        Ok(Self::of(&secret))
    }

    /// The secret with these bytes.
    pub fn of(secret: &[u8; PROOF_BYTES]) -> Self {
        Self(Prover::new(secret))
    }

    /// Tells this secret from others, and does not give it away: the policy has it, so that a node with another secret is noticed.
    pub fn check_value(&self) -> String {
        let mut text = proof::encode(&self.prove(CHECKED));
        text.truncate(CHECK_CHARS);
        text
    }

    /// The key with this name.
    pub fn key(&self, name: &KeyName) -> Credential {
        let name = name.to_string();
        Credential::new(&format!("{name}.{}", proof::encode(&self.prove(name.as_bytes()))))
    }

    /// The secret part of the key with this name.
    pub fn prove(&self, name: &[u8]) -> Proof {
        self.0.prove(name)
    }
}

impl fmt::Debug for Root {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Root(…)")
    }
}

fn read_hex(text: &[u8]) -> Option<[u8; PROOF_BYTES]> {
    let digit = |byte: u8| char::from(byte).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
    let (pairs, rest) = text.as_chunks::<2>();
    let bytes: Option<Vec<u8>> = pairs.iter().map(|[high, low]| Some(digit(*high)? << 4 | digit(*low)?)).collect();
    bytes.filter(|_| rest.is_empty())?.try_into().ok()
}

/// Writes a file that does not exist yet, whole or not at all. Order: write and sync under another name, rename, sync the directory.
fn write_new(file: &Path, text: &str) -> io::Result<()> {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    // Only its owner can read a temporary file.
    let mut next = NamedTempFile::new_in(folder)?;
    next.write_all(text.as_bytes())?;
    next.as_file().sync_all()?;
    next.persist_noclobber(file).map_err(|error| error.error)?;
    File::open(folder)?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_secret_is_written_once_for_its_owner_and_read_again() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("access.secret");
        let made = Root::create(&file).unwrap();
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(Root::read(&file).unwrap().check_value(), made.check_value());
        let text = fs::read_to_string(&file).unwrap();
        let error = Root::create(&file).unwrap_err();
        assert!(matches!(error, RootError::Exists { .. }), "{error}");
        assert_eq!(fs::read_to_string(&file).unwrap(), text);
        assert_ne!(Root::create(&folder.path().join("other")).unwrap().check_value(), made.check_value());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "no temporary file is left");
    }

    #[test]
    fn what_is_no_secret_is_refused_without_showing_it() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("access.secret");
        let good = "0123456789abcdefABCDEF9876543210".repeat(2);
        for bad in ["", "correct horse battery staple", &good[1..], &format!("{good}00"), &good.replace('a', "+")] {
            fs::write(&file, bad).unwrap();
            let error = Root::read(&file).unwrap_err();
            assert!(matches!(error, RootError::NotASecret { .. }), "{bad}");
            assert!(bad.is_empty() || !format!("{error} {error:?}").contains(bad));
        }
        fs::write(&file, format!(" {good}\r\n")).unwrap();
        let root = Root::read(&file).unwrap();
        assert_eq!(format!("{root:?}"), "Root(…)");
        assert!(matches!(Root::read(&folder.path().join("none")), Err(RootError::Unreadable { .. })));
    }

    /// A key must stay the same for as long as it is in use, over all builds.
    #[test]
    fn a_key_is_made_as_it_always_was() {
        let root = Root::of(&[7; 32]);
        let key = root.key(&"shop-web.1".parse().unwrap());
        assert_eq!(key.reveal(), "shop-web.1.BE_zXORdA7tEpy1d1qwgiKZx3iE1aLeI2F1c_G1fjB8");
        assert_eq!(root.check_value(), "fKE792OTb4ayU73Z");
    }
}
