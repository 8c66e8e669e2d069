//! The command line: one program for nodes, operators and buyers.
//!
//! [`Exit`] lists the exit codes. `docs/reference/cli.md` is generated from the definitions; a test fails if the page is out of date.

mod help;
mod reference;
mod shell_help;
#[cfg(test)]
mod tests;
mod typed;

use std::borrow::Cow;
use std::ffi::OsString;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::{arguments, catch_up, output, upload};
use holdfast_node_process::exit::Exit;
use holdfast_node_process::{leave, log, terminal};
use holdfast_storage::Disk;

use crate::{backup, config_check, deploy, dev, init, kubernetes, readmit, serve, setup, verify};
pub use reference::reference;

/// Inventory for flash sales: a Raft cluster that never oversells and never loses an acknowledged order.
#[derive(Debug, Parser)]
#[command(name = "holdfast", version, max_term_width = help::MAX_WIDTH)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Dev(dev::DevArgs),
    Setup(setup::SetupArgs),
    Init(init::InitArgs),
    Enroll(init::enroll::EnrollArgs),
    Install(init::install::InstallArgs),
    Serve(serve::ServeArgs),
    Config(config_check::ConfigArgs),
    #[command(flatten)]
    Call(Box<holdfast_node_cli::Command>),
    Deploy(deploy::DeployArgs),
    Backup(backup::take::BackupArgs),
    Restore(backup::restore::RestoreArgs),
    CatchUp(catch_up::CatchUpArgs),
    Verify(verify::VerifyArgs),
    Readmit(readmit::ReadmitArgs),
    Completions(shell_help::CompletionsArgs),
    Man(shell_help::ManArgs),
    /// Do one step of `holdfast setup` on this machine.
    #[command(hide = true)]
    SetupStep,
    /// Keep renewing the certificate of a single machine.
    #[command(hide = true)]
    RenewCertificate,
    #[command(hide = true)]
    ReadUpload(upload::UploadArgs),
    #[command(hide = true)]
    KubernetesJob(kubernetes::JobArgs),
}

/// The warning of a program that the compiler has not optimized.
const UNOPTIMIZED: &str = "this program is not optimized, and several times slower: to measure or to serve, build it with --release";

/// Runs the program with the arguments of this process.
pub fn main() -> ExitCode {
    // For every command: a backup beside a small node takes that node's memory.
    holdfast_node_server::avoid_huge_pages(1);
    holdfast_storage::use_full_sizes();
    run(Disk::default(), (env!("HOLDFAST_OPT_LEVEL") == "0").then_some(UNOPTIMIZED))
}

/// Like [`main`], with a disk that a test can make fail or hang. It prints what an optimized program prints, however it was built.
pub fn main_on(disk: Disk) -> ExitCode {
    run(disk, None)
}

fn run(disk: Disk, slow_build: Option<&str>) -> ExitCode {
    let cli = match Cli::from_args(std::env::args_os()) {
        Ok(cli) => cli,
        Err(error) => return print_usage(&error).into(),
    };
    if let Command::ReadUpload(args) = &cli.command {
        return upload::run(args).unwrap_or(Exit::Failed).into();
    }
    let json = cli.command.json();
    let warning = slow_build.filter(|_| cli.command.is_judged_by_speed()).map(|text| format!("warning: {text}"));
    // If a command with `--json` fails, its standard error is one JSON value. So it warns only when it has succeeded.
    let (before, after) = if json { (None, warning) } else { (warning, None) };
    if let Some(warning) = before {
        output::warning(&warning);
    }
    let runtime =
        tokio::runtime::Builder::new_multi_thread().max_blocking_threads(holdfast_raft::limits::BLOCKING_THREADS).enable_all().build();
    let ended = match &runtime {
        Ok(runtime) => runtime.block_on(cli.command.run(disk, slow_build)),
        Err(error) => Err(Failure::Failed(format!("cannot start threads: {error}"))),
    };
    if let Err(failure) = ended {
        // Returning would wait for the runtime's threads, which a failed disk may block for ever.
        leave(failure.message(json), failure.exit())
    }
    if let Some(warning) = after {
        output::warning(&warning);
    }
    // Ends its tasks, which may still log.
    drop(runtime);
    log::flush();
    Exit::Done.into()
}

