//! The cluster secret of a seed: mostly fixed, sometimes none, sometimes rotated during the faults.

use std::time::Duration;

use holdfast_node::config::{ClusterSecret, Config};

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

impl Secrets {
    /// Gives a configuration the secrets of a step of the rotation.
    pub(crate) fn set(self, step: usize, config: &mut Config) {
        if self != Self::None {
            let (own, other) = STEPS[step];
            (config.cluster.secret, config.cluster.other_secret) = (Some(ClusterSecret::new(own)), other.map(ClusterSecret::new));
        }
    }
}
