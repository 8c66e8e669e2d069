//! Caches the JSON of recently requested seating plans, plain and compressed.
//!
//! Anybody may read a plan, and serializing a stadium takes milliseconds and a megabyte. So all requests share one copy. Cache misses are
//! serialized one at a time in a lane, which limits their processor time.

use std::collections::VecDeque;
use std::sync::Mutex;

use bytes::Bytes;
use holdfast_inventory::PlanId;
use holdfast_node_process::locks::locked;

use super::lane::Lane;
use crate::limits::MAX_PLAN_BODIES;
use crate::reply::Reply;
use crate::reply::compressed::Compressed;

/// The cached bodies, oldest first.
pub(crate) struct PlanBodies {
    kept: Mutex<VecDeque<(PlanId, Compressed)>>,
    writer: Lane,
}

impl Default for PlanBodies {
    fn default() -> Self {
        Self { kept: Mutex::default(), writer: Lane::new(1, 1) }
    }
}

impl PlanBodies {
    /// The JSON of a seating plan. On a cache miss, `write` makes it on a blocking thread.
    pub(crate) async fn of(&self, plan: PlanId, write: impl FnOnce() -> Bytes + Send + 'static) -> Result<Compressed, Reply> {
        if let Some(body) = self.find(plan) {
            return Ok(body);
        }
        let turn = self.writer.turn_in_time(plan).await?;
        if let Some(body) = self.find(plan) {
            return Ok(body);
        }
        let body = turn.run(|| Compressed::new(write())).await?;
        let mut kept = locked(&self.kept);
        if kept.len() == MAX_PLAN_BODIES {
            kept.pop_front();
        }
        kept.push_back((plan, body.clone()));
        Ok(body)
    }

    fn find(&self, plan: PlanId) -> Option<Compressed> {
        locked(&self.kept).iter().find(|(id, _)| *id == plan).map(|(_, body)| body.clone())
    }
}
