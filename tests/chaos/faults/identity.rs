//! F18: a node that restarts with a wiped disk or an older copy of its disk.

use std::path::Path;

use anyhow::{Context, Result};
use rand::RngExt;
use rand::rngs::StdRng;

use crate::chaos::fault::Made;
use crate::chaos::site::Site;
use crate::cluster::left_with;
use crate::files::copy_dir;
use crate::limits::LOG_TAIL_LINES;
use crate::process::tail;

pub(super) const EXIT_DATA_DIRECTORY: i32 = 4;

/// Replaces the directory of a node, which must be refused. Then restores the original.
pub(super) async fn exchange(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let id = site.any(random);
    let other = site.note("other-copy");
    site.kill(id).await?;
    let told = if random.random() {
        std::fs::create_dir(&other)?;
        "a wiped disk"
    } else {
        copy_dir(&site.cluster.data(id), &other)?;
        site.cluster.spawn(id)?;
        site.cluster.ready(id).await?;
        site.kill(id).await?;
        "an older copy of the disk"
    };
    // Even with `--bootstrap`: an existing cluster must refuse the node.
    let refused = refused_in_place(site, id, &other, random.random()).await;
    refused.context(told)?;
    Ok(Made::fired(told, format!("{told} of node {id}: refused with code {EXIT_DATA_DIRECTORY}")))
}

/// Starts the stopped node `id` on the directory `other`, and fails unless it is refused. Then restores the original, and removes `other`.
pub(super) async fn refused_in_place(site: &mut Site, id: u64, other: &Path, bootstraps: bool) -> Result<()> {
    let data = site.cluster.data(id);
    let own = data.with_extension("own");
    std::fs::rename(&data, &own)?;
    copy_dir(other, &data)?;
    let refused = if bootstraps { site.cluster.refused_bootstrap(id).await } else { site.cluster.refused(id).await };
    std::fs::remove_dir_all(&data)?;
    std::fs::rename(&own, &data)?;
    site.sync_data(id).await?;
    std::fs::remove_dir_all(other)?;
    left_with(refused?, EXIT_DATA_DIRECTORY).with_context(|| tail(&site.cluster.log(id), LOG_TAIL_LINES))
}
