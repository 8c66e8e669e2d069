//! What the data directories of stopped nodes say about their cluster: who founded it, and who was removed.

use std::path::Path;

use holdfast_inventory::{NodeId, Standing};
use holdfast_node_cli::failure::Failure;
use holdfast_node_process::exit::Exit;
use holdfast_node_server::config::Config;
use holdfast_storage::{DataDir, KnownMembers, OpenError, OpenMode, Roster};

/// Empty for a new cluster.
#[derive(Debug, Default)]
pub(super) struct Past {
    founders: Option<Roster>,
    members: Option<KnownMembers>,
}

impl Past {
    /// Reads the directories of all configured members. Fails if one is in use: its node would read a changed configuration at its next
    /// start. Any other fault is reported by the node itself.
    pub(super) fn read(dir: &Path, config: &Config) -> Result<Self, Failure> {
        let mut past = Self::default();
        for member in &config.members {
            let data = match DataDir::open(&dir.join(format!("node-{}", member.id)), OpenMode::Existing) {
                Ok(data) => data,
                Err(error @ OpenError::InUse(_)) => {
                    return Err(Failure::Node { sentence: error.to_string(), exit: Exit::DataDirectory });
                }
                Err(_) => continue,
            };
            let founders = data.peek().ok().flatten().and_then(|identity| identity.cluster);
            past.founders = past.founders.or(founders);
            let members = data.members().ok().flatten();
            let is_newer = |members: &KnownMembers| past.members.as_ref().is_none_or(|known| known.at < members.at);
            if let Some(members) = members.filter(is_newer) {
                past.members = Some(members);
            }
        }
        Ok(past)
    }

    /// Whether the node is to join the cluster instead of founding it.
    pub(super) fn is_joined_by(&self, node: NodeId) -> bool {
        self.founders.as_ref().is_some_and(|founders| !founders.members.contains_key(&node))
    }

    /// Whether the node was removed. It would be refused.
    pub(super) fn is_gone(&self, node: NodeId) -> bool {
        self.members.as_ref().is_some_and(|members| members.records.standing(node) == Some(Standing::Gone))
    }

    /// Whether an operator drained the node. It sells nothing after a restart either.
    pub(super) fn is_drained(&self, node: NodeId) -> bool {
        self.members.as_ref().and_then(|members| members.records.get(node)).is_some_and(|record| record.drained)
    }

    /// The lowest id that no member ever had.
    pub(super) fn next_free(&self, config: &Config) -> u64 {
        let configured = config.members.iter().map(|member| member.id.0 + 1).max().unwrap_or(1);
        self.members.as_ref().map_or(configured, |members| configured.max(members.records.next_free().0))
    }
}
