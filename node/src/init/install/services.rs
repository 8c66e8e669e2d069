//! What runs beside a node, and must move to another machine when the node leaves.

use std::fs;
use std::path::Path;

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::monitor;
use serde::{Deserialize, Serialize};

use super::backup::{self, OFFSITE_UNIT};
use super::senders::{self, Sender};
use super::{renewal, service};
use crate::init::folder::{PUBLIC, SECRET, read, replace};

/// The files that `docs/operating/backup.md` writes.
const OFFSITE_ENVIRONMENT: &str = "/etc/holdfast/restic.env";
const OFFSITE_JOB: &str = "/etc/cron.d/holdfast-restic";

#[derive(Serialize, Deserialize)]
pub(crate) struct Services {
    pub(crate) senders: Vec<Sender>,
    pub(crate) offsite: Option<Offsite>,
    pub(crate) has_restic: bool,
    /// The monitors of services that were started by hand have this name.
    pub(crate) host_name: String,
}

/// The copy of the backup to another site.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Offsite {
    environment: Vec<u8>,
    job: Option<Vec<u8>>,
}

pub(super) fn find() -> Result<Services, Failure> {
    let environment = service::is_enabled(OFFSITE_UNIT)?.then(|| read(Path::new(OFFSITE_ENVIRONMENT))).transpose()?;
    Ok(Services {
        senders: senders::find()?,
        offsite: environment.map(|environment| Offsite { environment, job: read(Path::new(OFFSITE_JOB)).ok() }),
        has_restic: service::output("sh", &["-c", "command -v restic"]).is_ok(),
        host_name: monitor::default_name(None),
    })
}

pub(super) fn copy_offsite(offsite: &Offsite) -> Result<(), Failure> {
    replace(Path::new(OFFSITE_ENVIRONMENT), &offsite.environment, SECRET)?;
    if let Some(job) = &offsite.job {
        replace(Path::new(OFFSITE_JOB), job, PUBLIC)?;
    }
    service::enable(OFFSITE_UNIT, false)
}

/// Stops a removed node and all beside it for good. Its data and its backups stay.
pub(super) fn retire(node: NodeId) -> Result<(), Failure> {
    // The job would start the copy again, whose outdated folder would then be the latest in the storage.
    if Path::new(OFFSITE_JOB).exists() {
        fs::remove_file(OFFSITE_JOB)?;
    }
    let senders = senders::find()?.into_iter().map(|sender| senders::unit(&sender.name));
    for unit in senders.chain([OFFSITE_UNIT.into(), backup::UNIT.into(), service::unit(node)]) {
        service::disable(&unit)?;
    }
    renewal::set(None)
}
