//! The node's side of `holdfast dev --test-clock`.
//!
//! No listener and no peer can move the clock. The only way is the node's standard output, which `dev` makes a socket: `dev` writes a cluster
//! time as eight bytes, and the node writes them back when it has applied everything that was due by then.
//!
//! The leader stops at each deadline on the way, so the outcome is that of real waiting: an offer that expires goes to the next buyer, whose
//! offer may expire too. The jump is announced in the log first, or it would count as an outage, which no hold expires in.

use std::io;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::{Command, Stamp};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::time::sleep;

use crate::runtime::{Runtime, limits};

impl Runtime {
    /// Advances the clock whenever the parent process asks, until the node stops.
    pub(crate) fn follow_test_clock(self: &Arc<Self>) -> io::Result<()> {
        let socket = std::os::unix::net::UnixStream::from(io::stdout().as_fd().try_clone_to_owned()?);
        // Fails unless it is a socket.
        socket.peer_addr()?;
        socket.set_nonblocking(true)?;
        let (mut parent, runtime) = (UnixStream::from_std(socket)?, Arc::clone(self));
        self.spawn(async move {
            while let Ok(target) = parent.read_u64().await {
                runtime.advance_to(Stamp(target)).await;
                drop(parent.write_u64(target).await);
            }
        });
        Ok(())
    }

    async fn advance_to(&self, target: Stamp) {
        // Each node waits for its own entry, because any wall clock may move cluster time.
        while self.command(&Command::SkipTime { until: target }).await.is_err() {
            sleep(limits::LEADER_PAUSE).await;
        }
        self.clock.advance_wall_to(target);
        while let Some(stop) = self.next_stop(target) {
            self.report_wanted.notify_one();
            if self.leads.load(Ordering::Acquire) {
                self.clock.saw(stop);
                if self.command(&Command::Tick).await.is_ok() {
                    continue;
                }
            }
            sleep(limits::LEADER_PAUSE).await;
        }
    }

    /// The next time at which an entry is needed. `None` when this node's state and clock have both reached `target`.
    fn next_stop(&self, target: Stamp) -> Option<Stamp> {
        let state = self.state()?;
        let is_behind = state.clock().min(self.clock.cluster().now) < target;
        state.next_deadline().filter(|due| *due <= target).or(is_behind.then_some(target))
    }
}
