//! Gives some SKUs of a run a map. All maps have the same plan, which is mostly so small that it sells out.

use holdfast_inventory::{LateConfirm, Millis, Plan as SeatPlan, Row, SkuOption};

use crate::plan::{RunPlan, half_of};
use crate::random::Random;
use crate::tally::Operation;

impl RunPlan {
    /// Comes last, because a SKU with a plan must have no stock. The first goods always have a map on their path.
    pub(crate) fn draw_seats(&mut self, random: &mut Random) {
        // The first plan needs two words.
        self.rows = if random.chance(60) { vec![40, 3, 30] } else { (0..random.between(1, 4)).map(|_| random.between(1, 7)).collect() };
        if !self.uses_lines() && random.chance(100) {
            self.draw_lines(random, true);
        }
        if random.chance(700) {
            self.sell_freely();
        }
        self.draw_maps(random);
        if random.chance(500) {
            for (create, _) in &mut self.skus[self.sales..] {
                (create.settings.hold_ttl, create.settings.late_confirm) = (Some(Millis(15)), Some(LateConfirm::Reacquire));
            }
        }
        self.most_units = self.most_units.max(random.one([2, 3, 4]));
        self.operate_every = self.operate_every.min(Millis(5));
        self.operations.extend([Operation::Block, Operation::ReturnPart, Operation::Confirm]);
        self.operations.extend(half_of(random, &[Operation::Confirm, Operation::Release, Operation::Cancel, Operation::OtherBody]));
    }

    /// A sale comes before what lies in it.
    fn draw_maps(&mut self, random: &mut Random) {
        let (Some(plan), mut has_map) = (self.seat_plan(), Vec::<bool>::new()) else { return };
        // A train has no line.
        let chance_of_train = if self.uses_lines() { 100 } else { 500 };
        for (at, (create, options)) in self.skus.iter_mut().enumerate() {
            let is_under_map = options.sale().is_some_and(|sale| has_map[sale.0 as usize]);
            let gets_plan = !is_under_map && (at == self.sales || random.chance(500));
            has_map.push(is_under_map || gets_plan);
            if !gets_plan {
                continue;
            }
            create.stock = 0;
            options.set(SkuOption::Plan(plan.id()));
            if random.chance(chance_of_train) {
                options.set(SkuOption::Stops((0..random.between(2, 5)).map(|stop| format!("stop-{stop}").into_boxed_str()).collect()));
            }
        }
    }

    /// The plan of all its maps, if it has any.
    pub(crate) fn seat_plan(&self) -> Option<SeatPlan> {
        let row = |(number, seats): (usize, &u64)| Row {
            name: number.to_string().into(),
            seats: (0..*seats).map(|seat| seat.to_string().into_boxed_str()).collect(),
            at: Vec::new(),
        };
        let rows: Vec<Row> = self.rows.iter().enumerate().map(row).collect();
        self.has_seats().then(|| SeatPlan::new(rows).expect("a plain plan"))
    }

    /// Whether SKUs have maps.
    pub(crate) fn has_seats(&self) -> bool {
        !self.rows.is_empty()
    }
}
