//! `holdfast backup`: writes a backup file.

use std::io::{self, BufReader, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_api::BackupQuery;
use holdfast_client::ClientError;
use holdfast_node_cli::endpoints::Endpoints;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::progress::Progress;
use holdfast_node_cli::whole_file::{UNFINISHED, folder_of, sync_folder};
use holdfast_node_process::stop;
use holdfast_raft::backup::{BackupChunks, Manifest};
use tempfile::NamedTempFile;

use super::summary::Summary;
use crate::verify;

/// Write stock, orders and their history into one file, while the cluster sells.
#[derive(Debug, Args)]
pub(crate) struct BackupArgs {
    /// The file to write. It must not exist. Only its owner can read it.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Read the data directory of a stopped node instead, if a majority is lost for good. Changes nothing in it.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Accept a node that may lack orders: a stopped one, or one with gaps in its history.
    #[arg(long)]
    may_lack_orders: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

const NEEDS_CONSENT: &str = "one node's data may lack the newest acknowledged orders. If a majority of the nodes can be started, do that and \
                             leave out --data. If not, add --may-lack-orders";
const NEEDS_MAJORITY: &str = "A backup needs a majority of the nodes. If that is lost for good, stop a node that is left, and back it up with \
                              --data DIR --may-lack-orders";

impl BackupArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// Writes the file, or nothing. Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run(args: BackupArgs) -> Result<(), Failure> {
    if args.data.is_some() && !args.may_lack_orders {
        return Err(Failure::Usage(NEEDS_CONSENT.into()));
    }
    let mut draft = Draft::create(&args.out)?;
    if let Some(data) = &args.data {
        copy_stopped(data, &mut draft)?;
    } else {
        let downloaded = stop::on_signal()?.run_until_cancelled(download(&args, &mut draft)).await;
        downloaded.ok_or_else(|| Failure::Interrupted("interrupted: no backup was written".into()))??;
    }
    Summary::of(&args.out, &draft.finish()?)?.show(args.json())
}

async fn download(args: &BackupArgs, draft: &mut Draft<'_>) -> Result<(), Failure> {
    let explained = |error: ClientError| match &error {
        ClientError::Unavailable { problem, detail } => {
            let reason = problem.as_ref().map_or(detail.as_str(), |problem| &problem.detail).trim_end_matches('.');
            // A refusal for a gap has its own advice.
            let advice = if reason.contains("history accept") { String::new() } else { format!(". {NEEDS_MAJORITY}") };
            Failure::Failed(format!("no node gave a backup: {reason}{advice}"))
        }
        _ => Failure::of_newer_call(error),
    };
    let mut stream = args.endpoints.client()?.backup(BackupQuery { may_lack_orders: args.may_lack_orders }).await.map_err(explained)?;
    while let Some(bytes) = stream.next().await? {
        draft.write(&bytes)?;
    }
    Ok(())
}

/// The outer error is a fault of the directory, the inner one of the file.
fn copy_stopped(data: &Path, draft: &mut Draft<'_>) -> Result<(), Failure> {
    verify::on_copy(data, |copy| {
        for chunk in BackupChunks::of_stopped(copy)? {
            if let Err(failure) = draft.write(&chunk?) {
                return Ok(Err(failure));
            }
        }
        Ok(Ok(()))
    })?
}

/// A backup that is being written. Only its owner can read it, and dropping it removes it.
struct Draft<'a> {
    file: NamedTempFile,
    out: &'a Path,
    progress: Progress,
}

impl<'a> Draft<'a> {
    fn create(out: &'a Path) -> Result<Self, Failure> {
        if out.symlink_metadata().is_ok() {
            return Err(Failure::Failed(format!("{} exists already: name a new file", out.display())));
        }
        let file = NamedTempFile::with_prefix_in(UNFINISHED, folder_of(out)).map_err(|error| unwritable(out, &error))?;
        Ok(Self { file, out, progress: Progress::of_bytes("writing the backup", None) })
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.progress.add(bytes.len());
        self.file.as_file().write_all(bytes).map_err(|error| unwritable(self.out, &error))
    }

    /// Order: sync, read back and check, rename, sync the directory.
    fn finish(self) -> Result<Manifest, Failure> {
        let failed = |error: io::Error| unwritable(self.out, &error);
        self.file.as_file().sync_all().map_err(failed)?;
        drop(self.progress);
        let file = self.file.reopen().map_err(failed)?;
        let progress = Progress::of_bytes("checking the backup", Some(file.metadata().map_err(failed)?.len()));
        let manifest = Manifest::of_whole(BufReader::new(progress.into_reader(file)))
            .map_err(|error| Failure::Unsound(format!("the backup was discarded, because {error}")))?;
        self.file.persist_noclobber(self.out).map_err(|error| failed(error.error))?;
        sync_folder(folder_of(self.out)).map_err(failed)?;
        Ok(manifest)
    }
}

fn unwritable(out: &Path, error: &io::Error) -> Failure {
    Failure::Failed(format!("cannot write {}: {error}", out.display()))
}
