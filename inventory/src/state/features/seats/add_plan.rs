//! `AddPlan`: registers a seating plan, so that SKUs can refer to it. Adding the same plan again changes nothing.

use std::sync::Arc;

use crate::state::Inventory;
use crate::{Label, Plan, Row, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn add_plan(&mut self, rows: &Arc<[Row]>, labels: Arc<[Label]>) -> Result<UpkeepDone, UpkeepRefusal> {
        let plan = Plan::labelled(Arc::clone(rows), labels).map_err(|_| UpkeepRefusal::BadPlan)?;
        if self.plan(plan.id()).is_none() && self.maps.plans_bytes() + plan.bytes() as u64 > self.more_params.max_plans_bytes {
            return Err(UpkeepRefusal::PlansFull);
        }
        // Validation is done: change the state.
        Ok(UpkeepDone { changed: self.maps.add_plan(plan), ..UpkeepDone::default() })
    }
}
