//! Generates `docs/reference/cli.md` from the definitions of the commands, so that the page cannot differ from `--help`.
//!
//! `--help` prints every option of a command. The page prints options that several commands share once, in a section of their own.

use std::fmt::Write as _;

use clap::{Arg, Args, Command, CommandFactory as _};
use holdfast_node_cli::bench::Common;
use holdfast_node_cli::endpoints::Endpoints;

use super::Cli;

const HEAD: &str = "# The command line

The program `holdfast` runs nodes and is the tool for operators and buyers. `--help` after any command prints its options.

Errors are one sentence on standard error. With `--json` they are a [problem](problems.md) instead: the node's own, or one of type
`about:blank` and status 0 if no node gave a final answer. Wrong options print the usage as text, also with `--json`.

If the cluster [asks for keys](../operating/access.md), every command sends the one in the environment variable `HOLDFAST_KEY`.

| exit code | meaning |
|---|---|
| 0 | success, or stopped as requested |
| 1 | the command failed: the cluster refused it, an address is in use, the configuration is wrong |
| 2 | the command line is wrong |
| 3 | the disk failed, is full, or has damaged data: [what to do](../operating/failures.md#the-disk-failed) |
| 4 | the data directory cannot be used: [what to do](../operating/failures.md#the-data-directory-was-refused) |
";

/// The whole page, in Markdown.
pub fn reference() -> String {
    let root = built(Cli::command());
    let (cluster, bench) = (options_of::<Endpoints>(), options_of::<Common>());
    let callers: Vec<String> = commands(&root).filter(|command| calls_cluster(command)).map(|command| code(command.get_name())).collect();

    let mut page = HEAD.to_owned();
    section(&mut page, "## Cluster options", &format!("The commands {} take these options.", callers.join(", ")));
    table(&mut page, cluster.get_arguments());
    for command in commands(&root) {
        let is_bench = command.get_name() == "bench";
        append(&mut page, command, if is_bench { &bench } else { &cluster });
        if is_bench {
            section(&mut page, "### Benchmark options", "All `holdfast bench` commands take these options.");
            table(&mut page, bench.get_arguments().filter(|arg| !takes(&cluster, arg.get_id().as_str())));
        }
    }
    page
}

fn options_of<A: Args>() -> Command {
    built(A::augment_args(Command::new("options")))
}

/// Completes names, usage lines and value counts. Clap does not print a command correctly without this.
fn built(mut command: Command) -> Command {
    command.build();
    command
}

/// Appends a command, without the options in `shared`. Subcommands are rows of a table; those with options also get a section.
fn append(page: &mut String, command: &Command, shared: &Command) {
    let long_about = command.get_long_about().map_or_else(|| about(command), ToString::to_string);
    section(page, &format!("## `{}`", name(command)), &sentence(&long_about));
    if command.has_subcommands() {
        page.push_str("\n| command | purpose |\n|---|---|\n");
        for subcommand in commands(command) {
            page.extend(["| ", &usage(subcommand).replace('|', "\\|"), " | ", &sentence(&about(subcommand)), " |\n"]);
        }
    } else {
        page.extend(["\n", &usage(command), "\n"]);
        table(page, own_options(command, shared).into_iter());
    }
    for subcommand in commands(command) {
        let own = own_options(subcommand, shared);
        if own.iter().any(|arg| !arg.is_positional()) {
            section(page, &format!("### `{}`", name(subcommand)), "");
            table(page, own.into_iter());
        }
    }
}

fn own_options<'a>(command: &'a Command, shared: &Command) -> Vec<&'a Arg> {
    let is_shared = |arg: &Arg| calls_cluster(command) && takes(shared, arg.get_id().as_str());
    command.get_arguments().filter(|arg| !is_shared(arg)).collect()
}

fn name(command: &Command) -> &str {
    command.get_bin_name().unwrap_or_default()
}

fn about(command: &Command) -> String {
    command.get_about().map_or_default(ToString::to_string)
}

fn usage(command: &Command) -> String {
    code(&command.clone().render_usage().to_string().trim_start_matches("Usage: ").replace(" [OPTIONS]", ""))
}

fn commands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|subcommand| subcommand.get_name() != "help" && !subcommand.is_hide_set())
}

/// Whether the command, or any of its subcommands, takes the addresses of nodes.
fn calls_cluster(command: &Command) -> bool {
    takes(command, "api") || commands(command).any(calls_cluster)
}

fn takes(command: &Command, id: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_id() == id)
}

fn section(page: &mut String, heading: &str, text: &str) {
    page.extend(["\n", heading, "\n"]);
    if !text.is_empty() {
        page.extend(["\n", text, "\n"]);
    }
}

fn is_listed(arg: &Arg) -> bool {
    !arg.is_hide_set() && !["help", "version"].contains(&arg.get_id().as_str())
}

/// A table of options; nothing if there are none.
fn table<'a>(page: &mut String, args: impl Iterator<Item = &'a Arg>) {
    let mut args = args.filter(|arg| is_listed(arg)).peekable();
    if args.peek().is_none() {
        return;
    }
    page.push_str("\n| option | meaning |\n|---|---|\n");
    for arg in args {
        let [option, text] = [code(&arg.to_string()), meaning(arg)].map(|cell| cell.replace('|', "\\|"));
        // Writing to a string cannot fail.
        let _infallible = writeln!(page, "| {option} | {text} |");
    }
}

fn meaning(arg: &Arg) -> String {
    let mut text = sentence(&arg.get_help().map_or_default(ToString::to_string));
    let defaults: Vec<String> = arg.get_default_values().iter().map(|value| code(&value.to_string_lossy())).collect();
    if arg.get_action().takes_values() && !defaults.is_empty() {
        text.extend([" Default: ", &defaults.join(", "), "."]);
    }
    if let Some(variable) = arg.get_env() {
        text.extend([" Environment variable: ", &code(&variable.to_string_lossy()), "."]);
    }
    text
}

/// Clap removes the last full stop of a help text; this adds it again.
fn sentence(help: &str) -> String {
    format!("{}.", help.trim_end().trim_end_matches('.'))
}

fn code(text: &str) -> String {
    format!("`{text}`")
}
