//! Serves one connection.

use std::sync::Arc;

use super::kinds::{Ordinary, Stream};
use super::refusal::{self, Refusal};
use super::requests::End;
use super::signal::SignalReceiver;
use super::{FastPath, ListenConfig, library, serving};

/// Serves one connection until it closes. `finish` closes it after the request in progress, `cut` immediately.
pub(super) async fn run<T: Stream, S: Ordinary, F: FastPath>(
    mut stream: T,
    mut router: S,
    fast: F,
    config: Arc<ListenConfig>,
    mut finish: SignalReceiver,
    mut cut: SignalReceiver,
) {
    let end = tokio::select! {
        biased;
        end = serving::run(&mut stream, &mut router, &fast, &config, &mut finish) => end,
        () = cut.wait() => return,
    };
    // Boxed, because their state is many times larger than that of the loop.
    match end {
        End::HandOver(rest) => Box::pin(library::serve(stream, rest, router, Arc::clone(&config), finish, cut)).await,
        End::MemoryFull => Box::pin(refusal::send(&mut stream, Refusal::MemoryFull)).await,
        End::Closed => {}
    }
}
