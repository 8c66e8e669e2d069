//! One round: a new cluster, buyers, faults, and the judgement.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_client::oracle::{Judgement, Ledger};
use holdfast_inventory::Level;
use holdfast_workload::closing::{holds_end, judge};
use holdfast_workload::recorder::Book;
use holdfast_workload::shop::SHUT;
use holdfast_workload::upgrade;
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::time::Instant;

use super::buyout;
use super::closing;
use super::crowd::Crowd;
use super::fault::FaultKind;
use super::faults::{Surroundings, slow};
use super::limits::REMEMBERED_MS;
use super::machine::Machine;
use super::nemesis::Nemesis;
use super::plan::RoundPlan;
use super::revisit;
use super::routines::Routines;
use super::shop;
use super::site::Site;
use super::stops::{self, Doorkeeper};
use super::tally::Tally;
use crate::operator;
use crate::report::longest_gap;
use crate::turn::Turn;

/// The parameters of a round.
#[derive(Debug)]
pub struct Round<'a> {
    /// The right to run a cluster on this machine.
    pub turn: &'a Turn,
    /// The program under test.
    pub program: &'a str,
    /// Which faults this machine allows.
    pub machine: &'a Machine,
    /// Its faults and its cluster.
    pub plan: &'a RoundPlan,
    /// Time with faults.
    pub lasting: Duration,
    /// Decides what buyers do.
    pub seed: u64,
    /// Orders that they start in a second.
    pub rate: u32,
}

impl Round<'_> {
    /// Runs the round and adds violations to the tally. If there are any, all data and logs are kept.
    pub async fn play(&self, nemesis: &mut Nemesis, tally: &mut Tally) -> Result<()> {
        // The time of a loop device would add to that of a slow disk.
        let on_disks = self.machine.no_disks.is_none() && !self.plan.has(FaultKind::F32);
        let mut site = Site::prepare(self.turn, self.program, self.plan, on_disks).await?;
        let known = tally.violations.len();
        let played = Box::pin(self.play_at(&mut site, nemesis, tally)).await;
        if let Err(error) = &played {
            tally.violations.push(format!("the round ended early: {error:#}"));
        }
        tally.violations.extend(defects(&site));
        let is_killed = played.is_err() || self.seed % 2 == 1;
        tally.violations.extend(ended(&mut site, is_killed).await);
        if tally.violations.len() > known {
            println!("kept: {}", site.keep());
        } else {
            site.cluster.end().await?;
        }
        Ok(())
    }

    async fn rage(&self, site: &mut Site, nemesis: &mut Nemesis, around: &Surroundings, tally: &mut Tally) -> Result<()> {
        let until = Instant::now() + self.lasting;
        if self.plan.has(FaultKind::F32) {
            slow::endure(site, &around.crowd, until, &mut StdRng::seed_from_u64(self.seed), tally).await
        } else {
            nemesis.rage(site, around, until, tally).await
        }
    }

    /// A node with a secret neither makes nor takes a plain connection.
    async fn check_traffic(&self, site: &Site, tally: &mut Tally) -> Result<()> {
        let ([encrypted, plain], is_closed) = (site.links.connections(), operator::peers_encrypted(site.nodes.pick().admin).await?);
        tally.connections = [tally.connections[0] + encrypted, tally.connections[1] + plain];
        tally.rounds[usize::from(!is_closed)] += 1;
        let callers = site.links.plain_callers().clone();
        if self.plan.has_secret() && (!callers.is_empty() || !is_closed) {
            tally.violations.push(format!("a cluster with a secret takes plain connections, or these nodes made one: {callers:?}"));
        }
        Ok(())
    }

    async fn play_at(&self, site: &mut Site, nemesis: &mut Nemesis, tally: &mut Tally) -> Result<()> {
        site.open(self.plan).await?;
        let crowd = Crowd::new(Arc::clone(&site.nodes), Some(self.plan), self.seed);
        let (recorder, stop) = (&crowd.recorder, &crowd.wires.stop);
        let mut routines = Box::pin(Routines::open(self.plan, site, &crowd)).await?;
        shop::open(&crowd).await?;
        if self.plan.forgets() {
            recorder.book().history.found_with("cancel_window_ms", REMEMBERED_MS);
        }
        let began: Vec<_> = site.ids().into_iter().map(|id| (id, site.cluster.process_id(id))).collect();
        let buyers = tokio::spawn(Arc::clone(&crowd).come(self.rate));
        let keeper = tokio::spawn(shop::keep(Arc::clone(&crowd)));
        let doorkeeper = tokio::spawn(Doorkeeper::new(Arc::clone(&site.nodes)).keep(stop.subscribe()));
        let around = Surroundings { links: Arc::clone(&site.links), crowd: Arc::clone(&crowd) };

        let raging = async {
            let raged = self.rage(site, nemesis, &around, tally).await;
            stop.send_replace(true);
            raged
        };
        let (raged, ()) = tokio::join!(raging, Box::pin(routines.run(self.plan)));
        buyers.await.context("a buyer panicked")?;
        keeper.await.context("the operator panicked")?;
        let stops = doorkeeper.await.context("the doorkeeper panicked")?;
        note_silences(&recorder.book(), nemesis, tally);
        raged?;

        let whole: BTreeSet<u64> =
            began.into_iter().filter(|(id, process)| site.cluster.process_id(*id) == *process).map(|(id, _)| id).collect();
        let stops = stops?;
        tally.violations.extend(around.crowd.ask_again().await);
        tally.violations.extend(buyout::resumed(&around.crowd).await);
        holds_end(&crowd).await?;
        tally.violations.extend(buyout::buy_out(&crowd).await);
        tally.violations.extend(revisit::look_again(&crowd, self.seed).await.err().map(|wrong| format!("{wrong:#}")));
        if self.plan.holder().is_some() {
            upgrade::is_finished(&crowd, &site.ids(), Level::NEWEST.0).await?;
        }
        routines.settle().await;
        let (feeds, closing) = closing::close(&crowd, &whole).await?;
        self.check_traffic(site, tally).await?;
        let ledger = &feeds.first().context("no ledger")?.1.ledger;
        let sold = stops::sold_meanwhile(&stops, ledger, recorder.name(SHUT));
        println!("{} stops of a sale, {} orders meanwhile", stops.len(), sold.len());
        tally.violations.extend(sold);
        routines.check(self.plan, self.turn, site, &feeds, tally).await;
        let (judged, (judgement, violations)) = (Instant::now(), judge(&crowd, &feeds, &closing));
        println!("{} calls and {} orders judged in {:.2?}", judgement.counts.calls, judgement.counts.orders, judged.elapsed());
        tally.add(&judgement.counts);
        tally.violations.extend(violations);
        if !judgement.holds() {
            write_down(site.cluster.dir(), &recorder.book(), ledger, &judgement)?;
        }
        Ok(())
    }
}

