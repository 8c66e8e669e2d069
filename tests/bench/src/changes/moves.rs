//! Members come and go under half the plateau: what buyers notice of it.

use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_harness::cluster::{Cluster, left_with};
use holdfast_harness::limits::STOPPED_WITHIN;
use holdfast_harness::members::{Wanted, list, slices_fit};
use holdfast_harness::nodes::Lines;
use holdfast_harness::operator::Audit;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use holdfast_harness::wait;
use tokio::time::{Instant, sleep};

use super::book::{Book, Span};
use super::limits::{BETWEEN, CHANGED_WITHIN, GAP, LADDER, P99_FACTOR, SLICES_FOLLOW_WITHIN, SPAN_AT_LEAST};
use super::members;
use super::row::{Row, Table, tell};
use super::site::Site;
use super::usage::Usage;
use super::wares::MANY;
use super::{ChangesPlan, closing};
use crate::generator;

const EXIT_REMOVED: i32 = 4;

/// One change, as the load saw it.
struct Change {
    what: String,
    span: Span,
    /// From the request until it was complete.
    took: Duration,
    /// From then on until the slices fitted the members.
    slices: Duration,
    /// Who used the processors in its span.
    cores: String,
}

/// The start of a change.
struct Began {
    at: Duration,
    usage: Usage,
}

struct Moves {
    site: Site,
    changes: Vec<Change>,
}

/// Adds two nodes, removes two with the leader, and replaces a dead one.
pub(super) async fn run(turn: &Turn, plan: &ChangesPlan) -> Result<Table> {
    let plateau = plateau(turn, &plan.program).await?;
    let rate = plateau * plan.part_of_plateau;
    let site = Site::open(turn, ClusterOptions::new(&plan.program), rate).await?;
    let (from, usage) = (site.load.now(), Usage::now(&site.cluster));
    sleep(plan.before).await;
    let before = Span { from, to: site.load.now() };
    let cores = Usage::now(&site.cluster).cores_since(&usage);
    let mut moves = Moves { site, changes: Vec::new() };
    moves.join().await?;
    moves.join().await?;
    let follower = moves.site.cluster.follower().await?;
    moves.remove(follower, "").await?;
    let leader = moves.site.cluster.leader().await?;
    moves.remove(leader, ", the leader,").await?;
    moves.replace_dead().await?;

    let Moves { site, changes } = moves;
    let title = format!("changes of members at {rate:.0} orders/s, of {plateau:.0} at the plateau");
    let mut table = Table { title, ..Table::default() };
    let (cluster, book) = closing::close(site, &mut table).await?;
    tell_all(&mut table, &book, before, &cores, &changes);
    closing::end(cluster, table).await
}

/// The most orders a second that three nodes take on this machine.
async fn plateau(turn: &Turn, program: &str) -> Result<f64> {
    let cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
    let report = generator::run(program, &cluster.nodes().all(), LADDER, 1).await?;
    cluster.end().await?;
    generator::figure(&report, "/plateau/per_second")
}

impl Moves {
    fn begin(&self) -> Began {
        Began { at: self.site.load.now(), usage: Usage::now(&self.site.cluster) }
    }

    async fn join(&mut self) -> Result<()> {
        let began = self.begin();
        let node = self.site.cluster.add()?;
        self.site.cluster.join(node, &["--vote"])?;
        self.site.cluster.ready(node).await?;
        self.site.list_all_but(&[]);
        members::done(&self.site.cluster, node, Wanted::Vote(true)).await?;
        self.note(format!("node {node} joins and votes"), began).await
    }

    async fn remove(&mut self, node: u64, who: &str) -> Result<()> {
        let began = self.begin();
        members::change(&self.site.cluster, node, Wanted::Drained(true)).await?;
        self.site.list_all_but(&[node]);
        self.note(format!("node {node}{who} is drained"), began).await?;
        let began = self.begin();
        members::change(&self.site.cluster, node, Wanted::Gone).await?;
        left_with(self.site.cluster.left(node, STOPPED_WITHIN).await?, EXIT_REMOVED)?;
        self.note(format!("node {node}{who} is removed"), began).await
    }

    async fn replace_dead(&mut self) -> Result<()> {
        let dead = self.site.cluster.follower().await?;
        self.site.cluster.kill(dead).await?;
        sleep(BETWEEN).await;
        let began = self.begin();
        let node = self.site.cluster.add()?;
        self.site.cluster.join(node, &["--replace", &dead.to_string()])?;
        self.site.cluster.ready(node).await?;
        self.site.list_all_but(&[]);
        members::done(&self.site.cluster, dead, Wanted::Gone).await?;
        self.note(format!("node {node} replaces node {dead}, which is dead"), began).await
    }

    /// Waits for the slices, and a moment more.
    async fn note(&mut self, what: String, Began { at: began, usage }: Began) -> Result<()> {
        let (took, done) = (self.site.load.now().saturating_sub(began), Instant::now());
        slices_follow(&self.site.cluster).await?;
        let slices = done.elapsed();
        sleep(SPAN_AT_LEAST.saturating_sub(self.site.load.now().saturating_sub(began))).await;
        let span = Span { from: began, to: self.site.load.now() };
        println!("{what}: {}, slices after {}", tell(took), tell(slices));
        let cores = Usage::now(&self.site.cluster).cores_since(&usage);
        self.changes.push(Change { what, span, took, slices, cores });
        sleep(BETWEEN).await;
        Ok(())
    }
}

async fn slices_follow(cluster: &Cluster) -> Result<()> {
    let admin = cluster.admin(*cluster.up().first().context("no node runs")?);
    let mut newest = None;
    let fit = wait::until("slices that fit the members", CHANGED_WITHIN, async || {
        let (list, audit) = (list(&cluster.nodes(), &mut Lines::default()).await?, Audit::of(admin, MANY).await.ok()?);
        let fits = slices_fit(&list, &audit.slices);
        newest = Some(audit);
        fits.then_some(())
    });
    fit.await.with_context(|| format!("{newest:?}"))
}

fn tell_all(table: &mut Table, book: &Book, before: Span, cores: &str, changes: &[Change]) {
    let usual = book.p99(before);
    let (mut p99, mut gap, mut slices) = (Duration::ZERO, Duration::ZERO, Duration::ZERO);
    table.notes.push(format!("before: p99 {}, longest gap {}; {cores}", tell(usual), tell(book.longest_gap(before))));
    for change in changes {
        let (own_p99, own_gap) = (book.p99(change.span), book.longest_gap(change.span));
        let figures = format!("p99 {}, longest gap {}, slices after {}", tell(own_p99), tell(own_gap), tell(change.slices));
        table.notes.push(format!("{}: {}, {figures}; {}", change.what, tell(change.took), change.cores));
        (p99, gap, slices) = (p99.max(own_p99), gap.max(own_gap), slices.max(change.slices));
    }
    table.rows.extend([
        Row::time("p99 of orders during a change", p99, usual.mul_f64(P99_FACTOR)).of_speed(),
        Row::time("longest gap between accepted orders", gap, GAP),
        Row::time("slices fit the members again", slices, SLICES_FOLLOW_WITHIN),
    ]);
}
