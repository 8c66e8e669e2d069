//! What shops and operators do over the years. Minutes pass several times in such a run, so most of its orders are forgotten.
//!
//! | file | holds |
//! |---|---|
//! | `plan` | what a run draws |
//! | `order_log` | a node's order log, which lags and has gaps |
//! | `cancels` | cancels at any age: read, wait, propose; and the checks of their answers |
//! | `record` | an independent record of settings, cancels and erasures |
//! | `room` | changes of the room for plans, maps and erased orders, and their checks |
//! | `retiring`, `erasing` | what operators do, and its checks |
//! | `restore` | a cluster that is restored while cancels are under way |

mod cancels;
mod erasing;
mod order_log;
mod plan;
mod record;
mod restore;
pub(super) mod retiring;
mod room;

use holdfast_inventory::{Command, Millis, OperatorCommand, ParamsPatch};

pub(super) use self::cancels::Cancel;
pub(super) use self::order_log::OrderLog;
use self::plan::{LONGEST_HOLD, WINDOWS};
pub(super) use self::record::Years;
use super::World;
use super::tally::Operation;

impl World {
    /// All clocks go on by the time after which keys are forgotten, or by half of it.
    pub(super) fn pass_time(&mut self) {
        self.tally.did(Operation::PassTime);
        let by = self.random.one([61_000, 125_000, 125_000]);
        for node in &mut self.nodes {
            node.clock.jump(by, self.now);
        }
    }

    /// Changes some settings, also to values that are not allowed.
    pub(super) fn set_params(&mut self) {
        let mut patch = ParamsPatch::default();
        for _ in 0..self.random.one([1, 1, 2]) {
            match self.random.below(8) {
                0 => patch.max_orders = Some(self.random.one([0, 5, 1_000, 1_000])),
                1 => (patch.max_orders, patch.max_orders_per_buyer) = (Some(self.random.one([2, 5, 12])), Some(2)),
                2 => patch.max_orders_per_buyer = Some(self.random.one([0, 1, 2, 4, 1_000])),
                3 => patch.max_skus = Some(self.random.one([0, 1, 4, 100])),
                4 | 5 => patch.cancel_window = Some(Millis(self.random.one(WINDOWS))),
                6 => patch.default_hold_ttl = Some(Millis(self.random.one([0, 50, 3 * LONGEST_HOLD]))),
                _ => patch.max_hold_ttl = Some(Millis(self.random.one([1, 1, LONGEST_HOLD, 2 * LONGEST_HOLD, 4 * LONGEST_HOLD]))),
            }
        }
        let command = if self.random.chance(400) {
            OperatorCommand::SetParamsWith { patch, more: room::draw(&mut self.random) }
        } else {
            OperatorCommand::SetParams(patch)
        };
        self.operate_with(Operation::SetParams, command);
    }

    pub(super) fn operate_with(&mut self, operation: Operation, command: OperatorCommand) {
        self.command(operation, &Command::Operate(Box::new(command)));
    }

    /// After the faults every node can cancel any confirmed order, and history has nothing of erased orders.
    pub(super) fn finish_years(&mut self) {
        self.cancel_some_for_sure();
        let checked = self.history_is_masked();
        self.check(checked);
    }
}
