//! The leader is killed at every step of every change of members. Afterwards the node is started again, and the cluster gets no
//! other help.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_harness::cluster::left_with;
use holdfast_harness::limits::{POLL_EVERY, STOPPED_WITHIN};
use holdfast_harness::members::Wanted;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::limits::{ASKED_WITHIN, CHANGED_WITHIN};
use super::members;
use super::row::{Row, Table, tell};
use super::site::Site;
use super::steps::Steps;
use super::{ChangesPlan, closing};

const EXIT_REMOVED: i32 = 4;
const FOUNDERS: u64 = 3;

/// What a joining node logs when the cluster has accepted it.
const ADMITTED: &str = "this node is admitted to the cluster";

/// A change of a member that is no founder, so that a majority is left without the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MemberAction {
    Join,
    Promote,
    Demote,
    Weigh,
    Drain,
    Replace,
    Remove,
}

const MEMBER_ACTIONS: [MemberAction; 7] = [
    MemberAction::Join,
    MemberAction::Promote,
    MemberAction::Demote,
    MemberAction::Weigh,
    MemberAction::Drain,
    MemberAction::Replace,
    MemberAction::Remove,
];

/// When the leader is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KillPoint {
    /// While it is being asked.
    Asked,
    /// When it has accepted the change.
    Accepted,
    /// When it announces this step, counted from 1.
    Step(usize),
}

struct Kills {
    site: Site,
    /// The member that is no founder.
    guest: Option<u64>,
    notes: Vec<String>,
    longest: Duration,
    count: usize,
}

/// Kills the leader at each moment of each change.
pub(super) async fn run(turn: &Turn, plan: &ChangesPlan) -> Result<Table> {
    let site = Site::open(turn, ClusterOptions::new(&plan.program), plan.during_kills).await?;
    let mut kills = Kills { site, guest: None, notes: Vec::new(), longest: Duration::ZERO, count: 0 };
    let stuck = kills.all(plan.all_moments).await.err();
    let Kills { site, notes, longest, count, .. } = kills;
    let title = format!("the leader killed {count} times during changes of members, at {:.0} orders/s", plan.during_kills);
    let mut table = Table { title, notes, ..Table::default() };
    table.rows.push(Row::holds("every change completes by itself", stuck.as_ref()));
    table.rows.push(Row::time("the slowest, from the kill on", longest, CHANGED_WITHIN));
    let (cluster, _) = closing::close(site, &mut table).await?;
    closing::end(cluster, table).await
}