impl Cli {
    fn from_args(args: impl IntoIterator<Item = OsString>) -> Result<Self, clap::Error> {
        let mut root = help::grouped(typed::with_sale_commands(Self::command()));
        let args = typed::arguments(&root, arguments::prepared(args));
        Self::from_arg_matches(&root.try_get_matches_from_mut(&args).map_err(|error| typed::with_tips(error, &root, &args))?)
    }
}

impl Command {
    fn json(&self) -> bool {
        match self {
            Self::Init(_)
            | Self::Enroll(_)
            | Self::Setup(_)
            | Self::SetupStep
            | Self::RenewCertificate
            | Self::Install(_)
            | Self::Serve(_)
            | Self::Config(_)
            | Self::Readmit(_)
            | Self::Completions(_)
            | Self::Man(_)
            | Self::KubernetesJob(_)
            | Self::ReadUpload(_) => false,
            Self::Call(command) => command.json(),
            Self::Dev(args) => args.json,
            Self::Deploy(args) => args.json(),
            Self::Backup(args) => args.json(),
            Self::Restore(args) => args.json(),
            Self::CatchUp(args) => args.json(),
            Self::Verify(args) => args.json(),
        }
    }

    /// Whether a user may judge Holdfast's speed by this command. `serve` has its warning in the log, whose format is configured.
    fn is_judged_by_speed(&self) -> bool {
        use holdfast_node_cli::Command::{Bench, Doctor};
        match self {
            Self::Call(command) => matches!(**command, Bench { .. } | Doctor { .. }),
            command => matches!(command, Self::Dev(_)),
        }
    }

    async fn run(self, disk: Disk, slow_build: Option<&str>) -> Result<(), Failure> {
        match self {
            Self::Dev(args) => Box::pin(dev::run(args)).await,
            Self::Init(args) => init::run(&args),
            Self::Enroll(args) => Box::pin(init::enroll::run(&args)).await,
            Self::Setup(args) => Box::pin(setup::run(&args)).await,
            Self::SetupStep => Box::pin(init::install::step::run()).await,
            Self::RenewCertificate => Box::pin(init::install::renewal::run()).await,
            Self::Install(args) => Box::pin(init::install::run(&args)).await,
            Self::Deploy(args) => Box::pin(deploy::run(args)).await,
            Self::Serve(args) => Box::pin(serve::run(args, disk, slow_build)).await,
            Self::Config(args) => config_check::run(&args),
            Self::Call(command) => match command.history_fill() {
                Some(args) => Box::pin(backup::fill::run(args)).await,
                None => command.run().await,
            },
            Self::Backup(args) => Box::pin(backup::take::run(args)).await,
            Self::Restore(args) => backup::restore::run(&args),
            Self::CatchUp(args) => Box::pin(catch_up::run(args, backup::later::read)).await,
            Self::Readmit(args) => readmit::run(&args),
            Self::Completions(args) => shell_help::completions(&args),
            Self::Man(args) => shell_help::man(&args),
            Self::KubernetesJob(args) => Box::pin(kubernetes::run(args)).await,
            Self::ReadUpload(_) => unreachable!("it runs without threads"),
            Self::Verify(args) => Box::pin(verify::run(args)).await,
        }
    }
}

/// Prints clap's message. Help and version go to standard output and are no error.
fn print_usage(error: &clap::Error) -> Exit {
    // Clap repeats a wrong argument as it is, and a script may have taken that from a buyer.
    if let Cow::Owned(escaped) = terminal::lines(&error.to_string())
        && error.use_stderr()
    {
        output::warning(escaped.trim_end());
        return Exit::Usage;
    }
    if error.print().is_err() || error.use_stderr() { Exit::Usage } else { Exit::Done }
}
