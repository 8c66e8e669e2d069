//! Rewrites the arguments that clap would misread.

use std::ffi::OsString;

use holdfast_client::api::LateConfirm;

use crate::endpoints;
use crate::values::read_word;

/// Joins address lists that the shell has split. Also stops `--late-confirm`, whose value is optional, from consuming a SKU or file name.
pub fn prepared(args: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut args = endpoints::joined(args);
    for at in 1..args.iter().position(|arg| arg == "--").unwrap_or(args.len()) {
        if args[at - 1] == "--late-confirm" && read_word::<LateConfirm>(&args[at].to_string_lossy()).is_err() {
            args[at - 1].push("=reacquire");
        }
    }
    args
}
