//! The past of a round: orders and buyers that the cluster has forgotten when the faults begin.
//!
//! A cluster remembers an order for two minutes at least. So its nodes first run with clocks that are behind, and sell. Then all of them
//! restart with true clocks. To the cluster and to the oracle that is a long stop.

use std::sync::Arc;

use anyhow::Result;
use tokio::sync::watch;

use super::{Routines, admin, erasures, old_orders};
use crate::chaos::buyer::Bought;
use crate::chaos::crowd::Crowd;
use crate::chaos::fault::FaultKind;
use crate::chaos::limits::{PAST, QUIET_WITHIN};
use crate::chaos::plan::Plan;
use crate::chaos::recorder::Recorder;
use crate::chaos::site::Site;
use crate::http::Call;
use crate::wait;

/// What is left of the past.
#[derive(Debug, Default)]
pub struct Past {
    pub(super) orders: Vec<Bought>,
    pub(super) guests: Vec<erasures::Guest>,
}

impl Past {
    /// Sells in a cluster that has just opened, and brings it to the present. Fails unless it then remembers no order.
    pub async fn live(plan: &Plan, site: &mut Site, recorder: &Arc<Recorder>, seed: u64) -> Result<Past> {
        if !plan.has_past() {
            return Ok(Past::default());
        }
        let crowd = Crowd::new(Arc::clone(recorder), Arc::clone(&site.nodes), None, Some(plan), seed);
        let routines = Routines::new(plan, site, &crowd, watch::Sender::new(true).subscribe());
        let orders = routines.if_planned(FaultKind::F36, old_orders::sell(&routines)).await.transpose()?.unwrap_or_default();
        let guests = routines.if_planned(FaultKind::F39, erasures::invite(&routines)).await.transpose()?.unwrap_or_default();
        site.cluster.stop_all().await?;
        recorder.skip(PAST);
        site.cluster.start_all().await?;
        let remembered =
            async || routines.insist(admin, &Call::get("/v1/cluster/settings")).await.ok()?.json().ok()?["remembered_orders"].as_u64();
        wait::until("the past to be forgotten", QUIET_WITHIN, async || remembered().await.filter(|orders| *orders == 0)).await?;
        Ok(Past { orders, guests })
    }
}
