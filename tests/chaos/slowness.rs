//! Round trips and syncs that stay slow.
//!
//! The proxies delay the links. A preloaded library delays every sync by the time in a file, so that the time can change while a node runs.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use rand::RngExt;
use rand::rngs::StdRng;

use super::limits::{SLOW_FAILOVER, SLOW_FAILOVER_FACTOR, SLOWEST_ROUND_TRIP_MS, SLOWEST_SYNC_MS};
use super::links::Links;
use super::proxy::{FAIR, Weather};
use crate::cluster::{Cluster, Start};

/// How slow a cluster is, in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slowness {
    /// By the ids of two nodes, the lower one first.
    round_trips: BTreeMap<(u64, u64), u64>,
    syncs: BTreeMap<u64, u64>,
}

impl Slowness {
    /// All links and disks are as slow as the defaults must bear.
    pub fn worst(ids: &[u64]) -> Slowness {
        Slowness::of(ids, || (SLOWEST_ROUND_TRIP_MS, SLOWEST_SYNC_MS))
    }

    /// All links are equally slow, and so are all disks.
    pub fn equal(ids: &[u64], random: &mut StdRng) -> Slowness {
        let drawn = draw(random);
        Slowness::of(ids, || drawn)
    }

    /// Each link and each disk has its own time.
    pub fn uneven(ids: &[u64], random: &mut StdRng) -> Slowness {
        Slowness::of(ids, || draw(random))
    }

    fn of(ids: &[u64], mut times: impl FnMut() -> (u64, u64)) -> Slowness {
        let pairs = ids.iter().flat_map(|one| ids.iter().filter(move |other| one < *other).map(move |other| (*one, *other)));
        let round_trips = pairs.map(|pair| (pair, times().0)).collect();
        Slowness { round_trips, syncs: ids.iter().map(|id| (*id, times().1)).collect() }
    }

    /// The time from the death of a leader within which the cluster must work again.
    pub fn failover(&self) -> Duration {
        let most = self.round_trips.values().max().unwrap_or(&0) + self.syncs.values().max().unwrap_or(&0);
        SLOW_FAILOVER + Duration::from_millis(most) * SLOW_FAILOVER_FACTOR
    }

    /// No commit is faster: it needs a round trip to another node, and a sync there.
    pub fn fastest_commit(&self) -> Duration {
        Duration::from_millis(self.round_trips.values().min().unwrap_or(&0) + self.syncs.values().min().unwrap_or(&0))
    }

    /// Makes links and disks this slow from now on.
    pub fn apply(&self, cluster: &Cluster, links: &Links) -> Result<()> {
        links.set(|from, to| {
            let round_trip = self.round_trips.get(&(from.min(to), from.max(to)))?;
            Some(Weather { delay: Duration::from_millis(*round_trip) / 2, ..FAIR })
        });
        self.syncs.iter().try_for_each(|(id, ms)| super::replace_file(&sync_file(cluster, *id), &ms.to_string()))
    }
}

impl fmt::Display for Slowness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (round_trips, syncs): (Vec<_>, Vec<_>) = (self.round_trips.values().collect(), self.syncs.values().collect());
        write!(f, "round trips of {round_trips:?} ms and syncs of {syncs:?} ms")
    }
}

fn draw(random: &mut StdRng) -> (u64, u64) {
    (random.random_range(1..=SLOWEST_ROUND_TRIP_MS), random.random_range(1..=SLOWEST_SYNC_MS))
}

/// Makes links and disks fast again.
pub fn heal(cluster: &Cluster, links: &Links) -> Result<()> {
    Slowness::of(&cluster.ids(), || (0, 0)).apply(cluster, links)
}

/// Starts node `id` with its slow disk, without waiting.
pub fn spawn(cluster: &mut Cluster, id: u64) -> Result<()> {
    let under = vec!["env".into(), format!("SLOW_SYNC_FILE={}", sync_file(cluster, id).display())];
    cluster.spawn_as(id, &Start { under, ..Start::default() })
}

fn sync_file(cluster: &Cluster, id: u64) -> PathBuf {
    cluster.dir().join(format!("sync-ms-{id}"))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn the_slowest_link_and_disk_give_the_bound_and_the_fastest_the_proof() {
        assert_eq!(Slowness::worst(&[1, 2, 3]).failover(), Duration::from_secs(6));
        let mut times = [(10, 0), (30, 0), (20, 0), (0, 100), (0, 300), (0, 200)].into_iter();
        let uneven = Slowness::of(&[1, 2, 3], || times.next().unwrap());
        assert_eq!((uneven.failover(), uneven.fastest_commit()), (Duration::from_millis(4_300), Duration::from_millis(110)));
        let equal = Slowness::equal(&[1, 2, 3], &mut StdRng::seed_from_u64(1));
        assert_eq!(equal.failover(), SLOW_FAILOVER + equal.fastest_commit() * SLOW_FAILOVER_FACTOR);
    }
}
