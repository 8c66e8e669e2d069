//! `AddPlan`: makes a plan of seats known, so that SKUs can name it. Adding it again changes nothing.

use std::sync::Arc;

use crate::state::Inventory;
use crate::{Label, Plan, Row, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn add_plan(&mut self, rows: &Arc<[Row]>, labels: Arc<[Label]>) -> Result<UpkeepDone, UpkeepRefusal> {
        let plan = Plan::labelled(Arc::clone(rows), labels).map_err(|_| UpkeepRefusal::BadPlan)?;
        if self.plan(plan.id()).is_none() && self.maps.plans_bytes() + plan.bytes() as u64 > self.more_params.max_plans_bytes {
            return Err(UpkeepRefusal::PlansFull);
        }
        // Carry out.
        Ok(UpkeepDone { changed: self.maps.add_plan(plan), ..UpkeepDone::default() })
    }
}
