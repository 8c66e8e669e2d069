//! Finds and starts the webhook senders of a machine: the instances of the unit `holdfast-webhook@`.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, chown};
use std::path::{Path, PathBuf};

use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::webhook::SavedCursor;
use serde::{Deserialize, Serialize};

use super::{ETC, service};
use crate::init::folder::{PUBLIC, SECRET, read, replace};

/// In [`ETC`]. A sender's user cannot read the node's copy.
pub(crate) const AUTHORITIES: &str = "webhook-ca.pem";
/// Where systemd keeps the state of a unit with `DynamicUser`.
const STATES: &str = "/var/lib/private";

/// One instance with its files.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Sender {
    pub(crate) name: String,
    pub(crate) environment: String,
    pub(crate) secret: Vec<u8>,
    /// `None` until it has reached a cluster.
    pub(crate) cursor: Option<SavedCursor>,
}

pub(super) fn unit(name: &str) -> String {
    format!("holdfast-webhook@{name}")
}

fn file(name: &str, extension: &str) -> PathBuf {
    Path::new(ETC).join(format!("webhook-{name}.{extension}"))
}

fn state(name: &str) -> PathBuf {
    Path::new(STATES).join(format!("holdfast-webhook-{name}"))
}

fn cursor_of(name: &str) -> Option<SavedCursor> {
    SavedCursor::read(&fs::read(state(name).join("cursor")).ok()?).ok()
}

/// The senders that are enabled.
pub(super) fn find() -> Result<Vec<Sender>, Failure> {
    let mut senders = Vec::new();
    for entry in fs::read_dir(ETC)? {
        let file_name = entry?.file_name();
        let Some(name) = file_name.to_str().and_then(|name| name.strip_prefix("webhook-")?.strip_suffix(".env")) else { continue };
        if service::is_enabled(&unit(name))? {
            let (environment, secret) = (fs::read_to_string(file(name, "env"))?, read(&file(name, "secret"))?);
            senders.push(Sender { name: name.to_owned(), environment, secret, cursor: cursor_of(name) });
        }
    }
    Ok(senders)
}

/// A sender that is enabled keeps its own cursor of that cluster, and restarts only if its files change.
pub(super) fn start(Sender { name, environment, secret, cursor }: &Sender, authorities: &[u8]) -> Result<(), Failure> {
    let files = [
        (Path::new(ETC).join(AUTHORITIES), authorities, PUBLIC),
        (file(name, "secret"), secret.as_slice(), SECRET),
        (file(name, "env"), environment.as_bytes(), SECRET),
    ];
    let mut restarts = false;
    for (file, content, mode) in files.iter().filter(|(file, content, _)| read(file).ok().as_deref() != Some(*content)) {
        replace(file, content, *mode)?;
        restarts = true;
    }
    let (state, unit) = (state(name), unit(name));
    let file = state.join("cursor");
    if let Some(cursor) = cursor
        && !(service::is_enabled(&unit)? && cursor_of(name).is_some_and(|own| own.cluster == cursor.cluster))
    {
        service::systemctl(&["stop", &unit])?;
        DirBuilder::new().recursive(true).mode(0o700).create(&state)?;
        cursor.write(&file)?;
        // systemd gives a new directory to the sender's user, but does not look into one that the user already has.
        let owner = state.metadata()?;
        chown(&file, Some(owner.uid()), Some(owner.gid()))?;
    }
    service::enable(&unit, restarts)
}
