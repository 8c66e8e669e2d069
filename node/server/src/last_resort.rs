//! Ends the process after a fault, even if everything else hangs.
//!
//! A hanging disk may block every worker thread, and a clean stop too. So a separate thread that never touches the disk also waits for the
//! fault. It ends the process if that has not ended by itself in time.
//!
//! The kernel may hold a thread that waits for a disk (state `D` in `ps`), and nothing can end it. The process then answers nothing more,
//! but stays in the process list until the disk responds.

use std::{io, thread};

use holdfast_node_process::leave;
use holdfast_raft::Fatal;
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::error::ServeError;
use crate::limits::LEAVE_WITHIN;

/// Ends the process [`LEAVE_WITHIN`] after `fatal` reports a fault. Call it within a Tokio runtime.
pub(crate) fn watch(mut fatal: watch::Receiver<Option<Fatal>>) -> io::Result<()> {
    let runtime = Handle::current();
    let leave = move || {
        let fault = runtime.block_on(fatal.wait_for(Option::is_some)).ok().and_then(|why| why.clone());
        // None: the node stopped without a fault.
        if let Some(why) = fault {
            thread::sleep(LEAVE_WITHIN);
            let error = ServeError::from(why);
            leave(format!("error: {error}"), error.exit());
        }
    };
    thread::Builder::new().name("last-resort".into()).spawn(leave).map(drop)
}
