//! Rewrites the arguments that clap would misread.

use std::ffi::OsString;

use holdfast_client::api::LateConfirm;

use crate::endpoints;
use crate::values::read_word;

/// Prepares the command line for clap, in two ways. It rejoins address lists that the shell has split at spaces. And it gives a bare
/// `--late-confirm` its default value, because clap would otherwise take a following SKU or file name as the value.
pub fn prepared(args: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut args = endpoints::joined(args);
    for at in 1..args.iter().position(|arg| arg == "--").unwrap_or(args.len()) {
        if args[at - 1] == "--late-confirm" && read_word::<LateConfirm>(&args[at].to_string_lossy()).is_err() {
            args[at - 1].push("=reacquire");
        }
    }
    args
}
