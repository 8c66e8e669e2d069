//! Detects contact with another cluster of the same name and secret: after a restore, the old one may come back and sell the same units.
//!
//! Both sides of such a handshake record the contact and raise an alarm. The old cluster also stops selling if the other *supersedes* it:
//! the operator named the old cluster's id in the restore, and the handshake message that says so is authenticated with the cluster secret.
//! No backup holds that secret, so a stolen backup stops no cluster. Neither does a trial restore, because it names no cluster to
//! supersede.
//!
//! Members copy each other's [`Succession`] (which cluster replaces which) from the responses to pings, and keep it on disk. So the whole
//! old cluster stops once one of its voters has had such a handshake, also after a restart. A member that joins the new cluster later
//! supersedes the old one too. The succession is not in the Raft log, so it needs no majority and no level.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use holdfast_storage::{ClusterId, DataDir, Succession};
use tokio::sync::watch;
use tokio::time::Instant;

use super::hello::Refusal;
use crate::health::alarm::Alarm;
use crate::limits;
use crate::system::blocking::blocking;

/// What this node knows of other clusters.
#[derive(Debug, Default)]
pub(crate) struct Strangers {
    succession: watch::Sender<Succession>,
    /// A superseding cluster that the operator has configured this node to ignore.
    ignored: Option<ClusterId>,
    met: Mutex<Option<(ClusterId, Instant)>>,
}

impl Strangers {
    pub(crate) fn new(stored: Succession, ignored: Option<ClusterId>) -> Self {
        let strangers = Self { ignored, ..Self::default() };
        strangers.learn(stored);
        strangers
    }

    pub(crate) fn succession(&self) -> Succession {
        *self.succession.borrow()
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Succession> {
        self.succession.subscribe()
    }

    /// Merges `told`, a report of which cluster replaces which, into what this node knows. Values that are already known stay.
    pub(crate) fn learn(&self, told: Succession) {
        self.succession.send_if_modified(|known| {
            let superseded_by = known.superseded_by.or(told.superseded_by.filter(|by| Some(*by) != self.ignored));
            let now = Succession { supersedes: known.supersedes.or(told.supersedes), superseded_by };
            std::mem::replace(known, now) != now
        });
    }

    /// The other cluster with which this node has had a handshake within the last `limits::MEETING_ALARM_MS`.
    pub(crate) fn met(&self) -> Option<ClusterId> {
        let (other, at) = (*self.met.lock().unwrap_or_else(PoisonError::into_inner))?;
        (at.elapsed() < Duration::from_millis(limits::MEETING_ALARM_MS)).then_some(other)
    }

    /// Records a handshake with an authenticated node of the cluster `other`, and returns the refusal to send to it.
    pub(super) fn meet(&self, other: ClusterId) -> Refusal {
        if self.met().is_none() {
            tracing::warn!(cluster = %other, "alarm: another cluster with this name and secret is running");
        }
        *self.met.lock().unwrap_or_else(PoisonError::into_inner) = Some((other, Instant::now()));
        if self.succession().supersedes == Some(other) { Refusal::Superseded } else { Refusal::WrongCluster }
    }
}

/// Writes the `Succession` (which cluster replaces which) to disk whenever it changes, until the node stops. `stored` is the value that is
/// on disk at first.
pub(crate) async fn record(data: DataDir, mut stored: Succession, mut known: watch::Receiver<Succession>, alarm: Alarm) {
    while let Ok(now) = known.wait_for(|now| *now != stored).await.map(|now| *now) {
        let data = data.clone();
        if let Ok(Err(error)) = blocking(move || data.set_succession(now)).await {
            return alarm.fault(format!("cannot record which cluster replaces which: {error}"));
        }
        stored = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::hello::PROTOCOL;
    use crate::members::pair::{Pair, encrypted, plain};

    const CLUSTERS: [ClusterId; 2] = [ClusterId(8), ClusterId(9)];
    const SECRET: &str = "a secret of some length";

    /// Runs a handshake between nodes of two clusters. The node at index `new` supersedes the cluster `named`. Returns, for each node,
    /// whether it has recorded the contact and whether it now regards its own cluster as superseded.
    async fn meeting(secrets: [&'static str; 2], new: usize, named: ClusterId) -> [(bool, bool); 2] {
        let pair = Pair::of(CLUSTERS, secrets.map(|secret| (secret, None)));
        pair.gates[new].strangers.learn(Succession { supersedes: Some(named), superseded_by: None });
        let mut connections = if secrets[0].is_empty() { plain().await } else { encrypted().await };
        assert!(pair.hello(&mut connections, PROTOCOL).await.iter().all(Result::is_err));
        pair.gates.each_ref().map(|gate| (gate.strangers.met().is_some(), gate.strangers.succession().superseded_by.is_some()))
    }

    #[tokio::test]
    async fn only_the_named_cluster_stops_and_only_for_its_own_secret() {
        let (alarm, stop, nothing) = ((true, false), (true, true), (false, false));
        assert_eq!(meeting([SECRET; 2], 1, CLUSTERS[0]).await, [stop, alarm], "the old cluster calls");
        assert_eq!(meeting([SECRET; 2], 0, CLUSTERS[1]).await, [alarm, stop], "the new cluster calls");
        assert_eq!(meeting([SECRET; 2], 1, ClusterId(7)).await, [alarm; 2]);
        assert_eq!(meeting([SECRET, "the secret of a thief"], 1, CLUSTERS[0]).await, [nothing; 2]);
        assert_eq!(meeting(["", ""], 1, CLUSTERS[0]).await, [alarm; 2], "anybody can prove no secret");
    }

    #[test]
    fn an_overruled_successor_is_forgotten_and_not_learned_again() {
        let by = |cluster| Succession { supersedes: None, superseded_by: Some(cluster) };
        let strangers = Strangers::new(by(CLUSTERS[1]), Some(CLUSTERS[1]));
        strangers.learn(by(CLUSTERS[1]));
        assert_eq!(strangers.succession(), Succession::default());
        strangers.learn(by(CLUSTERS[0]));
        assert_eq!(strangers.succession(), by(CLUSTERS[0]));
    }
}
