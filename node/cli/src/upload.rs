//! `holdfast read-upload`: the internal child process in which a node parses a file for the console.
//!
//! It reads an [`Upload`] from standard input, and writes the file's preview to standard output. For an invalid request it writes an error
//! message instead, and exits with code 2.

use std::io::{self, Write as _};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clap::{Args, ValueEnum};
use holdfast_api::Upload;
use holdfast_api::limits::{MAX_UPLOAD_BODY_BYTES, MAX_UPLOAD_BYTES};
use holdfast_node_process::exit::Exit;
use holdfast_node_process::{bounded_file, confined};
use thiserror::Error;

use crate::sheet::cells::shown;
use crate::{plan, sku};

/// Why the request of an upload is wrong.
#[derive(Debug, Error)]
pub(crate) enum UploadError {
    #[error("The body is not valid: {}.", shown(&ToString::to_string(.0)))]
    Body(serde_json::Error),
    #[error("/file is not valid base64.")]
    Base64,
    #[error("/file has more than {} MiB. Import it on the command line.", MAX_UPLOAD_BYTES >> 20)]
    TooLarge,
    #[error("/options is not valid: {}.", first_line(.0))]
    Options(clap::Error),
}

/// Read an upload of the console from standard input.
#[derive(Debug, Args)]
pub struct UploadArgs {
    /// What the file has.
    kind: Kind,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    Items,
    Plan,
}

/// Sets this process's resource limits, and writes the preview. It starts no thread, whose stack would count towards the memory limit.
pub fn run(args: &UploadArgs) -> io::Result<Exit> {
    confined::enter()?;
    let (written, exit) = match preview(args.kind, bounded_file::read_from(io::stdin(), MAX_UPLOAD_BODY_BYTES)?) {
        Ok(json) => (json?, Exit::Done),
        Err(error) => (error.to_string().into_bytes(), Exit::Usage),
    };
    io::stdout().write_all(&written).and_then(|()| io::stdout().flush()).map(|()| exit)
}

fn preview(kind: Kind, body: Vec<u8>) -> Result<serde_json::Result<Vec<u8>>, UploadError> {
    let upload: Upload = serde_json::from_slice(&body).map_err(UploadError::Body)?;
    drop(body);
    let file = STANDARD.decode(upload.file).map_err(|_| UploadError::Base64)?;
    if file.len() > MAX_UPLOAD_BYTES {
        return Err(UploadError::TooLarge);
    }
    Ok(match kind {
        Kind::Items => serde_json::to_vec(&sku::import::preview::of(&file, options(&upload.options, &[])?)),
        Kind::Plan => serde_json::to_vec(&plan::preview::of(&file, &options(&upload.options, &["--", "-"])?)),
    })
}

/// Parses an upload's options as command-line flags. `rest` are further arguments that the parser requires.
pub(crate) fn options<T: Args>(options: &[String], rest: &[&str]) -> Result<T, UploadError> {
    let command = T::augment_args(clap::Command::new("options").no_binary_name(true).disable_help_flag(true));
    let matches = command.try_get_matches_from(options.iter().map(String::as_str).chain(rest.iter().copied()));
    matches.and_then(|matches| T::from_arg_matches(&matches)).map_err(UploadError::Options)
}

fn first_line(error: &clap::Error) -> String {
    shown(error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: "))
}
