//! The members of a restore whose configuration lies in the operator's folder.
//!
//! That file may be older than a replacement. The machine then has the files of the successor, and cannot run a directory for the replaced
//! node. So each replaced member gives way to its successor. The number of members stays, and so does an entry that the operator has edited.

use std::path::Path;

use holdfast_inventory::{MemberRecord, MemberRecords, NodeId, Stay};
use holdfast_node_cli::whole_file::folder_of;
use holdfast_node_server::config::Member;

use super::folder::CONFIG;
use super::top::Top;
use super::{authority, host};

/// Corrects `members`, which are those of `file`. `records` are those of the backup. Returns what to tell the operator.
pub(crate) fn put_in(file: &Path, members: &mut [Member], records: &MemberRecords) -> Vec<String> {
    let dir = folder_of(file);
    if !file.ends_with(CONFIG) || !dir.join(authority::KEY).exists() {
        return Vec::new();
    }
    match Top::read(dir) {
        Ok(top) => correct(&top, members, &records.iter().collect::<Vec<_>>()),
        // The file alone is enough for a restore.
        Err(failure) => vec![format!("check that no member of {} was replaced: {}", file.display(), failure.detail())],
    }
}

pub(super) fn correct(top: &Top<'_>, members: &mut [Member], records: &[&MemberRecord]) -> Vec<String> {
    let known = top.nodes();
    let is_known = |record: &&MemberRecord| {
        known.get(&record.node).is_some_and(|node| record.addresses.as_ref().is_none_or(|joined| *joined.peer == node.peer))
    };
    // The same ids mean other nodes in the backup of another folder's cluster.
    let records = if records.iter().filter(|record| record.stay == Stay::Here).all(is_known) { records } else { &[] };
    let has_left = |id: NodeId| records.iter().any(|record| record.node == id && record.stay != Stay::Here);
    let has_joined = |id: NodeId| records.iter().any(|record| record.node == id && record.vote && record.addresses.is_some());
    let listed: Vec<NodeId> = members.iter().map(|member| member.id).collect();
    // Successors on the same machine first, then those that only the backup knows as such, then their successors on the same machine.
    for follows_backup in [false, true, false] {
        for at in 0..members.len() {
            let old = &members[at];
            let is_free = |new: &&Member| {
                !has_left(new.id) && members.iter().all(|other| other.id == old.id || (other.id != new.id && !host::collide(other, new)))
            };
            let succeeds = |new: &&Member| if follows_backup { has_left(old.id) && has_joined(new.id) } else { host::collide(old, new) };
            let is_edited = top.folders.get(&old.id).is_some_and(|own| !host::is_same(own, old));
            if let Some(new) = known.values().filter(|new| new.id > old.id && !is_edited).filter(is_free).rfind(succeeds) {
                members[at] = new.clone();
            }
        }
    }
    let note = |(old, new): (NodeId, &Member)| {
        if old == new.id {
            let advice = "if its machine is gone, remove it from the configuration and restore again";
            has_left(old).then(|| format!("node {old} had left the cluster of the backup: {advice}"))
        } else {
            Some(format!(
                "node {} has replaced node {old}, so it takes that place: its files are in {}",
                new.id,
                top.folder(new.id).display()
            ))
        }
    };
    let notes = listed.into_iter().zip(members.iter()).filter_map(note).collect();
    members.sort_unstable_by_key(|member| member.id);
    notes
}
