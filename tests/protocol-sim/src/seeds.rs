//! Which features the run of a seed has.

use holdfast_inventory::{Level, Millis};

use super::plan::{RunPlan, SHOPS, half_of};
use super::random::Random;
use super::tally::{MemberAction, Operation};

/// The million seeds from this one on all have lines. Of the others one in eight has.
pub const LINES_FROM: u64 = 1_000_000_000;

/// The million seeds from this one on all have sales. Of the others, but for those with lines above, three in eleven have.
pub const SALES_FROM: u64 = 2_000_000_000;

/// The million seeds from this one on all cancel at any age. Of the others, but for the two ranges above, six in thirteen do.
pub const YEARS_FROM: u64 = 3_000_000_000;

/// The million seeds from this one on all have seats. Of the others, but for the three ranges above, four in seventeen have.
pub const SEATS_FROM: u64 = 4_000_000_000;

/// The million seeds from this one on all change what is sold. Of the others, but for the four ranges above, seven in 23 do.
pub const CHANGES_FROM: u64 = 6_000_000_000;

/// The million seeds from this one on all have remedies in a sale with a line. Outside the ranges above, the last 30 of each thousand do.
pub const REMEDIES_FROM: u64 = 7_000_000_000;

impl RunPlan {
    /// The run of a seed. Half of all seeds also use a random half of [`SHOPS`]. A quarter changes members, in a random half of the ways.
    /// The others leave 0 or 3 when divided by four, as do the oldest seeds in `regressions.rs`, which so stay the same.
    /// Ten seeds in 29 begin at the previous release's level, and seven of these upgrade during the faults.
    pub(super) fn of_seed(seed: u64, random: &mut Random) -> Self {
        let mut plan = Self::of(random);
        let is_new = !super::regressions::is_older(seed);
        let is_from = |first: u64| (first..first + 1_000_000).contains(&seed);
        if is_new {
            // Mostly so small that requests, faults and entries come between the pieces of a batch.
            plan.desk.settle_at_once = [1, 2, plan.desk.settle_at_once][(seed % 3) as usize];
        }
        let is_pinned = super::regressions::SEEDS.iter().any(|(pinned, _)| *pinned == seed);
        if !is_pinned && seed % 29 < 10 {
            plan.level = Level::PREVIOUS;
            plan.upgrade_after = (seed % 29 < 7).then(|| Millis(plan.lasts.0 * (seed % 29 + 1) / 8));
        }
        let is_reserved = is_pinned || [LINES_FROM, SALES_FROM, YEARS_FROM, SEATS_FROM, CHANGES_FROM].into_iter().any(is_from);
        if is_from(REMEDIES_FROM) || seed % 1_000 >= 970 && !is_reserved {
            plan.draw_remedies(random);
            return plan;
        }
        if matches!(seed % 4, 1 | 2) {
            plan.operations.extend(half_of(random, &SHOPS));
            // Only orders of several units can be returned in parts.
            plan.most_units = plan.most_units.max(random.one([1, 2, 4]));
        }
        if matches!(seed % 8, 1 | 6) {
            plan.acts = half_of(random, MemberAction::ALL);
            plan.act_every = Millis(random.one([10, 25, 60]));
            plan.loses_nodes = is_new && seed % 32 >= 16;
        }
        if seed % 8 == 5 || is_from(LINES_FROM) {
            plan.draw_lines(random, is_new && seed % 16 >= 8);
            // Runs with keys keep those in the policy.
            plan.operations.extend((plan.guards_lines() && seed % 5 != 4).then_some(Operation::RefuseBuyers));
        }
        if is_new && seed % 5 == 4 {
            plan.operations.extend([Operation::CreateKey, Operation::RevokeKey, Operation::Adjust]);
        }
        if is_new && seed % 7 < 2 && !seed.is_multiple_of(4) {
            plan.operations.extend([Operation::Pay, Operation::Pay, Operation::Release]);
        }
        if is_new && matches!(seed % 11, 1..=3) && !is_from(LINES_FROM) || is_from(SALES_FROM) {
            plan.draw_sales(random);
            if plan.entitles && seed % 2 == 1 {
                plan.leave_all_to_presales();
            }
        }
        let is_ordinary = !(super::regressions::is_before_years(seed) || is_from(LINES_FROM) || is_from(SALES_FROM));
        if is_ordinary && seed % 13 >= 7 || is_from(YEARS_FROM) {
            plan.draw_years(random);
        }
        if is_ordinary && !super::regressions::is_before_seats(seed) && !is_from(YEARS_FROM) && seed % 17 >= 13 || is_from(SEATS_FROM) {
            plan.draw_seats(random);
        }
        if seed % 19 >= 12 && !super::regressions::is_before_seats(seed) {
            plan.erase_paid_orders();
        }
        let is_plain = is_ordinary && !is_from(YEARS_FROM) && !is_from(SEATS_FROM) && !super::regressions::is_before_changes(seed);
        if is_plain && seed % 23 >= 16 || is_from(CHANGES_FROM) {
            plan.draw_changes(random);
        }
        plan
    }
}
