//! Makes the cluster accept the directory of a stopped node that it refuses as an older copy.
//!
//! Another copy of this directory has run in the cluster, and may have voted, or led, in terms that this directory does not know. If the
//! node won one of those terms again, it would write other entries under the same ids, and replicas would differ unnoticed. So readmission
//! raises the stored term past all of them. That also causes one election, after which no leader counts on entries that only the other copy
//! has acknowledged.

use std::sync::mpsc;

use holdfast_inventory::NodeId;
use holdfast_storage::{DataDir, OpenError};

use crate::adapter::mirror::{VoteV1, to_disk};
use crate::adapter::types::Vote;
use crate::store::stores::stored_term;
use crate::{StartError, limits};

/// Readmits the directory, and returns the id of its node. Blocks. If this call is interrupted, the cluster still refuses the directory.
pub fn readmit(data: &DataDir) -> Result<NodeId, StartError> {
    let node = data.peek()?.ok_or_else(|| OpenError::NoData(data.path().to_owned()))?.node;
    let (log, (done, saved)) = (data.log()?, mpsc::channel());
    let vote = Vote::new(stored_term(&log)? + limits::READMISSION_TERMS, node.0);
    log.save_vote(to_disk(&VoteV1::from(&vote)), Box::new(move |result| drop(done.send(result))));
    let saved = saved.recv().map_err(std::io::Error::other).flatten();
    saved.map_err(|error| StartError::Raft(format!("cannot store the vote: {error}")))?;
    data.readmit()?;
    Ok(node)
}
