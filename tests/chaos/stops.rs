//! Stops and resumes the sale of a SKU. No unit may be sold while it is stopped.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_client::api::{SaleState, SkuInfo};
use holdfast_client::oracle::{Ledger, Name};
use holdfast_workload::limits::ASKED_WITHIN;
use holdfast_workload::shop::SHUT;
use serde_json::json;
use tokio::sync::watch;
use tokio::time::Instant;

use super::limits::{BETWEEN_STOPS_MS, OPENED_FOR_GOOD, STOPPED_FOR_MS};
use crate::http::Call;
use crate::limits::{ATTEMPT_WITHIN, POLL_EVERY};
use crate::nodes::{Lines, Nodes};

/// The sale was stopped from after log index `after` until `until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stop {
    after: u64,
    until: u64,
}

/// The operator who stops the sale.
#[derive(Debug)]
pub struct Doorkeeper {
    nodes: Arc<Nodes>,
    lines: Lines,
    /// Time of the last unanswered attempt to resume, which may still take effect.
    doubtful: Option<Instant>,
}

impl Doorkeeper {
    /// Asks these nodes.
    pub fn new(nodes: Arc<Nodes>) -> Doorkeeper {
        Doorkeeper { nodes, lines: Lines::default(), doubtful: None }
    }

    /// Stops and resumes the sale until `stop` is set, and leaves it open. Returns the confirmed stops.
    pub async fn keep(mut self, mut stop: watch::Receiver<bool>) -> Result<Vec<Stop>> {
        let mut stops = Vec::new();
        while !wait(&mut stop, BETWEEN_STOPS_MS).await {
            let is_certain = self.doubtful.is_none_or(|at| at.elapsed() > OPENED_FOR_GOOD);
            if let Some(after) = self.set(SaleState::Closed).await {
                wait(&mut stop, STOPPED_FOR_MS).await;
                let until = self.look().await.filter(|sku| sku.state == SaleState::Closed).map(|sku| sku.index);
                stops.extend(until.filter(|until| is_certain && after < *until).map(|until| Stop { after, until }));
            }
            self.set(SaleState::Open).await;
        }
        // An unanswered stop may take effect late.
        let until = Instant::now() + OPENED_FOR_GOOD;
        self.set(SaleState::Open).await.context("a stopped sale cannot be resumed")?;
        while Instant::now() < until {
            if self.look().await.is_some_and(|sku| sku.state == SaleState::Closed) {
                self.set(SaleState::Open).await.context("a stopped sale cannot be resumed")?;
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
        Ok(stops)
    }

    /// Stops or resumes the sale. Returns the log index at which a node reports the new state.
    async fn set(&mut self, to: SaleState) -> Option<u64> {
        let call = Call::post(format!("/v1/skus/{}/{}", SHUT, if to == SaleState::Open { "open" } else { "close" }), &json!({}));
        let mut attempts = self.nodes.attempts(ASKED_WITHIN);
        while let Some(node) = attempts.next().await {
            let admin = self.lines.at(node.admin);
            if admin.ready(ATTEMPT_WITHIN).await.is_ok() {
                let told = admin.send(&call, ATTEMPT_WITHIN).await.ok().filter(|answer| answer.status == 200);
                if let Some(sku) = told.and_then(|answer| serde_json::from_slice::<SkuInfo>(&answer.body).ok()) {
                    return Some(sku.index);
                }
                if to == SaleState::Open {
                    self.doubtful = Some(Instant::now());
                }
            }
        }
        None
    }

    async fn look(&mut self) -> Option<SkuInfo> {
        let admin = self.lines.at(self.nodes.pick().admin);
        let answer = admin.send(&Call::get(format!("/v1/skus/{SHUT}")), ATTEMPT_WITHIN).await.ok()?;
        serde_json::from_slice(&answer.body).ok()
    }
}

/// Waits for a random time, or until `stop` is set; then returns true.
async fn wait(stop: &mut watch::Receiver<bool>, ms: std::ops::Range<u64>) -> bool {
    let pause = Duration::from_millis(rand::random_range(ms));
    tokio::time::timeout(pause, stop.wait_for(|stop| *stop)).await.is_ok()
}

/// Orders of the SKU `shut` that were accepted while its sale was stopped.
pub fn sold_meanwhile(stops: &[Stop], ledger: &Ledger, shut: Name) -> Vec<String> {
    let mut told = Vec::new();
    for order in ledger.orders().iter().filter(|order| order.lines.iter().any(|line| line.sku == shut)) {
        if let Some(stop) = stops.iter().find(|stop| stop.after < order.index && order.index <= stop.until) {
            told.push(format!("sold while the sale was stopped, {stop:?}: {order:?}"));
        }
    }
    told
}

#[cfg(test)]
mod tests {
    use holdfast_client::oracle::{LedgerOrder, Line, Names};

    use super::*;

    #[test]
    fn an_order_behind_a_stop_and_before_its_end_is_told() {
        let (mut names, mut ledger) = (Names::default(), Ledger::default());
        let (id, buyer, sku) = (names.number("o"), names.number("ann"), names.number(SHUT));
        let lines = [Line { sku, units: 1 }];
        ledger.accept(LedgerOrder {
            id,
            index: 7,
            at_ms: 0,
            expires_at_ms: None,
            buyer,
            lines: lines.into(),
            node: 1,
            key: None,
            content: None,
        });
        let told = |after, until| sold_meanwhile(&[Stop { after, until }], &ledger, sku).len();
        assert_eq!([told(7, 9), told(6, 7), told(3, 6)], [0, 1, 0]);
        assert!(sold_meanwhile(&[Stop { after: 6, until: 7 }], &ledger, buyer).is_empty());
    }
}
