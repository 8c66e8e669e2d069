//! Keys and TLS of the cluster of a round.

use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::Arc;

use anyhow::Result;

use super::authority::{Authority, CERTIFICATE_FILE, KEY_FILE};
use super::fault::FaultKind;
use super::plan::RoundPlan;
use crate::admission::{Admission, Admissions};
use crate::cluster::Cluster;
use crate::command_line;
use crate::keys::{Keys, SECRET_FILE};
use crate::options::ClusterOptions;

/// What callers need. The default is nothing.
#[derive(Debug, Default)]
pub struct Protection {
    /// If the listeners take only TLS.
    pub authority: Option<Arc<Authority>>,
    /// If the cluster is in mode `keys`.
    pub keys: Option<Keys>,
    admissions: Admissions,
}

impl Protection {
    /// Names the files that the nodes of this round need.
    pub fn configure(plan: &RoundPlan, mut options: ClusterOptions) -> ClusterOptions {
        if plan.on_cables {
            options = options.off_loopback();
        } else if plan.has(FaultKind::F28) {
            options = options.set("access", "secret_file", SECRET_FILE);
        }
        if plan.has(FaultKind::F29) {
            options = options.set("tls", "certificate", CERTIFICATE_FILE).set("tls", "key", KEY_FILE).set("tls", "only", true);
        }
        options
    }

    /// Writes these files for a cluster that has not started yet.
    pub async fn prepare(plan: &RoundPlan, cluster: &Cluster) -> Result<Protection> {
        let mut protection = Protection::default();
        if plan.on_cables || plan.has(FaultKind::F28) {
            run_in(cluster.dir(), &cluster.options().program, &["access", "init"]).await?;
        }
        if plan.has(FaultKind::F29) {
            let hosts = cluster.options().hosts.iter().map(|host| host.address).chain([IpAddr::V4(Ipv4Addr::LOCALHOST)]);
            protection.authority = Some(Arc::new(Authority::create(cluster.dir(), hosts)?));
        }
        protection.admit(cluster);
        Ok(protection)
    }

    /// Makes the keys and changes to mode `keys`.
    pub async fn ask_for_keys(&mut self, cluster: &Cluster) -> Result<()> {
        self.keys = Some(Keys::require(&cluster.options().program, cluster.dir(), cluster.admin(1)).await?);
        self.admit(cluster);
        Ok(())
    }

    /// Lets the harness call all nodes that `cluster` has now.
    pub fn admit(&mut self, cluster: &Cluster) {
        let (tls, keys) = (self.authority.as_ref().map(|authority| Arc::clone(&authority.trust)), self.keys.as_ref());
        for member in cluster.members() {
            self.admissions.set(member.api, Admission { tls: tls.clone(), key: keys.map(|keys| keys.shop.clone()) });
            self.admissions.set(member.admin, Admission { tls: tls.clone(), key: keys.map(|keys| keys.operator.clone()) });
        }
    }

    /// For a cluster that is restored from this one's backup: the same keys, without TLS.
    #[must_use]
    pub fn restored(&self, cluster: &Cluster) -> Protection {
        let mut protection = Protection { keys: self.keys.clone(), ..Protection::default() };
        protection.admit(cluster);
        protection
    }
}

/// Runs a subcommand in `dir` and returns its output. Fails unless it exits with 0.
pub async fn run_in(dir: &Path, program: &Path, args: &[&str]) -> Result<String> {
    command_line::succeed(command_line::holdfast(program, args).current_dir(dir), super::limits::VERIFIED_WITHIN).await
}
