//! A thread that creates the Raft log's next file (segment) before it is needed, and recycles old ones. So appends seldom wait for a file
//! to be filled with zeros, for renames or for directory syncs.
//!
//! To recycle a segment, the thread first renames it to a *spare* file. This is done durably and in ascending order, so that no crash
//! leaves a gap among the segments. Later the file is reused for another segment. A bounded number of spare files is kept. Their old
//! entries stay in them, so reuse is suspended during a [renewal](super::record::Renewal), which removes purged records from the disk.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

use super::record::Completion;
use super::segment::{Fill, Segment, UNFINISHED};
use crate::Syncer;
use crate::disk::chance;
use crate::disk::durable_file::sync_dir;
use crate::disk::files;
use crate::disk::rewrite::{despite_deletion, unless_deleted};
use crate::limits::{LOG_SPARE_SEGMENTS, LOG_SUPPLY_REQUESTS};
use crate::planted::{self, Planted};

const SPARE: &str = "spare";

/// A request from the log's writer to the thread that makes segments.
pub(crate) enum Request {
    Make {
        number: u32,
        bytes: u64,
        fill: Fill,
        /// Set when the writer waits for the segment, or has ended.
        is_awaited: Arc<AtomicBool>,
    },
    Recycle(Vec<Arc<Segment>>),
    /// Stops the reuse of files. Carries the segment that was prepared in advance, which must be removed because it may be a reused file.
    StopReuse(Option<Segment>),
    Reuse(Completion),
}

/// Delivers a request to the segment maker. A segment that is made in response arrives on a separate channel.
pub(crate) type Serve = Box<dyn FnMut(Request) -> io::Result<()> + Send>;

/// The writer's side of the connection to the thread that makes segments.
pub(crate) struct Supply {
    serve: Serve,
    made: Receiver<Segment>,
    /// Present while a requested segment has not been taken yet. The writer sets the flag when it waits for that segment, so that the other
    /// thread skips its intermediate syncs.
    asked: Option<Arc<AtomicBool>>,
    ready: Option<Segment>,
}

impl Supply {
    /// `ready` is an empty segment that an earlier process created in advance. It is used as the next one.
    pub(crate) fn new(ready: Option<Segment>, serve: Serve, made: Receiver<Segment>) -> Self {
        Self { serve, made, asked: None, ready }
    }

    /// Requests the segment of `number`, unless one was requested or is ready.
    pub(crate) fn ask(&mut self, number: u32, bytes: u64, fill: Fill) -> io::Result<()> {
        if self.has_next() {
            return Ok(());
        }
        let is_awaited = Arc::clone(self.asked.insert(Arc::default()));
        (self.serve)(Request::Make { number, bytes, fill, is_awaited })
    }

    /// The requested segment; waits until it is made.
    pub(crate) fn take(&mut self) -> io::Result<Segment> {
        if let Some(segment) = self.ready.take() {
            return Ok(segment);
        }
        self.hurry();
        let segment = self.made.recv().map_err(|_| ended())?;
        self.asked = None;
        Ok(segment)
    }

    /// Hands segments that no longer hold any entry to the thread that recycles or removes them. They must be in ascending order.
    pub(crate) fn recycle(&mut self, segments: Vec<Arc<Segment>>) -> io::Result<()> {
        (self.serve)(Request::Recycle(segments))
    }

    /// Requests the removal of the spare files and of the segment that was prepared in advance. No file is reused until
    /// [`reuse`](Self::reuse).
    pub(crate) fn stop_reuse(&mut self) -> io::Result<()> {
        let ahead = self.has_next().then(|| self.take()).transpose()?;
        (self.serve)(Request::StopReuse(ahead))
    }

    /// Allows old files to be reused again. Calls `done` when all earlier requests are served.
    pub(crate) fn reuse(&mut self, done: Completion) -> io::Result<()> {
        (self.serve)(Request::Reuse(done))
    }

    fn has_next(&self) -> bool {
        self.asked.is_some() || self.ready.is_some()
    }

    fn hurry(&self) {
        if let Some(is_awaited) = &self.asked {
            is_awaited.store(true, Ordering::Relaxed);
        }
    }
}

impl Drop for Supply {
    /// Makes the thread finish its segment quickly, because closing the log waits for that thread.
    fn drop(&mut self) {
        self.hurry();
    }
}

fn ended() -> io::Error {
    io::Error::other("the thread that makes segments has ended")
}

/// The segment-making thread's side of the connection to the writer.
pub(crate) struct Work {
    requests: Receiver<Request>,
    made: SyncSender<Segment>,
}

/// Creates both sides of the connection between the writer and the thread that makes segments.
pub(crate) fn supply(ready: Option<Segment>) -> (Supply, Work) {
    let (requests, asked) = sync_channel(LOG_SUPPLY_REQUESTS);
    let (made, taken) = sync_channel(1);
    let serve = move |request| requests.send(request).map_err(|_| ended());
    (Supply::new(ready, Box::new(serve), taken), Work { requests: asked, made })
}

impl Work {
    /// Serves requests until the writer is gone.
    pub(crate) fn run(self, mut maker: Maker) -> io::Result<()> {
        for request in self.requests {
            if let Some(segment) = maker.serve(request)? {
                // Fails if the writer is gone: then the segment is not needed.
                drop(self.made.send(segment));
            }
        }
        Ok(())
    }
}

