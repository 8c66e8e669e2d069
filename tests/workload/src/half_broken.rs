//! What a cluster owes its buyers and operators while the links of one node half work. The driver makes the fault, and heals nothing meanwhile.
//!
//! * I35: the sound nodes sell soon, and go on. A leader that they have replaced does not come back.
//! * I36: if the other node sells nothing, it says that it is not ready, and the alarms of `status` name the cause.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use holdfast_client::api::alarms::{cluster_alarms, health_alarms};
use holdfast_client::api::{ClusterHealth, ClusterStatus};
use rand::RngExt;
use tokio::time::{Instant, sleep};

use crate::limits::{BLAMED_WITHIN, HALF_BROKEN_ATTEMPT, HALF_BROKEN_PAUSE, SOUND_SELL_WITHIN};
use crate::shop::HELD;
use crate::{Actor, Request};

/// A lasting fault of all links between one node and the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handicap {
    /// Packets of more than [`LARGEST_PACKET`](crate::limits::LARGEST_PACKET) bytes are lost.
    LosesLarge,
    /// It receives nothing.
    Deaf,
    /// Nothing that it sends arrives.
    Mute,
    /// Connections to it carry nothing; its own work.
    PortClosed,
    /// Its own connections carry nothing; those to it work.
    CannotDial,
    /// A round trip takes this long.
    Slow(Duration),
    /// So many bytes a second pass in each direction.
    Thin(u64),
}

impl Handicap {
    /// Half of the delays are near the leader's lease, where heartbeats still arrive and nothing commits.
    pub fn draw(random: &mut impl RngExt) -> Self {
        match random.random_range(0..10) {
            0 | 1 => Self::LosesLarge,
            2 => Self::Deaf,
            3 => Self::Mute,
            4 => Self::PortClosed,
            5 => Self::CannotDial,
            6 => Self::Slow(Duration::from_millis(random.random_range(190..300))),
            7 => Self::Slow(Duration::from_millis(random.random_range(50..=1_000))),
            _ => Self::Thin(4_000 << random.random_range(0..6)),
        }
    }

    /// Its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::LosesLarge => "loses-large-packets",
            Self::Deaf | Self::Mute => "one-way-packets",
            Self::PortClosed | Self::CannotDial => "one-way-connections",
            Self::Slow(_) => "slow-links",
            Self::Thin(_) => "thin-links",
        }
    }

    /// Whether an alarm names this fault of `node`.
    pub fn is_named(self, node: u64, alarm: &str) -> bool {
        let words = match self {
            Self::LosesLarge => format!("link to node {node} carries small messages but no large ones"),
            Self::Deaf | Self::Mute => format!("node {node} does not respond"),
            Self::PortClosed => format!("cannot connect to node {node}, only the other way round"),
            Self::CannotDial => format!("node {node} cannot connect to this node, only the other way round"),
            Self::Slow(_) => format!("a round trip to node {node} takes"),
            // A full queue delays small messages too, and large ones may never arrive.
            Self::Thin(_) => return alarm.contains(&format!("to node {node} ")) && alarm.contains("link"),
        };
        alarm.contains(&words)
    }
}

/// Orders at every node from now until the cause must be named. Returns what happened, in words.
pub async fn demand(actor: &Actor, handicap: Handicap, broken: u64, sound: &[u64]) -> Result<String> {
    let (began, told) = (Instant::now(), format!("{handicap:?} at node {broken}"));
    let sales = join_all(sound.iter().map(|node| longest_pause(actor, *node, began)));
    let (pauses, own_pause, leaders, was_unready) =
        tokio::join!(sales, longest_pause(actor, broken, began), leaders(actor, sound[0], began), was_unready(actor, broken, began));
    let longest = pauses.iter().copied().max().unwrap_or_default();
    ensure!(longest <= SOUND_SELL_WITHIN, "I35: with {told}, nodes {sound:?} sold nothing for {pauses:.2?}; leaders {leaders:?}");
    ensure!(!leaders.iter().skip(1).any(|leader| *leader == broken), "I35: with {told}, the leaders were {leaders:?}");

    let sells = own_pause < BLAMED_WITHIN;
    if !sells && is_ready(actor, broken).await {
        // It may have caught up a moment ago. Then it said so until then, and sells from now on.
        let has_recovered = was_unready && longest_pause(actor, broken, Instant::now()).await <= SOUND_SELL_WITHIN;
        ensure!(has_recovered, "I36: with {told}, that node sells nothing and says that it is ready");
    }
    if !sells || !matches!(handicap, Handicap::Slow(_) | Handicap::Thin(_)) {
        let cluster: ClusterStatus = actor.get(&Request::get("/v1/cluster").admin().at(sound[0])).await?;
        let health: ClusterHealth = actor.get(&Request::get("/v1/cluster/health").admin().at(sound[0])).await?;
        let alarms = [cluster_alarms(&cluster), health_alarms(&cluster, &health)].concat();
        ensure!(alarms.iter().any(|alarm| handicap.is_named(broken, alarm)), "I36: no alarm names {told}: {alarms:#?}");
    }
    Ok(format!("{told}: leaders {leaders:?}, the sound nodes paused for {longest:.2?}, and it for {own_pause:.2?}"))
}

/// The longest time in which a node acknowledges no new order, from `began` until [`BLAMED_WITHIN`] later.
pub async fn longest_pause(actor: &Actor, node: u64, began: Instant) -> Duration {
    let (buyer, mut sold_at, mut longest) = (actor.fork(), began, Duration::ZERO);
    while began.elapsed() < BLAMED_WITHIN {
        let wish = buyer.wish(None, &[(HELD, 1)], true).within(HALF_BROKEN_ATTEMPT);
        let is_sold = buyer.attempt(node, &wish).await.is_ok_and(|answer| answer.is_ok());
        longest = longest.max(sold_at.elapsed());
        if is_sold {
            sold_at = Instant::now();
        }
        sleep(HALF_BROKEN_PAUSE).await;
    }
    longest.max(sold_at.elapsed())
}

async fn is_ready(actor: &Actor, node: u64) -> bool {
    actor.attempt(node, &Request::get("/readyz")).await.is_ok_and(|answer| answer.is_ok())
}

/// Whether the node was not ready at some time in the second half.
async fn was_unready(actor: &Actor, node: u64, began: Instant) -> bool {
    sleep(BLAMED_WITHIN / 2).await;
    while began.elapsed() < BLAMED_WITHIN {
        if !is_ready(actor, node).await {
            return true;
        }
        sleep(HALF_BROKEN_PAUSE).await;
    }
    false
}

/// The leaders that a node names, one after the other.
async fn leaders(actor: &Actor, node: u64, began: Instant) -> Vec<u64> {
    let mut leaders = Vec::new();
    while began.elapsed() < BLAMED_WITHIN {
        let answer = actor.attempt(node, &Request::get("/v1/cluster").admin()).await;
        leaders.extend(answer.ok().and_then(|answer| answer.expect::<ClusterStatus>(200).ok()?.leader));
        leaders.dedup();
        sleep(HALF_BROKEN_PAUSE).await;
    }
    leaders
}
