//! Limits of the log, of small files and of the end of a process.

use std::time::Duration;

/// Largest configuration, and largest file with a secret, a cursor or a saved board.
pub const MAX_SMALL_FILE_BYTES: usize = 1 << 20;
/// Largest file of certificates or keys.
pub const MAX_PEM_BYTES: usize = 1 << 20;

/// Log lines that may wait to be written, about 2 MiB. Further lines are dropped, because logging never waits.
pub const LOG_LINES_WAITING: usize = 8_192;
/// Longest time that an ending process waits for its last log lines to be written.
pub const LOG_WRITTEN_WITHIN: Duration = Duration::from_secs(1);
/// Longest time that an ending process waits for its error message to be written.
pub const LAST_WORD_WITHIN: Duration = Duration::from_secs(1);

/// Open files that a process asks for on other systems than Linux. macOS grants this many (`OPEN_MAX`).
pub const PORTABLE_OPEN_FILES: u64 = 10_240;

/// Most memory of the process that reads an upload.
pub const CONFINED_MEMORY_BYTES: u64 = 160 << 20;
/// Most processor time of that process.
pub const CONFINED_CPU_SECONDS: u64 = 10;
/// It is killed after this long. It has a low priority, so on a busy machine it mostly waits.
pub const CONFINED_WITHIN: Duration = Duration::from_secs(30);
/// Most bytes that it may write.
pub const CONFINED_OUTPUT_BYTES: usize = 16 << 20;
