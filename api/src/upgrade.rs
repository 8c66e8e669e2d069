//! What keeps an upgrade from finishing, as `holdfast status` and `holdfast doctor` say it.

use crate::{ClusterHealth, MemberHealth};

impl ClusterHealth {
    /// Each member that keeps the cluster at `level` although another member knows a newer one, or that would hold the next upgrade back.
    /// Returns the member, the problem and its fix.
    pub fn upgrade_troubles(&self, level: u16) -> Vec<(&MemberHealth, String, &'static str)> {
        let newest = self.members.iter().filter_map(|member| Some(member.facts.as_ref()?.newest_level)).max().unwrap_or(level);
        let troubles = self.members.iter().filter_map(|member| {
            let (problem, fix) = match &member.facts {
                Some(facts) if facts.holds_upgrade && level >= newest => {
                    ("would hold the next upgrade back, and the last one is finished", "remove `cluster.hold_upgrade` from its file")
                }
                _ if level >= newest => return None,
                Some(facts) if facts.newest_level < newest => ("runs the previous release, so the upgrade is not finished", "upgrade it"),
                Some(facts) if facts.holds_upgrade => (
                    "holds the upgrade back, so the rules of the previous release still apply",
                    "to finish the upgrade for good, remove `cluster.hold_upgrade` from its file and restart it",
                ),
                Some(_) => return None,
                None => ("does not answer, so the upgrade cannot finish", "start it, or remove it if its disk is lost"),
            };
            Some((member, format!("node {} {problem}", member.id), fix))
        });
        troubles.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NodeFacts;

    #[test]
    fn each_member_that_delays_an_upgrade_is_named_until_it_is_finished() {
        let facts = |newest_level, holds_upgrade| Some(NodeFacts { newest_level, holds_upgrade, ..NodeFacts::default() });
        let members = (1..).zip([facts(16, false), facts(16, true), facts(15, false), None]);
        let members = members.map(|(id, facts)| MemberHealth { id, facts, ..MemberHealth::default() }).collect();
        let health = ClusterHealth { members, ..ClusterHealth::default() };
        let problems =
            |level| -> Vec<String> { health.upgrade_troubles(level).into_iter().map(|(_, problem, _)| problem[..15].into()).collect() };
        assert_eq!(problems(15), ["node 2 holds th", "node 3 runs the", "node 4 does not"]);
        assert_eq!(problems(16), ["node 2 would ho"]);
    }
}
