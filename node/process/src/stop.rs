//! Signals: what stops a long-running subcommand, and what does not.

use std::io::{self, Read};
use std::process;
use std::thread;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::exit::Exit;
use crate::log;

/// A token that SIGINT or SIGTERM cancels. A second signal ends the process at once; only its log lines are still written.
pub fn on_signal() -> io::Result<CancellationToken> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let stop = CancellationToken::new();
    let first = stop.clone();
    tokio::spawn(async move {
        either(&mut interrupt, &mut terminate).await;
        first.cancel();
        either(&mut interrupt, &mut terminate).await;
        log::flush();
        process::exit(Exit::Failed as i32);
    });
    Ok(stop)
}

/// Calls `again` at each SIGHUP instead of ending the process, as service managers expect of a service.
pub fn on_hangup(again: impl Fn() + Send + 'static) -> io::Result<()> {
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::spawn(async move {
        while hangup.recv().await.is_some() {
            again();
        }
    });
    Ok(())
}

async fn either(one: &mut Signal, other: &mut Signal) {
    tokio::select! {
        biased;
        _ = one.recv() => {}
        _ = other.recv() => {}
    }
}

/// Cancels `stop` when standard input closes, so that a node does not outlive the process that started it.
pub fn on_input_end(stop: CancellationToken) -> io::Result<()> {
    // A blocking read cannot be cancelled. In its own thread it does not keep the process from ending.
    let wait = move || {
        let mut byte = [0];
        while matches!(io::stdin().lock().read(&mut byte), Ok(read) if read > 0) {}
        stop.cancel();
    };
    thread::Builder::new().name("input-end".into()).spawn(wait).map(drop)
}
