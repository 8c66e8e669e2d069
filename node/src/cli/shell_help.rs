//! `holdfast completions` and `holdfast man`: help in the shell, generated from the definitions of the commands.

use std::path::PathBuf;

use clap::{Args, CommandFactory as _};
use clap_complete::Shell;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;

use super::Cli;

/// Print the script with which a shell completes commands and options.
#[derive(Debug, Args)]
pub(super) struct CompletionsArgs {
    /// The shell, such as bash, zsh or fish.
    shell: Shell,
}

/// Write a man page for each command.
#[derive(Debug, Args)]
pub(super) struct ManArgs {
    /// Directory for the pages, such as /usr/local/share/man/man1.
    dir: PathBuf,
}

pub(super) fn completions(args: &CompletionsArgs) -> Result<(), Failure> {
    // Into memory first: the generator panics at a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "holdfast", &mut script);
    output::line(String::from_utf8_lossy(&script).trim_end())
}

pub(super) fn man(args: &ManArgs) -> Result<(), Failure> {
    let written = std::fs::create_dir_all(&args.dir).and_then(|()| clap_mangen::generate_to(Cli::command(), &args.dir));
    written.map_err(|error| Failure::Failed(format!("cannot write to {}: {error}", args.dir.display())))
}
