//! The end of a part: every order that was promised is there, and every unit can be sold.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::operator::Audit;
use holdfast_harness::sale::{Sale, SalePlan};
use holdfast_harness::{checks, ledger};

use super::book::Book;
use super::limits::LAST_UNITS;
use super::row::{Row, Table};
use super::site::Site;
use super::wares::{self, JUDGED, MANY};
use crate::start::Verdict;

/// Ends the load, and adds the rows that every part has.
pub(super) async fn close(site: Site, table: &mut Table) -> Result<(Cluster, Book)> {
    let Site { cluster, load, .. } = site;
    let mut book = load.end().await?;
    // The newest member has most of its history from others.
    let newest = cluster.up().into_iter().next_back().context("no node runs")?;
    let many = many(&cluster, cluster.admin(newest), &book).await?;
    let last = last_units(&cluster, &mut book).await?;
    let judged = checks::all(&cluster, JUDGED, &book.judged).await;
    table.rows.extend([
        Row::count("accepted orders lost", many.lost, 0),
        Row::count("orders that no buyer placed", many.invented, 0),
        Row::count("orders without a yes", book.denied().values().sum(), 0),
        Row::count("units oversold", last.saturating_sub(LAST_UNITS).try_into()?, 0),
        Row::count("units stranded", (many.stranded + LAST_UNITS.saturating_sub(last)).try_into()?, 0),
        Row::holds("oracle, audits and digests agree", judged.err().as_ref()),
    ]);
    table.notes.push(format!("{} orders, {} sent again {:?}", book.placed.len(), book.sent_again(), book.again));
    if !book.denied().is_empty() {
        table.notes.push(format!("without a yes: {:?}", book.denied()));
    }
    Ok((cluster, book))
}

/// Prints the table and stops the cluster. Its directory stays if a promise was broken.
pub(super) async fn end(mut cluster: Cluster, mut table: Table) -> Result<Table> {
    if table.verdict() == Verdict::Violated {
        cluster.keep();
        table.notes.push(format!("kept: {}", cluster.dir().display()));
    }
    print!("{table}");
    cluster.end().await?;
    Ok(table)
}

/// The orders of the SKU with most of them.
struct Many {
    lost: usize,
    invented: usize,
    /// Units in slices of nodes that do not run.
    stranded: u64,
}

async fn many(cluster: &Cluster, admin: SocketAddr, book: &Book) -> Result<Many> {
    let listed = ledger::read(admin, MANY).await?;
    let listed: BTreeSet<&str> = listed.iter().map(|entry| &*entry.id).collect();
    let accepted: BTreeSet<&str> = book.accepted(false).collect();
    let audit = Audit::of(admin, MANY).await?;
    audit.ensure_conserved()?;
    ensure!(audit.sold() == listed.len() as u64, "{} orders are listed, and the audit says {audit:?}", listed.len());
    let up = cluster.up();
    let stranded = audit.slices.iter().filter(|(node, _)| !up.contains(node)).map(|(_, units)| units).sum();
    Ok(Many { lost: accepted.difference(&listed).count(), invented: listed.difference(&accepted).count(), stranded })
}

/// Leaves a few units of the judged SKU, and lets more buyers come than there are. Returns how many units they got.
async fn last_units(cluster: &Cluster, book: &mut Book) -> Result<u64> {
    let up = cluster.up();
    let left = wares::leave_last_units(cluster.admin(up[0])).await?;
    let report = Sale::begin(cluster.apis_up(), SalePlan::new(JUDGED, usize::try_from(2 * left)?).named("last")).finish().await?;
    let bought = report.acknowledged_count() as u64;
    book.judged.orders.extend(report.orders);
    Ok(bought)
}
