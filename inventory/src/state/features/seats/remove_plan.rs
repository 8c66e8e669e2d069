//! `RemovePlan`: deletes a seating plan, so that it no longer counts towards the limit on the total size of plans. No live SKU may use the
//! plan, either for its seats or as its picture (an overview of the venue that is only displayed).
//!
//! Orders store their seats as numbers, so counts, journeys and cancels by quantity work without the plan. Only seat names need it. Adding
//! the same plan again restores the names, because a plan's id is the hash of its content.

use crate::planted::planted;
use crate::state::Inventory;
use crate::{PlanId, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn remove_plan(&mut self, id: PlanId, forget_names: bool) -> Result<UpkeepDone, UpkeepRefusal> {
        self.plan(id).ok_or(UpkeepRefusal::UnknownPlan)?;
        if let Some(sku) = self.skus.records().find(|sku| !sku.removed && sku.settings.options.picture() == Some(id)) {
            return Err(UpkeepRefusal::PlanInUse { sku: sku.id });
        }
        let users = self.skus.records().filter(|sku| sku.settings.options.plan() == Some(id));
        let was_used = match users.min_by_key(|sku| sku.removed) {
            Some(sku) if !sku.removed => return Err(UpkeepRefusal::PlanInUse { sku: sku.id }),
            Some(sku) if !forget_names => return Err(UpkeepRefusal::PlanHasNames { sku: sku.id }),
            user => user.is_some(),
        };

        // Validation is done: change the state.
        self.maps.remove_plan(id);
        planted!(ForgetPlanId => let was_used = false);
        if was_used {
            self.maps.note_removed(id);
        }
        Ok(UpkeepDone { changed: true, ..UpkeepDone::default() })
    }
}
