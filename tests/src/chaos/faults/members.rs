//! F21: members that come, change and leave under load. In most changes the leader or the member itself is killed. Some newcomers
//! die for good before they vote.
//!
//! Every variant ends with as many working voters as it found: other faults need them.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::sleep;

use crate::chaos::fault::Made;
use crate::chaos::limits::{LOST_IS_NOTICED, STRUCK_AFTER_MS, STRUCK_FOR_MS};
use crate::chaos::site::Site;
use crate::cluster::left_with;
use crate::members::{self, Wanted};

const EXIT_REMOVED: i32 = 4;

/// Weights that an operator gives.
const WEIGHTS: std::ops::RangeInclusive<u32> = 1..=4;

/// What one operator does.
struct Shift<'a> {
    site: &'a mut Site,
    random: &'a mut StdRng,
    told: Vec<String>,
}

/// A kill in the middle of a change.
struct Blow {
    hits_leader: bool,
    after: Duration,
    away: Duration,
}

/// Changes the members in one of the ways that the manual tells. The ways take turns, and each round begins with another.
pub(super) async fn change(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let way = site.changes % 7;
    site.changes += 1;
    let mut shift = Shift { site, random, told: Vec::new() };
    let variant = match way {
        0 => shift.relieves().await?,
        1 => shift.loses_a_replacement().await?,
        2 => shift.rises().await?,
        3 => shift.replaces().await?,
        4 => shift.loses_a_voter().await?,
        5 => shift.passes_by().await?,
        _ => shift.rests().await?,
    };
    let Shift { site, told, .. } = shift;
    let Some(variant) = variant else { return Ok(Made::not_run("all hosts of this round are taken")) };
    members::settled(&site.nodes).await.with_context(|| told.join("; "))?;
    Ok(Made::fired(variant, told.join("; ")))
}