fn note_silences(book: &Book, nemesis: &mut Nemesis, tally: &mut Tally) {
    let acknowledged = &book.acknowledged_us;
    let (Some(first), Some(last)) = (acknowledged.iter().min(), acknowledged.iter().max()) else { return };
    tally.lasted += Duration::from_micros(last - first);
    for when in nemesis.take_made() {
        let (from, to) = (Duration::from_micros(when.from_us), Duration::from_micros(when.to_us));
        let lasted = longest_gap(acknowledged.iter().copied().map(Duration::from_micros), from, to).unwrap_or(to.saturating_sub(from));
        tally.silent(lasted, &when.told);
        if when.killed_leader {
            tally.after_leader.push(lasted);
        }
    }
}

/// Panics and differing digests (I14) in the logs of all nodes, also of removed ones.
fn defects(site: &Site) -> Vec<String> {
    let told = |id: u64| {
        let log = std::fs::read(site.cluster.log(id)).map_or_default(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        defects_in(&log).into_iter().map(|line| format!("node {id}: {line}")).collect::<Vec<_>>()
    };
    site.cluster.ids().into_iter().flat_map(told).collect()
}

/// After a power cut sled may panic while it opens. That is no defect if the node has caught the panic, and reported damage.
fn defects_in(log: &str) -> Vec<&str> {
    let mut defects = Vec::new();
    for line in log.lines() {
        if line.contains("panicked at") || line.contains("have different states") {
            defects.push(line);
        } else if line.contains("was set aside") && line.contains("sled's recovery panicked") {
            defects.pop_if(|panic| panic.contains("/sled-"));
        }
    }
    defects
}

/// Kills or stops all nodes and runs `verify` on their directories (I15, I6), also on those of removed nodes. Returns what is wrong.
async fn ended(site: &mut Site, is_killed: bool) -> Vec<String> {
    let ended = if is_killed { site.cluster.kill_all().await } else { site.cluster.stop_all().await };
    let mut wrong: Vec<String> = ended.err().map(|error| format!("the nodes did not stop: {error:#}")).into_iter().collect();
    for id in site.cluster.ids().into_iter().filter(|id| !site.lost.contains(id)) {
        if let Err(error) = site.verify(id).await {
            wrong.push(format!("I15/I6: the directory of node {id}: {error:#}"));
        }
    }
    wrong
}

/// Writes all input of the oracle to text files.
fn write_down(dir: &Path, book: &Book, ledger: &Ledger, judgement: &Judgement) -> Result<()> {
    let mut calls = String::new();
    for call in book.history.calls() {
        writeln!(calls, "{}", book.history.tell(call))?;
    }
    for act in book.history.acts() {
        writeln!(calls, "{}", book.history.tell_act(act))?;
    }
    let mut entries = String::new();
    for entry in ledger.entries() {
        writeln!(entries, "{}", ledger.tell(entry, &book.history.names))?;
    }
    std::fs::write(dir.join("history.txt"), calls)?;
    std::fs::write(dir.join("ledger.txt"), entries)?;
    std::fs::write(dir.join("judgement.txt"), judgement.to_string())?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_panic_of_sled_that_was_reported_as_damage_is_no_defect() {
        let (of_sled, own) = ("panicked at /sled-0.34.7/src/serialization.rs:662:18:", "panicked at storage/src/lib.rs:1:1:");
        let reported = "the order log is damaged; it was set aside error=sled's recovery panicked";
        let logs = [[of_sled, reported], [own, reported], [of_sled, "serving"], [reported, of_sled]];
        assert_eq!(logs.map(|lines| defects_in(&lines.join("\n")).len()), [0, 1, 1, 1]);
    }
}
