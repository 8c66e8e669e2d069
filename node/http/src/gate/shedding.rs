//! What a request meets on an [overloaded](crate::overload) node. The refusals have no stamp, because an earlier attempt may still succeed.

use std::time::Duration;

use holdfast_api::ProblemType;
use holdfast_node_access::Identity;

use super::Caller;
use super::ordering::RuleRefusal;
use crate::app::lane::Turn;
use crate::overload::{Flow, Permit, Shed, Waiting};
use crate::port::{Port, Unavailable, Work};
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;
use crate::request::deadline::Deadline;

/// What asks for admission.
#[derive(Clone, Copy)]
pub(crate) enum Arrival {
    /// A new order, or a join of a line.
    Single,
    Replacement,
    Batch {
        orders: usize,
        bytes: usize,
    },
}

impl<P: Port> Caller<P> {
    /// Waits for admission. A refusal is not [counted](Self::counted) here, because a retry may get its order instead.
    pub(crate) async fn wait_for_permit(&self, arrival: Arrival, deadline: Deadline) -> Result<Permit<'_>, RuleRefusal> {
        let (orders, bytes) = if let Arrival::Batch { orders, bytes } = arrival { (orders, bytes) } else { (1, 0) };
        let waiting = || {
            // The old and the new key of a rotation differ only after the dot.
            let name = if let Some(Identity::Key { name, .. }) = self.identity() { name.split('.').next() } else { None };
            let is_follow_up = deadline.was_missed() || matches!(arrival, Arrival::Replacement);
            let lifetime = Duration::from_millis(deadline.lifetime().unwrap_or(self.port.request_ttl()).0);
            Waiting { flow: Flow { key: name.unwrap_or_default().to_owned(), is_follow_up }, bytes, lifetime }
        };
        self.port.admission().enter(orders, waiting).await.map_err(|why| match why {
            Shed::NoLeader => (None, of_unavailable(Unavailable::NoLeader)),
            Shed::Overloaded { retry_after } => {
                let (rule, reply) = shed();
                (rule, reply.with(|problem| problem.retry_after_ms = retry_after.as_millis().try_into().ok()))
            }
        })
    }

    /// Refuses a request for a list if the node is overloaded.
    pub(crate) fn admit_list(&self) -> Result<(), Reply> {
        if self.port.sheds(Work::List) { Err(self.counted(shed())) } else { Ok(()) }
    }

    /// Refuses an expensive read if the node is overloaded. Such reads are shed earlier than orders.
    pub(crate) fn admit_costly_read(&self) -> Result<(), Reply> {
        if self.port.sheds(Work::Read) { Err(self.counted(shed())) } else { Ok(()) }
    }

    /// Admits a request to list one buyer's orders, and waits for its turn among such requests. Callers with an API key do not wait and get
    /// `None`, so that a crowd cannot delay them.
    pub(crate) async fn list_turn(&self, buyer: &str) -> Result<Option<Turn<'_>>, Reply> {
        if matches!(self.identity(), Some(Identity::Key { .. })) {
            return Ok(None);
        }
        self.admit_costly_read()?;
        self.lists.turn_in_time(buyer).await.map(Some)
    }
}

fn shed() -> RuleRefusal {
    let detail = "The node has more requests than it can take. This attempt had no effect, but an earlier one may have. Repeat it later.";
    (Some("delay"), Reply::new(ProblemType::Overloaded, detail))
}
