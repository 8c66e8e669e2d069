//! Publishes the current leader, and raises the alarm when consensus fails.

use holdfast_inventory::NodeId;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal as Stopped;
use tokio::sync::watch;

use crate::LeaderView;
use crate::health::alarm::Alarm;
use crate::store::machine::Consensus;

/// Publishes the leader until consensus ends. Raises the alarm if it ended because of a fault.
pub(crate) async fn follow(consensus: Consensus, own: u64, leader: watch::Sender<LeaderView>, alarm: Alarm) {
    let mut metrics = consensus.metrics();
    loop {
        // Copy the values out, because holding the borrow would block openraft.
        let (running, view) = {
            let now = metrics.borrow_watched();
            let is_self = now.state == ServerState::Leader && now.current_leader == Some(own);
            let view = LeaderView { leader: now.current_leader.map(NodeId), term: now.current_term, is_self };
            (now.running_state.clone(), view)
        };
        leader.send_if_modified(|current| std::mem::replace(current, view) != view);
        match running {
            Err(Stopped::Stopped) => return,
            Err(fault) => return alarm.fault(format!("consensus stopped: {fault}")),
            Ok(()) => {}
        }
        if metrics.changed().await.is_err() {
            return;
        }
    }
}
