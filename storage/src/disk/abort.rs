//! Points at which a test may crash a node: between a write and its sync, before a rename, after an apply.
//!
//! Without the feature `abort-points` a point does nothing. With the feature, a test gives the node the path of a control file. To *arm* a
//! point, the test writes into that file the point's name and how often the node may still pass it. The process then ends at that point by
//! `abort`, which flushes and unwinds nothing.
//!
//! The feature has two more faults. While the control file has [`FAIL_READS`], reads of volumes fail. And applying an entry panics if the
//! entry contains the text in the environment variable `HOLDFAST_TEST_POISON`.

/// The content of the control file that makes reads of volumes fail with `EIO`.
pub const FAIL_READS: &str = "fail-reads";

macro_rules! points {
    ($($point:ident => $name:literal,)+) => {
        /// A crash point. The variants are in the order in which an entry passes them.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Point {
            $(#[doc = $name] $point,)+
        }

        impl Point {
            /// All crash points, in the order in which an entry passes them.
            pub const ALL: &[Point] = &[$(Point::$point,)+];

            /// The name by which a test arms this crash point.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Point::$point => $name,)+
                }
            }
        }
    };
}

points! {
    LogWrite => "log-write",
    LogSync => "log-sync",
    LogSynced => "log-synced",
    LogComplete => "log-complete",
    Vote => "vote",
    Apply => "apply",
    Applied => "applied",
    Answer => "answer",
    PagesWrite => "pages-write",
    PagesSync => "pages-sync",
    Rotate => "rotate",
    Seal => "seal",
    Sealed => "sealed",
    SnapshotSync => "snapshot-sync",
    SnapshotRename => "snapshot-rename",
    SnapshotNamed => "snapshot-named",
    Grant => "grant",
    Reclaim => "reclaim",
    Expire => "expire",
}

#[cfg(feature = "abort-points")]
mod switch {
    use std::path::PathBuf;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{LazyLock, Mutex, PoisonError};
    use std::time::Duration;

    use super::Point;

    /// Interval at which the node reads the file in which a test names the crash point.
    const READ_EVERY: Duration = Duration::from_millis(10);

    static FAILS_READS: AtomicBool = AtomicBool::new(false);
    static IS_ARMED: AtomicBool = AtomicBool::new(false);
    /// The name of the crash point that a test has selected (armed), and how often the node may still pass it before it crashes there.
    static ARMED: Mutex<Option<(String, u64)>> = Mutex::new(None);

    /// Starts a thread that polls `file` and arms the crash point named in it. The file holds `<point> <times>`, or nothing.
    pub fn obey(file: PathBuf) -> std::io::Result<()> {
        std::thread::Builder::new().name("abort-points".into()).spawn(move || {
            let mut known = String::new();
            loop {
                let orders = std::fs::read_to_string(&file).unwrap_or_default();
                if orders != known {
                    let armed = orders.split_once(' ').and_then(|(point, times)| Some((point.to_owned(), times.trim().parse().ok()?)));
                    IS_ARMED.store(armed.is_some(), Ordering::Release);
                    *ARMED.lock().unwrap_or_else(PoisonError::into_inner) = armed;
                    FAILS_READS.store(orders == super::FAIL_READS, Ordering::Relaxed);
                    known = orders;
                }
                std::thread::sleep(READ_EVERY);
            }
        })?;
        Ok(())
    }

    pub(crate) fn fails_reads() -> bool {
        FAILS_READS.load(Ordering::Relaxed)
    }

    /// Stands for a defect in `apply`.
    ///
    /// # Panics
    ///
    /// If `entry` contains the text that a test has chosen.
    pub fn panic_if_poisoned(entry: &[u8]) {
        static POISON: LazyLock<String> = LazyLock::new(|| std::env::var("HOLDFAST_TEST_POISON").unwrap_or_default());
        assert!(POISON.is_empty() || entry.windows(POISON.len()).all(|text| text != POISON.as_bytes()), "a test has poisoned this entry");
    }

    /// Aborts the process if a test has selected this crash point, and the node has already passed it as often as the test allows.
    pub fn point(point: Point) {
        if !IS_ARMED.load(Ordering::Acquire) {
            return;
        }
        let mut armed = ARMED.lock().unwrap_or_else(PoisonError::into_inner);
        let Some((_, left)) = armed.as_mut().filter(|(armed, _)| armed == point.name()) else { return };
        if *left == 0 {
            tracing::error!(point = point.name(), "a test crashes this node here");
            std::process::abort();
        }
        *left -= 1;
    }
}

#[cfg(not(feature = "abort-points"))]
mod switch {
    /// Does nothing, because this build has no crash points.
    pub const fn point(_: super::Point) {}

    pub(crate) const fn fails_reads() -> bool {
        false
    }

    /// Does nothing, because this build has no planted panic.
    pub const fn panic_if_poisoned(_: &[u8]) {}
}

pub(crate) use switch::fails_reads;
#[cfg(feature = "abort-points")]
pub use switch::obey;
pub use switch::{panic_if_poisoned, point};
