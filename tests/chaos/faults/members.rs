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
use crate::chaos::limits::{KILLED_IN_CHANGE_AFTER_MS, KILLED_IN_CHANGE_FOR_MS, LOST_IS_NOTICED};
use crate::chaos::site::Site;
use crate::cluster::left_with;
use crate::members::{self, Wanted};

const EXIT_REMOVED: i32 = 4;

/// Weights that an operator gives.
const WEIGHTS: std::ops::RangeInclusive<u32> = 1..=4;

/// What one operator does.
struct Operator<'a> {
    site: &'a mut Site,
    random: &'a mut StdRng,
    steps: Vec<String>,
}

/// A kill in the middle of a change.
struct PlannedKill {
    hits_leader: bool,
    after: Duration,
    away: Duration,
}

/// Changes the members in one of the ways that the manual tells. The ways take turns, and each round begins with another.
pub(super) async fn change(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let way = site.changes % 7;
    site.changes += 1;
    let mut operator = Operator { site, random, steps: Vec::new() };
    let variant = match way {
        0 => operator.add_voter_and_remove_another().await?,
        1 => operator.lose_replacement().await?,
        2 => operator.promote_and_demote().await?,
        3 => operator.replace_dead_node().await?,
        4 => operator.lose_new_voter().await?,
        5 => operator.add_and_remove_learner().await?,
        _ => operator.drain_and_resume().await?,
    };
    let Operator { site, steps, .. } = operator;
    let Some(variant) = variant else { return Ok(Made::not_run("all hosts of this round are taken")) };
    members::settled(&site.nodes).await.with_context(|| steps.join("; "))?;
    Ok(Made::fired(variant, steps.join("; ")))
}

