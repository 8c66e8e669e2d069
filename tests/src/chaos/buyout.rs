//! The last units of a round: all units of the small SKUs can be bought, and then every node reports them as sold out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::{Context, Result};
use holdfast_client::api::ProblemType;
use holdfast_client::oracle::Heard;
use rand::RngExt;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::crowd::Crowd;
use super::limits::BOUGHT_OUT_WITHIN;
use super::probe;
use super::recorder::Attempted;
use super::shop::{self, SHUT};
use crate::limits::{ATTEMPT_WITHIN, POLL_EVERY};
use crate::nodes::Node;

/// Buys all units of the SKUs that are not restocked. Returns what could not be bought or is not reported as sold out.
pub(super) async fn buy_out(crowd: &Arc<Crowd>) -> Result<Vec<String>> {
    let mut buyers = JoinSet::new();
    for (number, ware) in (0..).zip(shop::small(crowd.has_tour)) {
        buyers.spawn(empty(Arc::clone(crowd), number, ware.sku));
    }
    let mut stranded = Vec::new();
    while let Some(told) = buyers.join_next().await {
        stranded.extend(told.context("a buyer of the last units panicked")?.err());
    }
    Ok(stranded)
}

/// Orders a unit of the stopped and resumed SKU at every node. Returns the nodes that do not sell it.
pub(super) async fn resumed(crowd: &Arc<Crowd>) -> Vec<String> {
    let mut silent = Vec::new();
    for node in crowd.nodes.all() {
        silent
            .extend(probe::serves(crowd, 0, node, (SHUT.sku, ATTEMPT_WITHIN)).await.err().map(|told| format!("I20: after a stop {told}")));
    }
    silent
}

/// Buys single units at random nodes until every node has answered "sold out" since the last sale.
async fn empty(crowd: Arc<Crowd>, number: u64, sku: &'static str) -> Result<u64, String> {
    let mut buyer = crowd.buyer(format!("last-{sku}"), u64::MAX / 4 - number);
    let (mut said, mut last, mut bought) = (BTreeSet::new(), BTreeMap::new(), 0);
    let mut wish = buyer.wish(None, &[(sku, 1)], true);
    let mut deadline = Instant::now() + BOUGHT_OUT_WITHIN;
    let nodes = crowd.nodes.all();
    while said.len() < nodes.len() {
        if Instant::now() > deadline {
            return Err(format!("I18: {sku} is not sold out after {bought} more units; last answers by node: {last:?}"));
        }
        let silent: Vec<Node> = nodes.iter().copied().filter(|node| !said.contains(&node.id)).collect();
        let node = silent[buyer.random.random_range(0..silent.len())];
        match buyer.place_within(node, &wish, ATTEMPT_WITHIN).await {
            Attempted::Heard(Heard::Order { .. }, _) => {
                bought += 1;
                said.clear();
                last.clear();
                wish = buyer.wish(None, &[(sku, 1)], true);
                deadline = Instant::now() + BOUGHT_OUT_WITHIN;
            }
            Attempted::Heard(Heard::Refused { problem: ProblemType::SoldOut, .. }, _) => {
                said.insert(node.id);
            }
            heard => {
                last.insert(node.id, heard);
                sleep(POLL_EVERY).await;
            }
        }
    }
    Ok(bought)
}
