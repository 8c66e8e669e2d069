//! Removes seating plans, adds them again, makes them pictures, and checks each outcome. The ledger reads a snapshot after every such change.

use holdfast_inventory::{
    Inventory, Label, Millis, MonotonicTime, OperatorCommand, Plan, Row, SettingsPatch, SkuId, SkuOption, UpkeepDone, UpkeepRefusal,
};

use crate::World;
use crate::ledger::Ledger;
use crate::tally::{Operation, Seen, Tally};
use crate::violation::{Checked, hold};

impl World {
    /// Takes the plan of all maps, or one that no SKU ever has. In the second half of a run it retires the SKUs with a map too.
    pub(super) fn change_plans(&mut self) {
        let row = Row { name: "spare".into(), seats: vec!["1".into()], at: Vec::new() };
        let spare = Plan::labelled([row].into(), [Label::Stage { text: None, at: [0, 0] }].into()).expect("a plain plan");
        let plan = self.plan.seat_plan().filter(|_| self.random.chance(750)).unwrap_or(spare);
        if self.now.since(MonotonicTime(0)) >= Millis(self.plan.lasts.0 / 2) {
            for map in self.head.skus().filter(|sku| sku.has_plan()).map(|sku| sku.id).collect::<Vec<_>>() {
                self.retire_from(map, true);
            }
        }
        if self.random.chance(200) {
            let pictured = self.head.skus().find(|sku| sku.settings.options.picture().is_some()).map(|sku| sku.id);
            let (sku, picture) = pictured.map_or_else(|| (self.any_goods(), Some(plan.id())), |sku| (sku, None));
            self.set(Operation::ChangePlans, sku, SettingsPatch::default(), SkuOption::Picture(picture));
        } else if self.random.chance(if self.head.plan(plan.id()).is_some() { 100 } else { 600 }) {
            self.command(Operation::ChangePlans, &plan.command());
        } else {
            let forget_names = self.random.chance(700);
            self.operate_with(Operation::ChangePlans, OperatorCommand::RemovePlan { plan: plan.id(), forget_names });
        }
    }
}

impl Ledger {
    /// Takes any command of upkeep.
    pub(super) fn note_plans(
        &mut self,
        command: &OperatorCommand,
        result: Result<UpkeepDone, UpkeepRefusal>,
        head: &Inventory,
        tally: &mut Tally,
    ) -> Checked {
        let (shop, plans, used) = (self.offers.at(head.last_index()), &mut self.changes.plans, self.changes.used_plan);
        let due = match *command {
            OperatorCommand::RemovePlan { plan, forget_names } => {
                let users: Vec<SkuId> = self.maps.skus().filter(|_| used == Some(plan)).collect();
                let pictured = shop.all().find(|(_, offer)| offer.settings.options.picture() == Some(plan)).map(|(sku, _)| sku);
                match (pictured.as_ref().or_else(|| users.iter().find(|sku| shop.get(**sku).is_some())), users.first()) {
                    _ if !plans.contains(&plan) => Err(UpkeepRefusal::UnknownPlan),
                    (Some(&sku), _) => Err(UpkeepRefusal::PlanInUse { sku }),
                    (_, Some(&sku)) if !forget_names => Err(UpkeepRefusal::PlanHasNames { sku }),
                    (_, former) => {
                        tally.saw(if former.is_some() { Seen::UsedPlanRemoved } else { Seen::SparePlanRemoved });
                        Ok(plans.remove(&plan))
                    }
                }
            }
            OperatorCommand::AddPlan(ref rows) | OperatorCommand::AddLabelledPlan { ref rows, .. } => {
                let labels = if let OperatorCommand::AddLabelledPlan { labels, .. } = command { labels.clone() } else { [].into() };
                let plan = Plan::labelled(rows.clone(), labels).expect("a plain plan").id();
                if !plans.contains(&plan) && head.more_params().max_plans_bytes == 1 {
                    Err(UpkeepRefusal::PlansFull)
                } else {
                    if !plans.contains(&plan) && used == Some(plan) {
                        tally.saw(Seen::PlanAddedAgain);
                    }
                    Ok(plans.insert(plan))
                }
            }
            _ => return Ok(()),
        };
        hold!(PlansKept, result.map(|done| done.changed) == due, "{command:?} comes to {result:?}, not {due:?}");
        hold!(PlansKept, head.plans().map(|plan| plan.id()).eq(plans.iter().copied()), "the state has other plans than {plans:?}");
        for map in self.maps.skus() {
            let seating = head.seating(map).map(|seating| (seating.route(), seating.plan.is_removed()));
            let due = (self.maps.route(map), !used.is_some_and(|plan| plans.contains(&plan)));
            hold!(PlansKept, seating == Some(due), "route and loss of names of {map} are {seating:?}, not {due:?}");
        }
        Ok(())
    }
}
