//! F28 to F31, F33 to F39, F43, F45 and F49 to F51: what operators and shops do all the time, beside the faults of a round. All but
//! certificates and backups are workloads of `holdfast-workload`.
//!
//! A routine begins each of its acts during a fault. What it was promised is checked at once where that is possible, and again at the end of
//! the round. Only then does it count as fired.

pub(super) mod backups;
mod catching_up;
mod certificates;
mod follower;
mod restored_seats;
mod restores;

use std::sync::Arc;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use holdfast_workload::closing::Feed;
use holdfast_workload::{Feature, Workload, lock, past};

use super::authority::Authority;
use super::crowd::Crowd;
use super::fault::FaultKind::{self, F28, F29, F30, F31, F33, F34, F35, F36, F37, F38, F39, F43, F45, F49, F50, F51};
use super::fault::Made;
use super::limits::{BETWEEN_SALES, PAST};
use super::plan::RoundPlan;
use super::site::Site;
use super::tally::Tally;
use crate::turn::Turn;

const FEATURES: [(FaultKind, Feature); 21] = [
    (F49, Feature::Archive),
    (F28, Feature::Keys),
    (F30, Feature::Line),
    (F33, Feature::Payments),
    (F34, Feature::Presales),
    (F35, Feature::Choices),
    (F35, Feature::Phases),
    (F36, Feature::OldOrders),
    (F37, Feature::Settings),
    (F38, Feature::Retiring),
    (F39, Feature::Erasures),
    (F43, Feature::Seats),
    (F43, Feature::SeatLine),
    (F45, Feature::Changes),
    (F45, Feature::Money),
    (F45, Feature::Books),
    (F45, Feature::Offers),
    (F45, Feature::SeatOffers),
    (F45, Feature::Checkouts),
    (F50, Feature::Mishaps),
    (F51, Feature::Entered),
];

/// The routines of a round, and what they did.
#[derive(Debug)]
pub struct Routines {
    crowd: Arc<Crowd>,
    authority: Option<Arc<Authority>>,
    command: backups::Operator,
    /// The sales of each feature so far, or its first violation.
    workloads: Vec<(FaultKind, Feature, Result<Vec<Workload>>)>,
    certificates: Result<Vec<Made>>,
    backups: Result<Vec<backups::Taken>>,
}

async fn ask_for_keys(site: &mut Site, crowd: &Crowd) -> Result<()> {
    site.protection.ask_for_keys(&site.cluster).await?;
    if let Some(keys) = &site.protection.keys {
        crowd.shop_key.get_or_init(|| keys.shop.clone());
    }
    Ok(())
}

impl Routines {
    /// Those of this plan, in a cluster that has just opened.
    ///
    /// A cluster remembers an order for two minutes at least. So for a past its nodes first run with clocks that are behind, and sell. Then
    /// all of them restart with true clocks. To the cluster and to the oracle that is a long stop.
    pub async fn open(plan: &RoundPlan, site: &mut Site, crowd: &Arc<Crowd>) -> Result<Routines> {
        // Off loopback nothing works without keys. Elsewhere the past is sold without them.
        if plan.on_cables {
            ask_for_keys(site, crowd).await?;
        }
        let mut workloads = Vec::new();
        for (kind, feature) in FEATURES.into_iter().filter(|(kind, _)| plan.has(*kind)) {
            let has_past = matches!(kind, F36 | F39 | F45 | F49 | F51)
                && !matches!(feature, Feature::Offers | Feature::SeatOffers | Feature::Checkouts);
            workloads.push((kind, feature, Ok(if has_past { vec![feature.open(crowd, 0).await?] } else { Vec::new() })));
        }
        if plan.has_past() {
            site.cluster.stop_all().await?;
            crowd.recorder.skip(PAST);
            site.cluster.start_all().await?;
            past::is_forgotten(crowd).await?;
        }
        if plan.has(F28) && !plan.on_cables {
            ask_for_keys(site, crowd).await?;
        }
        let (authority, command) = (site.protection.authority.clone(), backups::Operator::new(site));
        Ok(Routines { crowd: Arc::clone(crowd), authority, command, workloads, certificates: Ok(Vec::new()), backups: Ok(Vec::new()) })
    }

