//! Explains why a node has no leader that a majority follows. `/readyz` shows the text to anybody, so it names no address.

use std::time::Duration;

use crate::Timing;
use crate::members::Contact;

/// What this node knows about the voters.
pub(crate) struct Voters {
    /// Whether this node is a voter.
    pub(crate) votes: bool,
    /// Whether this node is one of the cluster's first members.
    pub(crate) is_founder: bool,
    /// Each other voter, with the result of the last attempt to reach it.
    pub(crate) others: Vec<(u64, Option<Contact>)>,
    /// For how long this node's disk has been stalled.
    pub(crate) stall: Option<Duration>,
    pub(crate) timing: Timing,
}

impl Voters {
    /// Describes why there is no leader, and what the operator can do.
    pub(crate) fn explain(&self) -> String {
        if let Some(stall) = self.stall {
            return format!("this node's disk has completed no write for {} ms", stall.as_millis());
        }
        if self.count() == 0 && !self.is_founder {
            return "this node was admitted, but no leader has reached it: check its own peer address in its configuration, and that the \
                    other nodes can connect to it. After a correction, restart it"
                .into();
        }
        if self.count() == 0 {
            return "this node has no log yet: in a new cluster the founder with the lowest id must be running".into();
        }
        let failed: Vec<String> = self.others.iter().filter_map(|(node, contact)| failure(*node, contact.as_ref()?)).collect();
        let (voters, majority) = (self.count(), self.count() / 2 + 1);
        if voters - failed.len() < majority {
            let reached = voters - failed.len();
            return format!(
                "this node reaches {reached} of {voters} voters and needs {majority}: start or reconnect the others ({})",
                failed.join("; ")
            );
        }
        if let Some(advice) = self.too_far() {
            return advice;
        }
        let refused = self.others.iter().filter_map(|(node, contact)| refusal(*node, contact.as_ref()?));
        let details: Vec<String> = refused.chain(failed).collect();
        let waits = if self.votes { "an election has not finished" } else { "this node has no vote, and no leader reaches it" };
        if details.is_empty() { waits.into() } else { format!("{waits} ({})", details.join("; ")) }
    }

    /// Advice for the operator if the round trips to a majority take most of the leader's lease. If they take the whole lease, the cluster
    /// cannot sell.
    pub(crate) fn too_far(&self) -> Option<String> {
        let mut trips: Vec<Duration> = self.others.iter().filter_map(|(_, contact)| contact.as_ref()?.round_trip()).collect();
        trips.extend(self.votes.then_some(Duration::ZERO));
        trips.sort_unstable();
        let trip = *trips.get(self.count() / 2)?;
        (trip >= self.timing.too_slow()).then(|| {
            let (trip, lease) = (trip.as_millis(), self.timing.lease_ms());
            let enough = (trip * 5 / 2).next_multiple_of(100);
            format!(
                "a round trip to a majority of the voters takes {trip} ms, and the leader's lease is {lease} ms: raise \
                 raft.election_timeout_max_ms and stock.resend_after_ms to at least {enough} on every node, and \
                 stock.reclaim_after_ms to several times that"
            )
        })
    }

    fn count(&self) -> usize {
        self.others.len() + usize::from(self.votes)
    }
}

fn failure(node: u64, contact: &Contact) -> Option<String> {
    match contact {
        Contact::Failed(error) => Some(format!("node {node}: {error}")),
        Contact::Answered { .. } => None,
    }
}

fn refusal(node: u64, contact: &Contact) -> Option<String> {
    match contact {
        Contact::Answered { refusal, .. } => refusal.map(|why| format!("node {node} {why}")),
        Contact::Failed(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answered(ms: u64, refusal: Option<&'static str>) -> Contact {
        Contact::Answered { round_trips: [Some(Duration::from_millis(ms)); 3], refusal }
    }

    fn dead() -> Contact {
        Contact::Failed("refused".into())
    }

    fn voters(others: impl IntoIterator<Item = Contact>) -> Voters {
        let others = (2..).zip(others.into_iter().map(Some)).collect();
        Voters { votes: true, is_founder: true, others, stall: None, timing: Timing::default() }
    }

    #[test]
    fn each_cause_is_named() {
        assert_eq!(
            voters([dead(), dead()]).explain(),
            "this node reaches 1 of 3 voters and needs 2: start or reconnect the others (node 2: refused; node 3: refused)"
        );
        assert_eq!(
            voters([answered(1, Some("has a longer log")), dead()]).explain(),
            "an election has not finished (node 2 has a longer log; node 3: refused)"
        );
        let far = voters([answered(300, None), dead()]).explain();
        assert!(far.contains("takes 300 ms") && far.contains("raft.election_timeout_max_ms") && far.contains("at least 800"), "{far}");
        let stalled = Voters { stall: Some(Duration::from_secs(2)), ..voters([dead(), dead()]) };
        assert_eq!(stalled.explain(), "this node's disk has completed no write for 2000 ms");
        assert!(Voters { votes: false, ..voters([]) }.explain().contains("no log yet"));
        assert!(Voters { votes: false, is_founder: false, ..voters([]) }.explain().contains("its own peer address"));
    }

    #[test]
    fn only_the_nearest_majority_must_be_near() {
        assert_eq!(voters([answered(150, None), answered(900, None)]).too_far(), None);
        assert!(voters([answered(1, None), answered(200, None), answered(900, None), dead()]).too_far().is_some());
        assert_eq!(voters([]).too_far(), None);
    }
}
