//! `RemovePlan`: frees the room of a plan that no live SKU has as its plan or picture.
//!
//! Orders have the numbers of their seats, so counts, journeys and cancels by quantity need no plan. Only the names do. Adding the plan again
//! brings them back, because its id is its hash.

use crate::planted::{self, Planted};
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

        // Carry out.
        self.maps.remove_plan(id);
        if was_used && !planted::is(Planted::ForgetPlanId) {
            self.maps.note_removed(id);
        }
        Ok(UpkeepDone { changed: true, ..UpkeepDone::default() })
    }
}
