//! `holdfast completions` and `holdfast man`: help in the shell, generated from the definitions of the commands.

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Arg, Args, Command, CommandFactory as _, ValueHint};
use clap_complete::Shell;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::{output, values};

use super::{Cli, typed};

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
    output::line(script(args.shell).trim_end())
}

fn script(shell: Shell) -> String {
    let all = typed::with_sale_commands(Cli::command());
    let shown = Command::new("holdfast").version(env!("CARGO_PKG_VERSION")).subcommands(typed::visible(&all).cloned());
    // Into memory first: the generator panics at a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut with_values(shown), "holdfast", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// Tells the generator what each option takes. It would otherwise offer file names for all.
fn with_values(command: Command) -> Command {
    let told = |arg: Arg| {
        let is_file = arg.get_value_names().is_some_and(|names| names.iter().any(|name| ["FILE", "DIR"].contains(&name.as_str())));
        let is_known = arg.get_value_hint() != ValueHint::Unknown || arg.get_value_parser().possible_values().is_some();
        match values::words(&arg) {
            Some(words) => arg.value_parser(PossibleValuesParser::new(words)),
            None if is_file || is_known || arg.is_positional() || !arg.get_action().takes_values() => arg,
            None => arg.value_hint(ValueHint::Other),
        }
    };
    command.mut_args(told).mut_subcommands(with_values)
}

pub(super) fn man(args: &ManArgs) -> Result<(), Failure> {
    let written = std::fs::create_dir_all(&args.dir).and_then(|()| clap_mangen::generate_to(Cli::command(), &args.dir));
    written.map_err(|error| Failure::Failed(format!("cannot write to {}: {error}", args.dir.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bash_offers_words_for_words_and_files_only_for_files() {
        let script = script(Shell::Bash);
        let reply = |option: &str| script.split_once(&format!(" {option})\n")).unwrap().1.lines().next().unwrap().to_owned();
        assert!(reply("--role").contains("merchant") && !reply("--role").contains("unknown"), "{}", reply("--role"));
        assert!(reply("--pass").contains("hours limit presale line"), "{}", reply("--pass"));
        assert!(reply("--out").contains("compgen -f") && reply("--ca").contains("compgen -f") && !reply("--buyer").contains("compgen"));
        assert!(script.contains("sale,pause)") && !script.contains("setup-step"));
    }
}
