//! The problems for reaching one of the cluster's capacities, such as its maximum number of orders. Each problem names the capacity in its
//! field `rule`, and a remedy in its text.

use holdfast_api::{Problem, ProblemType};
use holdfast_inventory::MAX_PARTS_OF_BUYER;
use holdfast_node_access::PolicyRefusal;

use super::Reply;
use crate::capacities::{self, Capacity};
use crate::limits::SHORTAGE_WAIT_MS;
use crate::port::{Port, Resource};

/// The problem for reaching the limit of `capacity`. Its type `kind` is a parameter, because endpoints report this with different types,
/// which must stay for compatibility.
pub(crate) fn full(kind: ProblemType, capacity: &Capacity) -> Reply {
    let Capacity { name, counts, way_out, .. } = capacity;
    named(
        kind,
        name,
        format!("The capacity `{name}` has no room for more {counts}. To make room, {way_out}. Then repeat the same request."),
    )
}

/// The problem while disks or memory are short. A shortage may pass in a second, so the buyer waits only as long as it has lasted.
pub(crate) fn of_shortage(port: &impl Port) -> Reply {
    let reply = if port.shortage() == Some(Resource::Disk) { disks() } else { memory() };
    reply.with(|problem| problem.retry_after_ms = Some(port.shortage_age().0.clamp(SHORTAGE_WAIT_MS.0, SHORTAGE_WAIT_MS.1)))
}

fn disks() -> Reply {
    let detail = "The disks of the cluster are nearly full. To make room, enlarge those that `holdfast status` names, or remove other files. \
                  Then repeat the same request.";
    named(ProblemType::Capacity, "disks", detail.to_owned())
}

fn memory() -> Reply {
    let detail = "The memory of the cluster is nearly full. To make room, add memory where `holdfast status` says, or end other programs \
                  there. Then repeat the same request.";
    named(ProblemType::Capacity, "memory", detail.to_owned())
}

pub(crate) fn orders_of_buyer() -> Reply {
    let detail = "This buyer has the most orders that one buyer may have at a time. To make room, run `holdfast settings set \
                  max_orders_per_buyer=NUMBER`, or wait until their keys are forgotten. Then repeat the same request.";
    named(ProblemType::Capacity, "buyer-orders", detail.to_owned())
}

/// The problem for too many remembered partial returns, of one buyer or in the whole cluster.
pub(crate) fn of_return(of_buyer: bool, by_token: bool) -> Reply {
    if !of_buyer {
        return full(ProblemType::Capacity, if by_token { &capacities::TOKEN_RETURNS } else { &capacities::RETURNS });
    }
    let detail = format!(
        "This buyer has made {MAX_PARTS_OF_BUYER} partial returns with a token, which is the most while their keys are remembered. Repeat \
         the request later, or with a shop's key."
    );
    named(ProblemType::Capacity, "buyer-returns", detail)
}

pub(crate) fn tickets_of_line() -> Reply {
    let detail = "The queue has given out all its tickets. To make room, run `holdfast line set SKU --max-places NUMBER`.";
    named(ProblemType::LineFull, "max-places", detail.to_owned())
}

/// The problem for a change of the policy that was refused, for any reason.
pub(crate) fn of_policy(refusal: &PolicyRefusal) -> Reply {
    let reply = match refusal {
        PolicyRefusal::TooManyKeys => full(refusal.kind(), &capacities::KEYS),
        PolicyRefusal::TooManyBuyers => full(refusal.kind(), &capacities::REFUSED_BUYERS),
        PolicyRefusal::TooManyBuyerBytes => full(refusal.kind(), &capacities::REFUSED_IDS),
        PolicyRefusal::TooManyStandings => full(refusal.kind(), &capacities::STANDINGS),
        _ => Reply::new(refusal.kind(), refusal.to_string()),
    };
    reply.with(|problem| problem.pointer = refusal.pointer().map(str::to_owned))
}

fn named(kind: ProblemType, rule: &str, detail: String) -> Reply {
    Reply::new(kind, detail).with(|problem| problem.rule = Some(rule.to_owned()))
}

impl Reply {
    /// Replaces the detail, rule and least wait with those of `cause`. The state uses one refusal for several causes, which only the
    /// handler can tell apart.
    #[must_use]
    pub(crate) fn because(self, cause: Self) -> Self {
        let Problem { detail, rule, retry_after_ms, .. } = *cause.problem;
        self.with(|problem| (problem.detail, problem.rule, problem.retry_after_ms) = (detail, rule, retry_after_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The endpoint tests check the length of every problem that they get. They cannot fill every capacity, so these texts are checked
    /// here.
    #[test]
    fn every_text_is_short() {
        let others = [disks(), memory(), orders_of_buyer(), of_return(true, true), tickets_of_line()];
        for reply in capacities::ALL.iter().map(|capacity| full(ProblemType::Capacity, capacity)).chain(others) {
            assert!(reply.problem.detail.len() < 300 && reply.problem.rule.is_some(), "{reply:?}");
        }
    }
}
