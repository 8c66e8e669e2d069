//! Ends the process after an error, even if its other threads hang.

use std::io::{self, Write};
use std::sync::mpsc;
use std::{process, thread};

use crate::exit::Exit;
use crate::limits::LAST_WORD_WITHIN;
use crate::systemd::{self, Level};
use crate::{log, stay_down, terminal};

/// Writes `sentence` to standard error and ends the process. It waits for no thread and closes nothing.
///
/// Queued log lines are written first, so that the sentence is the last line. If standard error blocks, it is given up after a second each
/// for the log lines and the sentence.
pub fn leave(sentence: String, exit: Exit) -> ! {
    log::flush();
    let (done, is_done) = mpsc::channel();
    let write = move || {
        // Never released: no other thread may write after the sentence.
        let mut stream = io::stderr().lock();
        // The process ends anyway: nobody can handle an error.
        _ = writeln!(stream, "{}", systemd::ranked(Level::ERROR, &terminal::lines(&sentence)));
        _ = done.send(());
        loop {
            thread::park();
        }
    };
    if thread::Builder::new().name("last-word".into()).spawn(write).is_ok() {
        _ = is_done.recv_timeout(LAST_WORD_WITHIN);
    }
    stay_down::instead_of(exit);
    process::exit(exit as i32)
}