impl Operator<'_> {
    /// A node joins without a vote, and is removed.
    async fn add_and_remove_learner(&mut self) -> Result<Option<&'static str>> {
        let Some(new) = self.join(&[], Wanted::Joined).await? else { return Ok(None) };
        self.remove(new).await?;
        Ok(Some("a learner comes and goes"))
    }

    /// A node joins with a vote, and an old one is removed.
    async fn add_voter_and_remove_another(&mut self) -> Result<Option<&'static str>> {
        let old = self.pick_member().await;
        let Some(_) = self.join(&["--vote"], Wanted::Vote(true)).await? else { return Ok(None) };
        self.remove(old).await?;
        Ok(Some("a voter joins, another leaves"))
    }

    /// A node joins, is promoted, and an old one is demoted and then removed.
    async fn promote_and_demote(&mut self) -> Result<Option<&'static str>> {
        let Some(new) = self.join(&[], Wanted::Joined).await? else { return Ok(None) };
        self.change_member(new, Wanted::Vote(true)).await?;
        let old = self.pick_member().await;
        self.change_member(old, Wanted::Vote(false)).await?;
        self.remove(old).await?;
        Ok(Some("one promoted, one demoted"))
    }

    /// A node dies for good, and a new one takes its place. The old one must not come back.
    async fn replace_dead_node(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(1) {
            return Ok(None);
        }
        let old = self.kill_for_good().await?;
        self.replace_member(old, old).await?;
        Ok(Some("a dead node replaced"))
    }

    /// A node dies for good, and so does its replacement. The operator takes that one back, and starts another.
    async fn lose_replacement(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(2) {
            return Ok(None);
        }
        let old = self.kill_for_good().await?;
        let (lost, had_vote) = self.admit_and_kill(&["--replace", &old.to_string()]).await?;
        if had_vote {
            self.replace_member(lost, old).await?;
            return Ok(Some("a replacement lost as it votes"));
        }
        self.remove_lost(lost).await?;
        self.replace_member(old, old).await?;
        Ok(Some("a replacement lost before it votes"))
    }

    /// A node that is to become a fourth voter dies for good, and is removed.
    async fn lose_new_voter(&mut self) -> Result<Option<&'static str>> {
        if !self.site.has_hosts_for(1) {
            return Ok(None);
        }
        let (lost, had_vote) = self.admit_and_kill(&["--vote"]).await?;
        self.remove_lost(lost).await?;
        Ok(Some(if had_vote { "a newcomer lost as it votes" } else { "a newcomer lost before it votes" }))
    }

    /// Kills a member for good.
    async fn kill_for_good(&mut self) -> Result<u64> {
        let old = self.pick_member().await;
        self.site.kill(old).await?;
        self.site.nodes.remove(old);
        self.steps.push(format!("node {old} died"));
        Ok(old)
    }

    /// A new node replaces the member with the id `record`. After that the disk of node `old` must be refused.
    async fn replace_member(&mut self, record: u64, old: u64) -> Result<()> {
        self.join(&["--replace", &record.to_string()], Wanted::Vote(true)).await?.context("no host is left")?;
        members::settled(&self.site.nodes).await.with_context(|| self.steps.join("; "))?;
        left_with(self.site.cluster.refused(old).await?, EXIT_REMOVED).with_context(|| format!("node {old} was replaced"))
    }

    /// Starts a new node, and kills it for good as soon as it is admitted. Returns its id, and whether it got its vote all the same.
    async fn admit_and_kill(&mut self, how: &[&str]) -> Result<(u64, bool)> {
        let id = self.site.add().await?.context("no host is left")?;
        self.site.cluster.join(id, how)?;
        members::record(&self.site.nodes, id).await?;
        self.site.lose(id).await?;
        sleep(LOST_IS_NOTICED).await;
        let record = members::record(&self.site.nodes, id).await?;
        self.steps.push(format!("node {id} was lost after its admission, {} a vote", if record.votes { "and" } else { "without" }));
        Ok((id, record.votes))
    }

    async fn remove_lost(&mut self, lost: u64) -> Result<()> {
        let took = members::change(&self.site.nodes, lost, Wanted::Gone).await.with_context(|| self.steps.join("; "))?;
        self.steps.push(format!("node {lost} {} after {took:.1?}", Wanted::Gone));
        Ok(())
    }

    /// A node is drained, gets another weight, and sells again.
    async fn drain_and_resume(&mut self) -> Result<Option<&'static str>> {
        let (id, weight) = (self.pick_member().await, self.random.random_range(WEIGHTS));
        for wanted in [Wanted::Drained(true), Wanted::Weight(weight), Wanted::Drained(false)] {
            self.change_member(id, wanted).await?;
        }
        Ok(Some("drained, weighed and resumed"))
    }

    /// The leader, or a random member.
    async fn pick_member(&mut self) -> u64 {
        let any = self.site.any(self.random);
        if self.random.random() { members::leader(&self.site.nodes).await.unwrap_or(any) } else { any }
    }

    /// Starts a new node, and sends it buyers once it is what it wants to be. `None` if there is no host for it.
    async fn join(&mut self, how: &[&str], wanted: Wanted) -> Result<Option<u64>> {
        let Some(id) = self.site.add().await? else { return Ok(None) };
        self.site.cluster.join(id, how)?;
        self.change_member(id, wanted).await?;
        self.site.welcome(id).await?;
        Ok(Some(id))
    }

    async fn remove(&mut self, id: u64) -> Result<()> {
        self.site.end_hold_of(id).await?;
        self.change_member(id, Wanted::Gone).await?;
        self.site.farewell(id).await
    }

    /// Changes a member. In two of three cases somebody is killed meanwhile, and comes back.
    async fn change_member(&mut self, id: u64, wanted: Wanted) -> Result<()> {
        let ms = |random: &mut StdRng, range| Duration::from_millis(random.random_range(range));
        let (after, away) = (ms(self.random, KILLED_IN_CHANGE_AFTER_MS), ms(self.random, KILLED_IN_CHANGE_FOR_MS));
        let planned_kill = (self.random.random_range(0..3) > 0).then(|| PlannedKill { hits_leader: self.random.random(), after, away });
        let nodes = Arc::clone(&self.site.nodes);
        let (took, killed) = tokio::join!(members::change(&nodes, id, wanted), kill_and_restart(self.site, id, planned_kill));
        let killed = killed?;
        let took = took.with_context(|| format!("{}{killed}", self.steps.join("; ")))?;
        self.steps.push(format!("node {id} {wanted} after {took:.1?}{killed}"));
        Ok(())
    }
}

/// Kills the leader or node `id`, unless it has left already, and starts it again. Returns what happened.
async fn kill_and_restart(site: &mut Site, id: u64, planned_kill: Option<PlannedKill>) -> Result<String> {
    let Some(PlannedKill { hits_leader, after, away }) = planned_kill else { return Ok(String::new()) };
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