/// Makes and recycles segments.
pub(crate) struct Maker {
    dir: PathBuf,
    full_bytes: u64,
    syncer: Arc<dyn Syncer>,
    /// Files for reuse, listed at the first request.
    spares: Option<Vec<PathBuf>>,
    /// Most files to keep for reuse.
    most_spares: usize,
}

impl Maker {
    /// Only segments of `full_bytes` are kept for reuse. Nothing is read or written before the first request.
    pub(crate) fn new(dir: &Path, full_bytes: u64, syncer: Arc<dyn Syncer>) -> Self {
        Self { dir: dir.to_owned(), full_bytes, syncer, spares: None, most_spares: LOG_SPARE_SEGMENTS }
    }

    /// Serves one request. Returns the new segment if the request asked for one.
    pub(crate) fn serve(&mut self, request: Request) -> io::Result<Option<Segment>> {
        let spares = match &mut self.spares {
            Some(spares) => spares,
            none => none.insert(despite_deletion(|| find_spares(&self.dir))?),
        };
        match request {
            Request::Make { number, bytes, fill, is_awaited } => {
                let path = spares.pop().unwrap_or_else(|| self.dir.join("next").with_extension(UNFINISHED));
                despite_deletion(|| Segment::make(&path, number, chance::random(), bytes, fill, &*self.syncer, &is_awaited)).map(Some)
            }
            Request::Recycle(segments) => {
                for segment in segments {
                    unless_deleted(recycle(&self.dir, &segment, self.full_bytes, spares, self.most_spares))?;
                }
                Ok(None)
            }
            Request::StopReuse(ahead) => {
                self.most_spares = 0;
                let spares = if planted::is(Planted::KeepSpareSegment) { Vec::new() } else { std::mem::take(spares) };
                ahead
                    .map(|segment| segment.path)
                    .into_iter()
                    .chain(spares)
                    .try_for_each(|path| unless_deleted(files::remove_file(path)))?;
                unless_deleted(sync_dir(&self.dir)).map(|()| None)
            }
            Request::Reuse(done) => {
                self.most_spares = LOG_SPARE_SEGMENTS;
                done(Ok(()));
                Ok(None)
            }
        }
    }
}

fn recycle(dir: &Path, segment: &Segment, full_bytes: u64, spares: &mut Vec<PathBuf>, most_spares: usize) -> io::Result<()> {
    if spares.len() < most_spares && segment.file.metadata()?.len() == full_bytes {
        let spare = segment.path.with_extension(SPARE);
        files::rename(&segment.path, &spare)?;
        spares.push(spare);
    } else {
        files::remove_file(&segment.path)?;
    }
    sync_dir(dir)
}

/// Lists the files that an earlier process left for reuse. Removes unfinished files, and those beyond the limit.
fn find_spares(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut spares = Vec::new();
    for entry in files::read_dir(dir)? {
        let path = entry?.path();
        let kind = path.extension().and_then(|kind| kind.to_str());
        if kind == Some(SPARE) && spares.len() < LOG_SPARE_SEGMENTS {
            spares.push(path);
        } else if matches!(kind, Some(SPARE | UNFINISHED)) {
            files::remove_file(path)?;
        }
    }
    Ok(spares)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicU64;
    use std::time::{Duration, Instant};

    use super::*;
    use crate::disk::files::File;
    use crate::limits::LOG_ZEROS_BYTES;

    const PIECES: u64 = 8;
    const BYTES: u64 = PIECES * LOG_ZEROS_BYTES as u64;

    /// Counts syncs. If it was given a flag, each sync blocks until the flag is set, which happens when the writer waits for the segment.
    struct SlowDisk(AtomicU64, Option<Arc<AtomicBool>>);

    impl Syncer for SlowDisk {
        fn sync(&self, _: &File) -> io::Result<()> {
            let began = Instant::now();
            while self.1.as_ref().is_some_and(|flag| !flag.load(Ordering::Relaxed)) {
                assert!(began.elapsed() < Duration::from_mins(1), "the segment is never awaited");
                std::thread::yield_now();
            }
            self.0.fetch_add(1, Ordering::Relaxed);
            Ok(())
        }
    }

    /// Counts the syncs that it takes to make one new segment, while `meanwhile` plays the part of the log's writer.
    fn syncs(is_slow: bool, meanwhile: impl FnOnce(Supply)) -> u64 {
        let (dir, (mut supply, work)) = (tempfile::tempdir().unwrap(), supply(None));
        supply.ask(1, BYTES, Fill::Zeros).unwrap();
        let disk = Arc::new(SlowDisk(AtomicU64::new(0), supply.asked.clone().filter(|_| is_slow)));
        let maker = Maker::new(dir.path(), BYTES, disk.clone());
        std::thread::scope(|scope| {
            scope.spawn(|| work.run(maker).unwrap());
            meanwhile(supply);
        });
        assert_eq!(Segment::open(dir.path(), 1).unwrap().capacity().unwrap(), BYTES);
        disk.0.load(Ordering::Relaxed)
    }

    #[test]
    fn a_segment_that_is_made_ahead_is_synced_piece_by_piece() {
        assert_eq!(syncs(false, |supply| drop(supply.made.recv().unwrap())), PIECES);
    }

    #[test]
    fn a_writer_that_needs_the_segment_or_ends_waits_for_two_syncs_at_most() {
        assert!((1..=2).contains(&syncs(true, |mut supply| drop(supply.take().unwrap()))));
        assert!((1..=2).contains(&syncs(true, drop)));
    }
}
