//! Ends the process after a fault, even if everything else hangs.
//!
//! A hanging disk may block every worker thread, and a clean stop too. So a separate thread that never touches the disk also waits for the
//! fault. It ends the process if that has not ended by itself in time.
//!
//! The kernel may hold a thread that waits for a disk (state `D` in `ps`), and nothing can end it. The process then answers nothing more,
//! but stays in the process list until the disk responds.

use std::io::{self, Write};
use std::process;
use std::sync::mpsc;
use std::thread;

use holdfast_raft::Fatal;
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::exit::Exit;
use crate::limits::{LAST_WORD_WITHIN, LEAVE_WITHIN};
use crate::log;
use crate::server::ServeError;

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

/// Writes `sentence` to standard error and ends the process. It waits for no thread and closes nothing.
///
/// Queued log lines are written first, so that the sentence is the last line. If standard error blocks, it is given up after a second each
/// for the log lines and the sentence.
pub(crate) fn leave(sentence: String, exit: Exit) -> ! {
    log::flush();
    let (done, is_done) = mpsc::channel();
    let write = move || {
        // Never released: no other thread may write after the sentence.
        let mut stream = io::stderr().lock();
        // The process ends anyway: nobody can handle an error.
        _ = writeln!(stream, "{sentence}");
        _ = done.send(());
        loop {
            thread::park();
        }
    };
    if thread::Builder::new().name("last-word".into()).spawn(write).is_ok() {
        _ = is_done.recv_timeout(LAST_WORD_WITHIN);
    }
    crate::stay_down::instead_of(exit);
    process::exit(exit as i32)
}
