//! The last units of a round: all units of the small SKUs can be bought, and then every node reports them as sold out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::join_all;
use holdfast_workload::shop::SHUT;
use tokio::time::{Instant, sleep};

use super::crowd::Crowd;
use super::limits::BOUGHT_OUT_WITHIN;
use super::probe;
use super::shop;
use crate::limits::{ATTEMPT_WITHIN, POLL_EVERY};
use crate::nodes::Node;

/// Buys all units of the SKUs that are not restocked. Returns what could not be bought or is not reported as sold out.
pub(super) async fn buy_out(crowd: &Arc<Crowd>) -> Vec<String> {
    let small = shop::wares(crowd).into_iter().filter(|ware| !ware.is_sale() && !shop::KEPT.contains(&&*ware.sku));
    join_all(small.map(async |ware| empty(crowd, &ware.sku).await.err())).await.into_iter().flatten().collect()
}

/// Orders a unit of the stopped and resumed SKU at every node. Returns the nodes that do not sell it.
pub(super) async fn resumed(crowd: &Arc<Crowd>) -> Vec<String> {
    let mut silent = Vec::new();
    for node in crowd.nodes.all() {
        silent.extend(probe::serves(crowd, node, (SHUT, ATTEMPT_WITHIN)).await.err().map(|told| format!("I20: after a stop {told}")));
    }
    silent
}

/// Buys single units at random nodes until every node has answered "sold out" since the last sale.
async fn empty(crowd: &Crowd, sku: &str) -> Result<u64, String> {
    let (mut said, mut last, mut bought) = (BTreeSet::new(), BTreeMap::new(), 0);
    let mut wish = crowd.wish(None, &[(sku, 1)], true);
    let mut deadline = Instant::now() + BOUGHT_OUT_WITHIN;
    let nodes = crowd.nodes.all();
    while said.len() < nodes.len() {
        if Instant::now() > deadline {
            return Err(format!("I18: {sku} is not sold out after {bought} more units; last answers by node: {last:?}"));
        }
        let silent: Vec<Node> = nodes.iter().copied().filter(|node| !said.contains(&node.id)).collect();
        let node = crowd.any(&silent);
        match crowd.attempt(node.id, &wish).await {
            Ok(answer) if answer.is_ok() => {
                bought += 1;
                said.clear();
                last.clear();
                wish = crowd.wish(None, &[(sku, 1)], true);
                deadline = Instant::now() + BOUGHT_OUT_WITHIN;
            }
            Ok(answer) if answer.is("sold-out") => {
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
