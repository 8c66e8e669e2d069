//! Watches this node's memory, and words its alarm. `space` decides whether new orders stop.

use std::sync::Arc;

use holdfast_node_process::locks::locked;
use tokio::time::sleep;

use super::{Runtime, limits};
use crate::memory_room::{MemoryRoom, StateSize};

/// The last measurement of this node's memory.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Memory {
    pub(super) room: Option<MemoryRoom>,
    pub(super) is_short: bool,
}

impl Memory {
    pub(super) fn alarm(self) -> Option<String> {
        let room = self.room.filter(|room| self.is_short || room.is_near())?;
        let state = if self.is_short {
            "this node is short of memory".to_owned()
        } else {
            format!("the memory of this node is {} % full", room.percent())
        };
        let [own, free, reserve] = [room.own_bytes, room.free_bytes, room.reserve_bytes()].map(|bytes| bytes >> 20);
        Some(format!(
            "{state}: it takes {own} MiB, {free} MiB are free, and {reserve} MiB must stay free. Add memory, raise \
             its limit, or end other programs: docs/operating/failures.md#memory-is-short"
        ))
    }
}

impl Runtime {
    /// Measures this node's memory. Orders only read the result, in the Desk.
    pub(crate) async fn run_own_memory(self: Arc<Self>) {
        let (nodes, release) = (self.config.nodes_on_machine, self.config.release_memory);
        let mut has_warned = false;
        loop {
            let size = self.state().map_or_default(|state| StateSize::of(&state));
            let was_short = locked(&self.memory).is_short;
            let measure = move || {
                let room = MemoryRoom::measure(size, nodes)?;
                if !room.is_short(was_short) {
                    return Some(room);
                }
                release();
                MemoryRoom::measure(size, nodes)
            };
            if let Ok(Some(room)) = holdfast_raft::blocking(measure).await {
                let memory = Memory { room: Some(room), is_short: room.is_short(was_short) };
                *locked(&self.memory) = memory;
                // A rush fills a small machine before the alarm counts as lasting. Later ones may flicker, and are logged if they last.
                if let Some(alarm) = memory.alarm().filter(|_| !has_warned || memory.is_short && !was_short) {
                    has_warned = true;
                    tracing::warn!("alarm: {alarm}");
                } else if was_short && !memory.is_short {
                    tracing::info!(free_bytes = room.free_bytes, "the memory of this node has room again");
                }
            }
            sleep(limits::SPACE_LOOK).await;
        }
    }
}
