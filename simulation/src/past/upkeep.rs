//! An operator changes settings and retires a SKU. Every step may be repeated, so all are taken again after the faults.

use holdfast_client::api::{ClusterSettings, paths};
use serde_json::json;

use super::{Checked, MATINEE, Past};
use crate::call::Call;
use crate::cluster::host;
use crate::limits::ATTEMPT_WITHIN;

/// The new settings. They refuse nothing that the buyers of a run do.
const MAX_ORDERS: u64 = 200_000;
const MAX_SKUS: u32 = 500;
const CANCEL_WINDOW_MS: u64 = 3_600_000;

impl Past<'_> {
    /// During the faults a step may stay without an answer. The next is not taken then.
    pub(super) async fn keep_up(&self, has_faults: bool) -> Checked {
        let settings = [
            (Call::patch(paths::SETTINGS, &json!({ "max_orders": MAX_ORDERS, "max_skus": MAX_SKUS })), &[200][..], "past-settings-changed"),
            (Call::patch(paths::SETTINGS, &json!({ "max_hold_ttl_ms": 1_000_000, "max_skus": 1 })), &[400], "past-settings-refused"),
            (Call::patch(paths::SETTINGS, &json!({ "cancel_window_ms": CANCEL_WINDOW_MS })), &[200], "past-settings-changed"),
        ];
        // Both are refused once the SKU is retired.
        let retiring = [
            (Call::post(format!("/v1/skus/{}/close", MATINEE.sku), &json!({})), &[200, 404][..], "past-sku-closed"),
            (Call::post(paths::fill(paths::RETIRE, MATINEE.sku), &json!({})), &[200, 404], "past-sku-retired"),
        ];
        tokio::try_join!(self.take_steps(&settings, has_faults), self.take_steps(&retiring, has_faults)).map(drop)
    }

    async fn take_steps(&self, steps: &[(Call, &[u16], &'static str)], has_faults: bool) -> Checked {
        for (call, expected, name) in steps {
            if has_faults {
                self.wait(0..30).await;
            }
            match self.insist(&call.clone().admin()).await {
                Some(answer) if expected[0] == answer.status && has_faults => self.count(name),
                Some(answer) if expected.contains(&answer.status) => {}
                None if has_faults => break,
                answer => return Err(format!("{call:?} comes to {answer:?}")),
            }
        }
        Ok(())
    }

    pub(super) async fn check_upkeep(&self, node: u64) -> Checked {
        let settings: ClusterSettings = self.read(node, &Call::get(paths::SETTINGS).admin()).await?;
        if (settings.max_orders, settings.max_skus, settings.cancel_window_ms) != (MAX_ORDERS, MAX_SKUS, CANCEL_WINDOW_MS) {
            return Err(format!("the settings are {settings:?}"));
        }
        match Call::get(paths::fill(paths::SKU, MATINEE.sku)).admin().ask(&host(node), ATTEMPT_WITHIN).await {
            Ok(answer) if answer.status == 404 => Ok(()),
            answer => Err(format!("a retired SKU reads {answer:?}")),
        }
    }
}