impl Shift<'_> {
    /// A node joins without a vote, and is removed.
    async fn passes_by(&mut self) -> Result<Option<&'static str>> {
        let Some(new) = self.join(&[], Wanted::Joined).await? else { return Ok(None) };
        self.remove(new).await?;
        Ok(Some("a learner comes and goes"))
    }

    /// A node joins with a vote, and an old one is removed.
    async fn relieves(&mut self) -> Result<Option<&'static str>> {
        let old = self.old().await;
        let Some(_) = self.join(&["--vote"], Wanted::Vote(true)).await? else { return Ok(None) };
        self.remove(old).await?;
        Ok(Some("a voter joins, another leaves"))
    }

    /// A node joins, is promoted, and an old one is demoted and then removed.
    async fn rises(&mut self) -> Result<Option<&'static str>> {
        let Some(new) = self.join(&[], Wanted::Joined).await? else { return Ok(None) };
        self.make(new, Wanted::Vote(true)).await?;
        let old = self.old().await;
        self.make(old, Wanted::Vote(false)).await?;
        self.remove(old).await?;
        Ok(Some("one promoted, one demoted"))
    }

    /// A node dies for good, and a new one takes its place. The old one must not come back.
    async fn replaces(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(1) {
            return Ok(None);
        }
        let old = self.dies().await?;
        self.take_place_of(old, old).await?;
        Ok(Some("a dead node replaced"))
    }

    /// A node dies for good, and so does its replacement. The operator takes that one back, and starts another.
    async fn loses_a_replacement(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(2) {
            return Ok(None);
        }
        let old = self.dies().await?;
        let (lost, had_vote) = self.lose(&["--replace", &old.to_string()]).await?;
        if had_vote {
            self.take_place_of(lost, old).await?;
            return Ok(Some("a replacement lost as it votes"));
        }
        self.take_back(lost).await?;
        self.take_place_of(old, old).await?;
        Ok(Some("a replacement lost before it votes"))
    }

    /// A node that is to become a fourth voter dies for good, and is removed.
    async fn loses_a_voter(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(1) {
            return Ok(None);
        }
        let (lost, had_vote) = self.lose(&["--vote"]).await?;
        self.take_back(lost).await?;
        Ok(Some(if had_vote { "a newcomer lost as it votes" } else { "a newcomer lost before it votes" }))
    }

    /// Kills a member for good.
    async fn dies(&mut self) -> Result<u64> {
        let old = self.old().await;
        self.site.kill(old).await?;
        self.site.nodes.remove(old);
        self.told.push(format!("node {old} died"));
        Ok(old)
    }

    /// A new node replaces the member with the id `record`. After that the disk of node `old` must be refused.
    async fn take_place_of(&mut self, record: u64, old: u64) -> Result<()> {
        self.join(&["--replace", &record.to_string()], Wanted::Vote(true)).await?.context("no host is left")?;
        members::settled(&self.site.nodes).await.with_context(|| self.told.join("; "))?;
        left_with(self.site.cluster.refused(old).await?, EXIT_REMOVED).with_context(|| format!("node {old} was replaced"))
    }

    /// Starts a new node, and kills it for good as soon as it is admitted. Returns its id, and whether it got its vote all the same.
    async fn lose(&mut self, how: &[&str]) -> Result<(u64, bool)> {
        let id = self.site.add().await?.context("no host is left")?;
        self.site.cluster.join(id, how)?;
        members::record(&self.site.nodes, id).await?;
        self.site.lose(id).await?;
        sleep(LOST_IS_NOTICED).await;
        let record = members::record(&self.site.nodes, id).await?;
        self.told.push(format!("node {id} was lost after its admission, {} a vote", if record.votes { "and" } else { "without" }));
        Ok((id, record.votes))
    }

    async fn take_back(&mut self, lost: u64) -> Result<()> {
        let took = members::change(&self.site.nodes, lost, Wanted::Gone).await.with_context(|| self.told.join("; "))?;
        self.told.push(format!("node {lost} {} after {took:.1?}", Wanted::Gone));
        Ok(())
    }

    /// A node is drained, gets another weight, and sells again.
    async fn rests(&mut self) -> Result<Option<&'static str>> {
        let (id, weight) = (self.old().await, self.random.random_range(WEIGHTS));
        for wanted in [Wanted::Drained(true), Wanted::Weight(weight), Wanted::Drained(false)] {
            self.make(id, wanted).await?;
        }
        Ok(Some("drained, weighed and resumed"))
    }

    /// The leader, or a random member.
    async fn old(&mut self) -> u64 {
        let any = self.site.any(self.random);
        if self.random.random() { members::leader(&self.site.nodes).await.unwrap_or(any) } else { any }
    }

    /// Starts a new node, and sends it buyers once it is what it wants to be. `None` if there is no host for it.
    async fn join(&mut self, how: &[&str], wanted: Wanted) -> Result<Option<u64>> {
        let Some(id) = self.site.add().await? else { return Ok(None) };
        self.site.cluster.join(id, how)?;
        self.make(id, wanted).await?;
        self.site.welcome(id).await?;
        Ok(Some(id))
    }

    async fn remove(&mut self, id: u64) -> Result<()> {
        self.make(id, Wanted::Gone).await?;
        self.site.farewell(id).await
    }

    /// Changes a member. In two of three cases somebody is killed meanwhile, and comes back.
    async fn make(&mut self, id: u64, wanted: Wanted) -> Result<()> {
        let ms = |random: &mut StdRng, range| Duration::from_millis(random.random_range(range));
        let (after, away) = (ms(self.random, STRUCK_AFTER_MS), ms(self.random, STRUCK_FOR_MS));
        let blow = (self.random.random_range(0..3) > 0).then(|| Blow { hits_leader: self.random.random(), after, away });
        let nodes = Arc::clone(&self.site.nodes);
        let (took, struck) = tokio::join!(members::change(&nodes, id, wanted), strike(self.site, id, blow));
        let struck = struck?;
        let took = took.with_context(|| format!("{}{struck}", self.told.join("; ")))?;
        self.told.push(format!("node {id} {wanted} after {took:.1?}{struck}"));
        Ok(())
    }
}

/// Kills the leader or node `id`, unless it has left already, and starts it again. Returns what happened.
async fn strike(site: &mut Site, id: u64, blow: Option<Blow>) -> Result<String> {
    let Some(Blow { hits_leader, after, away }) = blow else { return Ok(String::new()) };
    sleep(after).await;
    let victim = if hits_leader { members::leader(&site.nodes).await } else { Some(id) };
    let Some(victim) = victim else { return Ok(String::new()) };
    if !site.cluster.is_running(victim)? {
        return Ok(String::new());
    }
    site.cluster.kill(victim).await?;
    sleep(away).await;
    site.cluster.spawn(victim)?;
    let who = if hits_leader { "the leader, " } else { "" };
    Ok(format!(" ({who}node {victim} killed at {after:.1?} for {away:.1?})"))
}
