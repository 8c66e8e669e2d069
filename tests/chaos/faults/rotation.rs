//! F41: the cluster secret is rotated by three rolling restarts, in which some nodes are killed instead of stopped.

use anyhow::{Context, Result, ensure};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use tokio::time::Instant;

use crate::chaos::fault::Made;
use crate::chaos::site::Site;

const OTHER_FILE: &str = "other.secret";

/// Every node must be ready again before the next one restarts, so nodes of two steps sell together.
pub(super) async fn rotate(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let Some(old) = site.cluster.options().secret().map(str::to_owned) else { return Ok(Made::not_run("this round has no secret")) };
    let (new, began, mut killed) = (format!("{:032x}", random.random::<u128>()), Instant::now(), 0);
    for (step, (secret, other)) in (1..).zip([(&old, Some(&new)), (&new, Some(&old)), (&new, None)]) {
        if let Some(other) = other {
            std::fs::write(site.note(OTHER_FILE), other)?;
        }
        site.cluster.set_everywhere("cluster", "secret", Some(secret))?;
        site.cluster.set_everywhere("cluster", "other_secret_file", other.map(|_| OTHER_FILE))?;
        let mut ids = site.ids();
        ids.shuffle(random);
        for id in ids {
            if random.random() {
                killed += 1;
                site.kill(id).await?;
            } else {
                let status = site.cluster.stop(id).await?;
                ensure!(status.success(), "node {id} exited with {status} after SIGTERM");
            }
            site.cluster.spawn(id)?;
            site.cluster.ready(id).await.with_context(|| format!("step {step} of a rotation"))?;
        }
    }
    Ok(Made::fired("", format!("all nodes have only the new secret after {:.1?} and {killed} kills", began.elapsed())))
}
