//! A shop that confirms holds beside a crowd, through the Rust client and at the api listeners.
//!
//! Its holds are placed before the crowd comes, on a SKU of their own, so that it has as many to confirm however little the crowd buys.

use std::pin::pin;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, interval};

use super::key_is_refused;
use super::plan::Plan;
use crate::bench::limits::{AMPLE_STOCK, NEW_CLIENT_EVERY, SHOP_CONFIRM_EVERY, SHOP_HOLD_MARGIN, SHOP_HOLDS_AT_ONCE};
use crate::bench::report::{Confirms, Quantiles};
use crate::bench::session::Session;
use crate::bench::{BenchError, Histogram};
use crate::cluster_clock::millis;
use crate::{Client, ClientConfig, ClientError, OrderDraft};

pub(super) struct Shop {
    config: ClientConfig,
    client: Client,
    holds: Vec<String>,
}

impl Shop {
    /// Places enough holds to confirm for `time`, beginning after `lead`.
    pub(super) async fn open(session: &mut Session<'_>, plan: &Plan, lead: Duration, time: Duration) -> Result<Self, BenchError> {
        let nodes = &session.settings.nodes;
        let config = ClientConfig { admin: Vec::new(), credential: plan.key.clone().or(nodes.credential.clone()), ..nodes.clone() };
        let client = Client::new(config.clone())?;
        let sku = session.create_many(1, AMPLE_STOCK, millis(lead + time + SHOP_HOLD_MARGIN)).await?.remove(0);
        let names = session.names();
        let mut buyers = (0..).take_while(|number| SHOP_CONFIRM_EVERY * *number <= time).map(|number| names.buyer(number.into()));
        let mut holds = Vec::new();
        loop {
            let mut drafts: Vec<_> = buyers.by_ref().take(SHOP_HOLDS_AT_ONCE).map(|buyer| OrderDraft::new(buyer).line(&*sku, 1)).collect();
            if drafts.is_empty() {
                return Ok(Self { config, client, holds });
            }
            let explain = |error: ClientError| if error.code() == Some("unauthorized") { key_is_refused() } else { error };
            for placed in client.place_many_info(&mut drafts).await.map_err(explain)? {
                holds.push(placed?.id);
            }
        }
    }

    /// Confirms at a fixed rate until `crowd` is done, and then waits for the confirms that are under way.
    pub(super) async fn confirm_during<T>(mut self, crowd: impl Future<Output = T>) -> (T, Confirms) {
        let mut crowd = pin!(crowd);
        let mut tick = interval(SHOP_CONFIRM_EVERY);
        let mut calls = JoinSet::new();
        let output = loop {
            tokio::select! {
                output = &mut crowd => break output,
                due = tick.tick() => if let Some(id) = self.holds.pop() {
                    let is_new = calls.len() % NEW_CLIENT_EVERY == 0;
                    let client = if is_new { self.new_client(calls.len() / NEW_CLIENT_EVERY) } else { Ok(self.client.clone()) };
                    calls.spawn(async move { (is_new, confirm(client, &id, due).await) });
                },
            }
        };
        let mut confirms = Confirms::default();
        let mut running = Histogram::default();
        let mut new = Histogram::default();
        for (is_new, took) in calls.join_all().await {
            match took {
                Ok(took) if is_new => new.record(took),
                Ok(took) => running.record(took),
                Err(error) => *confirms.failed.entry(error.code().unwrap_or("no-answer").to_owned()).or_default() += 1,
            }
        }
        (output, Confirms { running_client: Quantiles::of(&running), new_client: Quantiles::of(&new), ..confirms })
    }

    /// The client of a process that has just started. It has no connection, and must read the cluster's time first.
    fn new_client(&self, number: usize) -> Result<Client, ClientError> {
        let mut config = self.config.clone();
        let first = number % config.api.len().max(1);
        config.api.rotate_left(first);
        Client::new(config)
    }
}

async fn confirm(client: Result<Client, ClientError>, id: &str, due: Instant) -> Result<Duration, ClientError> {
    client?.confirm_payment(id, &format!("pi_{id}")).await?;
    Ok(due.elapsed())
}
