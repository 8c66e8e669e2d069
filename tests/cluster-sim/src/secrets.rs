//! The cluster secret of a seed: mostly fixed, sometimes none, sometimes rotated during the faults. Also the access secret.

use std::path::PathBuf;
use std::time::Duration;

use holdfast_node_server::config::{ClusterSecret, Config};

use crate::limits::KEYS_END;

/// What `simulated.secret` has. It guards nothing.
const ACCESS: [u8; 32] = [7; 32];

const OLD: &str = "a secret of simulated nodes";
const NEW: &str = "the next secret of simulated nodes";

/// For each step of a rotation, the secret and the one that a node also accepts.
const STEPS: [(&str, Option<&str>); 4] = [(OLD, None), (OLD, Some(NEW)), (NEW, Some(OLD)), (NEW, None)];

/// The step that ends a rotation.
pub(crate) const LAST_STEP: usize = STEPS.len() - 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Secrets {
    /// Nodes talk plainly.
    None,
    Fixed,
    /// With this pause between two restarts.
    Rotated {
        pause: Duration,
    },
}

/// What the nodes of a seed have as `access.secret_file`. A third of the clusters ask for keys.
pub(crate) fn access_file(seed: u64) -> Option<PathBuf> {
    (seed % 3 == 1).then(|| PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src/simulated.secret"))
}

/// The key that `holdfast key root` makes. Nodes without an access secret do not look at it.
pub(crate) fn root_key() -> String {
    holdfast_workload::keys::signed(&ACCESS, &format!("root.{}", KEYS_END.as_secs()))
}

impl Secrets {
    /// Gives a configuration the secrets of a step of the rotation.
    pub(crate) fn set(self, step: usize, config: &mut Config) {
        if self != Self::None {
            let (own, other) = STEPS[step];
            (config.cluster.secret, config.cluster.other_secret) = (Some(ClusterSecret::new(own)), other.map(ClusterSecret::new));
        }
    }
}