    /// Returns when the round is over and each has completed its last act.
    pub async fn run(&mut self, plan: &RoundPlan) {
        let workloads = std::mem::take(&mut self.workloads).into_iter();
        (self.workloads, self.certificates, self.backups) = tokio::join!(
            join_all(workloads.map(async |(kind, feature, past)| (kind, feature, self.sell(feature, past).await))),
            async { if plan.has(F29) { certificates::renew(self).await } else { Ok(Vec::new()) } },
            async { if plan.has(F31) { backups::take(self).await } else { Ok(Vec::new()) } },
        );
    }

    /// Plays what the past has opened, or one sale after another.
    async fn sell(&self, feature: Feature, past: Result<Vec<Workload>>) -> Result<Vec<Workload>> {
        let (mut past, mut played) = (past?, Vec::new());
        while self.crowd.turn(if played.is_empty() { 0..1 } else { BETWEEN_SALES }).await {
            let number = played.len() as u64 + u64::from(matches!(feature, Feature::Choices | Feature::Offers));
            let mut workload = if let Some(past) = past.pop() { past } else { feature.open(&self.crowd, number).await? };
            workload.play().await?;
            played.push(workload);
        }
        Ok(played)
    }

    /// The checks that come before the end of the feed.
    pub async fn settle(&mut self) {
        let members = self.crowd.nodes.ids();
        self.check_each(async |workload| workload.settle(&members).await).await;
    }

    async fn check_each(&mut self, check: impl AsyncFn(&Workload) -> Result<()>) {
        for (.., sales) in &mut self.workloads {
            let mut checked = Ok(());
            for workload in sales.iter().flatten() {
                checked = checked.and(check(workload).await);
            }
            if let Err(wrong) = checked {
                *sales = Err(wrong);
            }
        }
    }

    /// Checks the rest against the change feeds, and counts what has happened.
    pub async fn check(mut self, plan: &RoundPlan, turn: &Turn, site: &Site, feeds: &[(u64, Feed)], tally: &mut Tally) {
        self.check_each(async |workload| workload.check(feeds).await).await;
        tally.note_all(F39, self.check_exports().await.map(|()| Vec::new()));
        for (kind, feature, sales) in self.workloads {
            let notes = lock(&self.crowd.notes);
            if sales.is_ok() && notes.proved.contains(&feature) {
                for ((_, act), times) in notes.counts.iter().filter(|((of, _), _)| *of == Some(feature)) {
                    (0..*times).for_each(|_| tally.made(kind, &Made::fired(act, "")));
                }
            } else {
                tally.note(kind, sales.map(|sales| Made::not_run(format!("{} sales of {feature:?} showed nothing", sales.len()))));
            }
        }
        let backups = async { restores::check(turn, site, &self.crowd, &self.backups?, &feeds[0].1).await }.await;
        for (kind, made) in [(F29, self.certificates), (F31, backups)] {
            if plan.has(kind) && made.as_ref().is_ok_and(Vec::is_empty) {
                tally.note(kind, Ok(Made::not_run("the round ended before its first act")));
            }
            tally.note_all(kind, made);
        }
    }

    /// No node exports a text of an erased guest.
    async fn check_exports(&self) -> Result<()> {
        let erased = self.crowd.recorder.erased();
        for node in self.crowd.nodes.all().into_iter().filter(|_| erased.iter().any(|name| name.starts_with(past::GUEST))) {
            let export = self.command.run(&[node], &["order", "export", "--sku", past::GALA]).await?;
            ensure!(export.code == Some(0) && export.stdout.contains(past::GUEST), "the export lacks the other guests: {export:?}");
            ensure!(past::name_in(export.stdout.as_bytes(), &erased).is_none(), "I5: node {} exports an erased name: {export:?}", node.id);
        }
        Ok(())
    }
}
