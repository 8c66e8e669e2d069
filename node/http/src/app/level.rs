//! Raises the cluster's level when the first request that needs a higher level arrives.
//!
//! Until somebody uses a new feature, the cluster keeps writing the older release's formats. So an upgrade can be rolled back.

use std::sync::PoisonError;

use holdfast_api::ProblemType;
use holdfast_inventory::{Level, NodeId};
use tokio::time::{Instant, timeout};

use super::App;
use crate::limits::{OPTIONAL_RAISE_BACKOFF, OPTIONAL_RAISE_WITHIN};
use crate::port::{Port, RaiseError, Unavailable};
use crate::reply::{Reply, problem};

impl<P: Port> App<P> {
    /// Raises the cluster to `level` if it is lower.
    pub(crate) async fn ensure_level(&self, level: Level) -> Result<(), Reply> {
        if level == Level::L0_FIRST_RELEASE || self.port.inventory().level() >= level {
            return Ok(());
        }
        // Boxed, because this rarely needed future would otherwise enlarge the future of every order that calls this function.
        Box::pin(self.raise_to(level)).await
    }

    /// Whether the cluster has `level`, after a brief attempt to raise it. For a request that must succeed either way.
    pub(crate) async fn try_level(&self, level: Level) -> bool {
        if self.port.inventory().level() >= level {
            return true;
        }
        let failed = || self.optional_raise_failed.lock().unwrap_or_else(PoisonError::into_inner);
        if failed().is_some_and(|at| at.elapsed() < OPTIONAL_RAISE_BACKOFF) {
            return false;
        }
        let is_raised = matches!(Box::pin(timeout(OPTIONAL_RAISE_WITHIN, self.raise_to(level))).await, Ok(Ok(())));
        if !is_raised {
            *failed() = Some(Instant::now());
        }
        is_raised
    }

    async fn raise_to(&self, level: Level) -> Result<(), Reply> {
        let asked = Instant::now();
        // Only one request at a time asks the leader. If it fails, the requests that waited for this lock return the same error.
        let mut last = self.level_raise.lock().await;
        if self.port.inventory().level() >= level {
            return Ok(());
        }
        let shared = last.as_ref().filter(|last| last.at >= asked && last.to <= level).map(|last| last.error.clone());
        let error = match shared {
            Some(error) => error,
            None => match self.port.raise_level(level, None).await {
                Ok(reached) if reached >= level => return Ok(()),
                // The level did not rise, because a cluster that is still being founded ignores the command. Let the client retry.
                Ok(_) => Unavailable::NoLeader.into(),
                Err(error) => last.insert(FailedRaise { to: level, at: Instant::now(), error }).error.clone(),
            },
        };
        Err(match error {
            // It is unknown whether the level rose, but the request that needed the level was never proposed. So report `no-leader`, which
            // tells the client that its request had no effect.
            RaiseError::Unavailable(Unavailable::Unknown) => problem::of_unavailable(Unavailable::NoLeader),
            error => refused(error, "The request uses what older builds do not know, and had no effect."),
        })
    }
}

/// A failed attempt to raise the cluster's level. It is kept so that requests that waited for the attempt can return its error.
pub(super) struct FailedRaise {
    to: Level,
    at: Instant,
    error: RaiseError,
}

pub(crate) fn refused(error: RaiseError, what: &str) -> Reply {
    match error {
        RaiseError::Unavailable(unavailable) => problem::of_unavailable(unavailable),
        RaiseError::OlderMembers(members) => {
            let detail = format!("{what} Upgrade or start {}, then repeat it.", named(&members));
            Reply::new(ProblemType::OlderMember, detail)
        }
    }
}

fn named(members: &[NodeId]) -> String {
    let nodes: Vec<_> = members.iter().map(|node| format!("node {node}")).collect();
    if nodes.is_empty() { "every node".to_owned() } else { nodes.join(" and ") }
}
