//! Shows the progress of a long command on standard error, if that is a terminal. Nothing is left on the screen afterwards.

use std::io::{self, Read};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::limits::PROGRESS_PAUSE;

/// One line that changes in place. Dropping it clears the line: do that before any other output.
#[derive(Debug)]
pub struct Progress(ProgressBar);

impl Progress {
    /// Starts a spinner with the elapsed time, for work that cannot be counted.
    pub fn of_time(what: &'static str) -> Self {
        Self::start(what, None, "{spinner} {msg}, {elapsed}")
    }

    /// Starts a progress bar that counts items, or a spinner with a count if `total` is `None`.
    pub fn of_items(what: &'static str, total: Option<u64>) -> Self {
        let known = "{msg} [{bar:24}] {human_pos} of {human_len}, {eta} left";
        Self::start(what, total, if total.is_some() { known } else { "{spinner} {msg}: {human_pos}, {elapsed}" })
    }

    /// A progress bar that counts from 0 to 100 percent.
    pub(crate) fn of_percent(what: &'static str) -> Self {
        Self::start(what, Some(100), "{msg} [{bar:24}] {pos} %, {elapsed}")
    }

    /// Starts a progress bar that counts bytes, or a spinner with a count if `total` is `None`.
    pub fn of_bytes(what: &'static str, total: Option<u64>) -> Self {
        let known = "{msg} [{bar:24}] {bytes} of {total_bytes}, {elapsed}";
        Self::start(what, total, if total.is_some() { known } else { "{spinner} {msg}: {bytes}, {elapsed}" })
    }

    /// Creates a progress bar that is never drawn, for example for a command that prints results while it works.
    pub(crate) fn hidden() -> Self {
        Self(ProgressBar::hidden())
    }

    fn start(what: &'static str, total: Option<u64>, template: &str) -> Self {
        let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_spinner());
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::stderr())
            .with_style(style.progress_chars("=> ").tick_chars("|/-\\ "))
            .with_message(what);
        if !bar.is_hidden() {
            bar.tick();
            bar.enable_steady_tick(PROGRESS_PAUSE);
        }
        Self(bar)
    }

    /// Counts items or bytes as done.
    pub fn add(&self, done: usize) {
        self.0.inc(done as u64);
    }

    /// Sets how much is done.
    pub(crate) fn set(&self, done: u64) {
        self.0.set_position(done);
    }

    /// Clears the progress line without waiting for the drop, so that other output can take its place.
    pub fn clear(&self) {
        self.0.finish_and_clear();
    }

    /// Counts the bytes that are read from `source`.
    pub fn into_reader(self, source: impl Read) -> impl Read {
        Reader { source, progress: self }
    }
}

struct Reader<R> {
    source: R,
    progress: Progress,
}

impl<R: Read> Read for Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.source.read(buffer).inspect(|read| self.progress.add(*read))
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.clear();
    }
}
