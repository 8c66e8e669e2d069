//! Writes log lines from a thread of their own, because the stream may block: a pipe that nobody reads, a file on a disk that hangs.
//!
//! Logging never waits. The threads that answer buyers also log: if they waited, a hanging file system under the log file would stop every
//! node at its next line. The writer thread writes all queued lines at once. If the queue is full, further lines are dropped, and the log
//! says how many.
//!
//! The price: a killed process loses its queued lines. The crate `tracing-appender` works alike, but brings eight more crates, prints to
//! standard output if it cannot finish in time, and does not log how many lines were lost.
//!
//! Known limits: the progress of `holdfast bench` and mistakes on the command line still wait for standard error. If the parent process
//! made it non-blocking, log lines can be torn.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

use crate::limits::{LOG_LINES_WAITING, LOG_WRITTEN_WITHIN};
use crate::systemd;

/// The queue of log lines. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct LogLines(Arc<Shared>);

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    filled: Condvar,
    written: Condvar,
}

#[derive(Default)]
struct Queue {
    lines: VecDeque<Vec<u8>>,
    /// Lines dropped since the writer last emptied the queue.
    dropped: u64,
    is_writing: bool,
}

impl LogLines {
    /// Starts the writer thread for `stream`. `missing` formats the line that reports a number of lost lines.
    pub(super) fn start(stream: impl Write + Send + 'static, missing: impl Fn(u64) -> String + Send + 'static) -> io::Result<Self> {
        let lines = Self::default();
        let own = lines.clone();
        thread::Builder::new().name("log-lines".into()).spawn(move || own.run(stream, missing))?;
        Ok(lines)
    }

    fn run(&self, mut stream: impl Write, missing: impl Fn(u64) -> String) {
        // Lines lost to write errors. They are reported with the next successful write.
        let mut failed = 0;
        loop {
            let (lines, dropped) = self.next();
            let count = lines.len() as u64;
            let mut piece = Vec::new();
            if failed > 0 {
                // The last failed line may have been written in part.
                piece.push(b'\n');
                piece.extend_from_slice(missing(failed).as_bytes());
            }
            for line in &lines {
                piece.extend_from_slice(line);
            }
            if dropped > 0 {
                piece.extend_from_slice(missing(dropped).as_bytes());
            }
            let written = stream.write_all(&piece).and_then(|()| stream.flush());
            failed = if written.is_ok() { 0 } else { failed + count + dropped };
        }
    }

    /// Waits for lines, then takes them all, with the number of lines dropped after them.
    fn next(&self) -> (VecDeque<Vec<u8>>, u64) {
        let mut queue = self.queue();
        queue.is_writing = false;
        self.0.written.notify_all();
        let mut queue = self.0.filled.wait_while(queue, |queue| queue.lines.is_empty()).unwrap_or_else(PoisonError::into_inner);
        queue.is_writing = true;
        (std::mem::take(&mut queue.lines), std::mem::take(&mut queue.dropped))
    }

    /// Waits until all lines are written, but no longer than [`LOG_WRITTEN_WITHIN`].
    pub(super) fn flush(&self) {
        let is_busy = |queue: &mut Queue| queue.is_writing || !queue.lines.is_empty();
        drop(self.0.written.wait_timeout_while(self.queue(), LOG_WRITTEN_WITHIN, is_busy));
    }

    fn put(&self, line: Vec<u8>) {
        let line = match crate::terminal::colored_lines(&String::from_utf8_lossy(&line)) {
            Cow::Owned(escaped) => Some(escaped.into_bytes()),
            Cow::Borrowed(_) => None,
        }
        .unwrap_or(line);
        let mut queue = self.queue();
        if queue.lines.len() < LOG_LINES_WAITING {
            queue.lines.push_back(line);
            self.0.filled.notify_one();
        } else {
            queue.dropped += 1;
        }
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<'a> MakeWriter<'a> for LogLines {
    type Writer = Entry<'a>;

    fn make_writer(&'a self) -> Self::Writer {
        Entry(self, Level::INFO)
    }

    fn make_writer_for(&'a self, event: &Metadata<'_>) -> Self::Writer {
        Entry(self, *event.level())
    }
}

/// Takes the line of one event.
pub(super) struct Entry<'a>(&'a LogLines, Level);

/// Each write is one line: the subscriber writes whole lines.
impl Write for Entry<'_> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.0.put(systemd::ranked(self.1, &String::from_utf8_lossy(line)).as_bytes().to_vec());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

    use super::*;

    /// A stream that blocks until its reader takes the bytes.
    struct Pipe(SyncSender<Vec<u8>>);

    impl Write for Pipe {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.send(bytes.to_vec()).map_err(io::Error::other)?;
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn pipe() -> (LogLines, Receiver<Vec<u8>>) {
        let (stream, read) = sync_channel(0);
        (LogLines::start(Pipe(stream), missing).unwrap(), read)
    }

    fn missing(lines: u64) -> String {
        format!("{lines} missing\n")
    }

    #[test]
    fn lines_arrive_in_order_and_logging_does_not_wait() {
        let (lines, read) = pipe();
        let all: Vec<u8> = (0..100).flat_map(|n| format!("line {n}\n").into_bytes()).collect();
        for n in 0..100 {
            writeln!(lines.make_writer(), "{}", format_args!("line {n}")).unwrap();
        }
        let reader = thread::spawn(move || {
            let mut got = Vec::new();
            while got.len() < all.len() {
                got.extend(read.recv().unwrap());
            }
            assert_eq!(got, all);
        });
        lines.flush();
        assert!(lines.queue().lines.is_empty(), "flush waits until all lines are written");
        reader.join().unwrap();
    }

    #[test]
    fn dropped_lines_are_counted_and_flush_does_not_wait_for_ever() {
        let (lines, read) = pipe();
        lines.put(b"line\n".to_vec());
        while !lines.queue().is_writing {
            thread::yield_now();
        }
        (0..2 * LOG_LINES_WAITING).for_each(|_| lines.put(b"line\n".to_vec()));
        assert_eq!(lines.queue().dropped, LOG_LINES_WAITING as u64);
        lines.flush();
        let expected = format!("{}{LOG_LINES_WAITING} missing\n", "line\n".repeat(1 + LOG_LINES_WAITING));
        let mut got = Vec::new();
        while got.len() < expected.len() {
            got.extend(read.recv().unwrap());
        }
        assert!(got == expected.as_bytes(), "{}", String::from_utf8_lossy(&got[got.len() - 40..]));
    }

    /// A stream whose first write fails after one byte.
    struct Faulty(Arc<Mutex<Vec<u8>>>);

    impl Write for Faulty {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let mut taken = self.0.lock().unwrap();
            match taken.len() {
                0 => taken.push(bytes[0]),
                1 => return Err(io::Error::other("no room")),
                _ => taken.extend_from_slice(bytes),
            }
            if taken.len() == 1 { Ok(1) } else { Ok(bytes.len()) }
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn lines_lost_to_an_error_are_reported_with_the_next_write() {
        let taken = Arc::new(Mutex::new(Vec::new()));
        let lines = LogLines::start(Faulty(Arc::clone(&taken)), missing).unwrap();
        lines.put(b"one\n".to_vec());
        lines.flush();
        taken.lock().unwrap().push(b'n');
        lines.put(b"two\n".to_vec());
        lines.flush();
        assert_eq!(String::from_utf8_lossy(&taken.lock().unwrap()), "on\n1 missing\ntwo\n");
    }
}