impl Kills {
    async fn all(&mut self, all_moments: bool) -> Result<()> {
        for act in MEMBER_ACTIONS {
            let moments = [KillPoint::Asked, KillPoint::Accepted].into_iter().chain((1..).map(KillPoint::Step));
            for moment in moments.skip(usize::from(!all_moments)) {
                let happened = self.kill(act, moment).await.with_context(|| format!("{act:?}, leader killed at {moment:?}"))?;
                if !happened {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Whether the change had such a moment.
    async fn kill(&mut self, act: MemberAction, moment: KillPoint) -> Result<bool> {
        let old = self.prepare(act).await?;
        let leader = self.founder_leads().await?;
        let mut steps = Steps::from_now_on(&self.site.cluster.log(leader))?;
        let (node, wish, mut asked) = self.begin(act, old, leader)?;
        let (mut answered, mut step) = (false, String::new());
        match moment {
            KillPoint::Asked => {}
            KillPoint::Accepted => {
                (&mut asked).await??;
                answered = true;
            }
            KillPoint::Step(number) => {
                tokio::select! {
                    reached = steps.reached(number) => step = reached?,
                    done = async { members::done(&self.site.cluster, node, wish).await } => {
                        done?;
                        asked.await??;
                        self.finish(act, old, node).await?;
                        return Ok(false);
                    }
                }
            }
        }
        self.site.cluster.kill(leader).await?;
        let killed = Instant::now();
        self.site.cluster.spawn(leader)?;
        if !answered {
            asked.await??;
        }
        members::done(&self.site.cluster, node, wish).await?;
        let took = killed.elapsed();
        self.site.cluster.ready(leader).await?;
        self.finish(act, old, node).await?;
        (self.longest, self.count) = (self.longest.max(took), self.count + 1);
        let line = format!("{act:?}, killed at {moment:?}: complete after {} {step}", tell(took));
        println!("{}", line.trim_end());
        self.notes.push(line);
        Ok(true)
    }

    /// Makes the guest what the change needs, and returns it.
    async fn prepare(&mut self, act: MemberAction) -> Result<Option<u64>> {
        if act == MemberAction::Join {
            if let Some(guest) = self.guest.take() {
                members::change(&self.site.cluster, guest, Wanted::Gone).await?;
                self.gone(guest).await?;
            }
            return Ok(None);
        }
        let guest = match self.guest {
            Some(guest) => guest,
            None => self.invite().await?,
        };
        let wish = match act {
            MemberAction::Promote => Wanted::Vote(false),
            MemberAction::Demote | MemberAction::Replace | MemberAction::Remove => Wanted::Vote(true),
            MemberAction::Join | MemberAction::Weigh | MemberAction::Drain => Wanted::Drained(false),
        };
        members::change(&self.site.cluster, guest, wish).await?;
        Ok(Some(guest))
    }

    async fn invite(&mut self) -> Result<u64> {
        let cluster = &mut self.site.cluster;
        let guest = cluster.add()?;
        cluster.join(guest, &[])?;
        cluster.ready(guest).await?;
        members::done(cluster, guest, Wanted::Joined).await?;
        self.guest = Some(guest);
        self.site.list_all_but(&[]);
        Ok(guest)
    }

    /// With a founder as leader the kill leaves the changed member alive.
    async fn founder_leads(&self) -> Result<u64> {
        let leader = self.site.cluster.leader().await?;
        if leader <= FOUNDERS {
            return Ok(leader);
        }
        members::let_lead(&self.site.cluster, 1).await?;
        self.site.cluster.leader().await
    }

    /// Asks for the change, at a founder that does not lead. Returns whose state shows that it is complete, and the request.
    fn begin(&mut self, act: MemberAction, old: Option<u64>, leader: u64) -> Result<(u64, Wanted, JoinHandle<Result<()>>)> {
        let cluster = &mut self.site.cluster;
        if matches!(act, MemberAction::Join | MemberAction::Replace) {
            let node = cluster.add()?;
            let old = old.map(|old| old.to_string());
            let more: Vec<&str> = old.as_ref().map_or_else(Vec::new, |old| vec!["--replace", old]);
            cluster.join(node, &more)?;
            return Ok((node, Wanted::Joined, tokio::spawn(with_members(cluster.log(node)))));
        }
        let node = old.context("there is no guest")?;
        let wish = match act {
            MemberAction::Promote => Wanted::Vote(true),
            MemberAction::Demote => Wanted::Vote(false),
            MemberAction::Drain => Wanted::Drained(true),
            MemberAction::Remove => Wanted::Gone,
            // Another one each time.
            MemberAction::Weigh | MemberAction::Join | MemberAction::Replace => {
                Wanted::Weight(if self.count.is_multiple_of(2) { 2 } else { 3 })
            }
        };
        let by = (1..=FOUNDERS).find(|id| *id != leader).context("no other founder")?;
        Ok((node, wish, tokio::spawn(members::ask(cluster.admin(by), node, wish))))
    }

    /// Notes who is the guest now, and sends the buyers to the nodes that sell.
    async fn finish(&mut self, act: MemberAction, old: Option<u64>, node: u64) -> Result<()> {
        match act {
            MemberAction::Join | MemberAction::Replace => {
                self.site.cluster.ready(node).await?;
                self.guest = Some(node);
            }
            MemberAction::Remove => self.guest = None,
            MemberAction::Promote | MemberAction::Demote | MemberAction::Weigh | MemberAction::Drain => {}
        }
        let drained = (act == MemberAction::Drain).then_some(node);
        if let Some(old) = old.filter(|_| matches!(act, MemberAction::Replace | MemberAction::Remove)) {
            self.gone(old).await?;
        }
        self.site.list_all_but(drained.as_slice());
        Ok(())
    }

    async fn gone(&mut self, node: u64) -> Result<()> {
        left_with(self.site.cluster.left(node, STOPPED_WITHIN).await?, EXIT_REMOVED)
    }
}

/// Returns when a joining node is admitted.
async fn with_members(log: PathBuf) -> Result<()> {
    let until = Instant::now() + ASKED_WITHIN;
    while !std::fs::read_to_string(&log).is_ok_and(|text| text.contains(ADMITTED)) {
        ensure!(Instant::now() < until, "the new node was not admitted within {ASKED_WITHIN:?}");
        sleep(POLL_EVERY).await;
    }
    Ok(())
}
