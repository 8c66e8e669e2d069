//! The product's `main` under the tests' own name, built whenever the tests are, and with the command `chaos`.
//!
//! The disk of a node hangs from the moment when the file exists that `HOLDFAST_TEST_DISK_HANGS` names. With the feature `abort-points` a
//! node crashes where its abort file says. With `planted-bugs` it has the bug that `HOLDFAST_PLANT` names.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use holdfast_node::cli;
use holdfast_storage::{DataSync, Disk, Syncer};

/// As in the product.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Shorter than the product's, for a test that waits for it; far longer than a sync of a disk that does not hang.
const STALL_LIMIT: Duration = Duration::from_secs(5);

fn main() -> anyhow::Result<ExitCode> {
    if std::env::args_os().nth(1).is_some_and(|first| first == "chaos") {
        return holdfast_tests::chaos::command::main();
    }
    #[cfg(feature = "abort-points")]
    if let Some(file) = std::env::var_os(holdfast_tests::cluster::ABORT_FILE) {
        holdfast_storage::abort::obey(file.into())?;
    }
    #[cfg(feature = "planted-bugs")]
    if let Ok(bug) = std::env::var("HOLDFAST_PLANT") {
        anyhow::ensure!(holdfast_inventory::planted::plant_everywhere(&bug), "there is no bug {bug} to plant");
    }
    #[cfg(not(feature = "planted-bugs"))]
    anyhow::ensure!(std::env::var_os("HOLDFAST_PLANT").is_none(), "HOLDFAST_PLANT needs a build with the feature planted-bugs");
    Ok(cli::main_on(match std::env::var_os("HOLDFAST_TEST_DISK_HANGS") {
        Some(file) => Disk { syncer: Arc::new(HangingDisk(file.into())), stall_limit: STALL_LIMIT },
        None => Disk::default(),
    }))
}

/// Syncs until its file is there; then no sync returns any more.
struct HangingDisk(PathBuf);

impl Syncer for HangingDisk {
    fn sync(&self, file: &File) -> io::Result<()> {
        while self.0.exists() {
            std::thread::park();
        }
        DataSync.sync(file)
    }
}
