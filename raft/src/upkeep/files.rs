//! Keeps the files of a running node on its disk: looks for deleted ones, has them [written again](FileWatch), and words the alarm.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use holdfast_storage::{DataDir, FileWatch};
use tokio::time::{Instant, sleep, timeout};

use crate::limits::{FILES_ALARM_MS, FILES_LOOK_MS, FILES_NAMED, FILES_RETRY_MS, FILES_SETTLE_MS, FILES_STOP_MS};
use crate::members::Levels;
use crate::store::replica::Replica;
use crate::system::blocking::blocking;

const MANUAL: &str = "docs/operating/failures.md#files-were-deleted";

/// The watch of a node's files. Clones share everything.
#[derive(Clone)]
pub(crate) struct Files {
    /// None in a simulation, whose files are not in the file system, and after the stop. Locked only on blocking threads.
    watch: Arc<Mutex<Option<FileWatch>>>,
    found: Arc<Mutex<Found>>,
    levels: Arc<Levels>,
}

#[derive(Default)]
struct Found {
    /// The number of files that are missing now.
    missing: usize,
    /// The files of the latest deletion, in words.
    deleted: String,
    /// Why the latest attempt to write them has failed.
    error: Option<String>,
    rewritten_at: Option<Instant>,
}

impl Files {
    pub(crate) async fn open(data: &DataDir, replica: &Replica) -> Self {
        let files = Self { watch: Arc::default(), found: Arc::default(), levels: Arc::clone(&replica.levels) };
        if !cfg!(feature = "simulation") {
            let (data, log, orders, snapshots) =
                (data.clone(), replica.log.store().clone(), replica.orders.clone(), replica.snapshots.clone());
            match blocking(move || FileWatch::open(data, log, orders, snapshots)).await.flatten() {
                Ok(watch) => *locked(&files.watch) = Some(watch),
                Err(error) => tracing::warn!(%error, "this node would not notice that its files are deleted"),
            }
        }
        files
    }

    pub(crate) async fn run(self) {
        while !cfg!(feature = "simulation") {
            let has_failed = locked(&self.found).error.is_some();
            sleep(Duration::from_millis(if has_failed { FILES_RETRY_MS } else { FILES_LOOK_MS })).await;
            self.look().await;
        }
    }

    /// Looks a last time, because a restart often follows a clean-up at once.
    pub(crate) async fn finish(&self) {
        if cfg!(feature = "simulation") {
            return;
        }
        let last_look = async {
            while self.look().await && locked(&self.found).error.is_none() {}
            let watch = Arc::clone(&self.watch);
            drop(blocking(move || drop(locked(&watch).take())).await);
        };
        drop(timeout(Duration::from_millis(FILES_STOP_MS), last_look).await);
    }

    /// The number of files that the next start needs and would not find.
    pub(crate) fn missing(&self) -> usize {
        locked(&self.found).missing
    }

    pub(crate) fn alarm(&self) -> Option<String> {
        let Found { missing, deleted, error, rewritten_at } = &*locked(&self.found);
        if *missing > 0 {
            let progress =
                error.as_ref().map_or_else(|| "It is writing them again".into(), |error| format!("It cannot write them: {error}"));
            let way_out = "Keep it running, and if this lasts, take a backup with `holdfast backup --out FILE`";
            return Some(format!(
                "files of its data directory are gone ({deleted}), so it may not start again. {progress}. {way_out}: {MANUAL}"
            ));
        }
        rewritten_at.filter(|at| at.elapsed() < Duration::from_millis(FILES_ALARM_MS)).map(|_| {
            format!(
                "files of its data directory were deleted ({deleted}), and it has written them again. Stop whatever deletes them: {MANUAL}"
            )
        })
    }

    /// Writes what is missing. Returns whether something still is.
    async fn look(&self) -> bool {
        if self.note_missing().await {
            sleep(Duration::from_millis(FILES_SETTLE_MS)).await;
            let level = *self.levels.watch().borrow();
            let error = self.with_watch(move |watch| watch.rewrite(level)).await.and_then(Result::err).map(|error| error.to_string());
            if std::mem::replace(&mut locked(&self.found).error, error.clone()).is_none() && error.is_some() {
                self.log_alarm();
            }
            return self.note_missing().await;
        }
        false
    }

    async fn note_missing(&self) -> bool {
        let missing = self.with_watch(FileWatch::missing).await.unwrap_or_default();
        let has_changed = {
            let found = &mut *locked(&self.found);
            let was_whole = std::mem::replace(&mut found.missing, missing.len()) == 0;
            match (was_whole, missing.is_empty()) {
                (true, false) => found.deleted = in_words(&missing),
                (false, true) => (found.error, found.rewritten_at) = (None, Some(Instant::now())),
                _ => {}
            }
            was_whole != missing.is_empty()
        };
        if has_changed {
            self.log_alarm();
        }
        !missing.is_empty()
    }

    fn log_alarm(&self) {
        tracing::error!("alarm: {}", self.alarm().unwrap_or_default());
    }

    async fn with_watch<T: Send + 'static>(&self, work: impl FnOnce(&mut FileWatch) -> T + Send + 'static) -> Option<T> {
        let watch = Arc::clone(&self.watch);
        blocking(move || locked(&watch).as_mut().map(work)).await.ok().flatten()
    }
}

fn in_words(paths: &[PathBuf]) -> String {
    let named: Vec<String> = paths.iter().take(FILES_NAMED).map(|path| path.display().to_string()).collect();
    let more = paths.len() - named.len();
    if more > 0 { format!("{} and {more} more", named.join(", ")) } else { named.join(", ") }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
