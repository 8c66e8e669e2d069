//! The sessions of the README and of the manual, typed as a newcomer types them: in one terminal, in a clone with a built program.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::console::{self, Step};
use holdfast_tests::dev::Dev;
use holdfast_tests::turn::Turn;
use holdfast_tests::{disk, ports, program};
use tokio::process::Command;

/// `dev` uses ports from here on unless it is given a base; the pages print them.
const PRINTED_BASE: u16 = 7_100;

/// In this order: from the fourth page on the cluster asks for keys.
const PAGES: [&str; 5] = ["README.md", "docs/shops.md", "docs/operating/limits.md", "docs/operating/access.md", BUYERS];

/// Its commands send a token that its program makes.
const BUYERS: &str = "docs/buyers.md";

/// A page takes some seconds; other clusters may run beside this one.
const PASTED_WITHIN: Duration = Duration::from_mins(1);

/// Printed between the outputs of two blocks.
const END: &str = "-- end of a block --";

#[tokio::test(flavor = "multi_thread")]
async fn the_sessions_that_the_manual_prints_work_when_pasted() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    // `cargo run --release` has left the program here. A newcomer has none on the path.
    std::fs::create_dir_all(room.path().join("target/release"))?;
    std::os::unix::fs::symlink(program!(), room.path().join("target/release/holdfast"))?;
    let base = ports::free_base(3)?;
    let dev = Dev::start(&turn, program!(), &room.path().join("shop"), base).await?;
    for page in PAGES {
        paste(page, room.path(), base).await.context(page)?;
    }
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

/// Types every block of a page and compares what it prints. `cargo` blocks are left out: the cluster runs and the tests do.
async fn paste(page: &str, room: &Path, base: u16) -> Result<()> {
    let text = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(page))?;
    let mut steps = console::steps(&text);
    steps.retain(|step| !step.command.starts_with("cargo "));
    if !has_python().await {
        disk::not_run("no python3 with its standard library: the manual's programs are not tried")?;
        if page == BUYERS {
            return Ok(());
        }
        steps.retain(|step| step.language != "python");
    }
    ensure!(steps.iter().any(|step| step.command.contains("curl")), "the page prints no session");
    let script: String = steps.iter().map(typed).collect();
    let said = bash(room, base, &on_ports_of(base, &script)).await?;
    ensure!(said.code == Some(0), "exit code {:?} after:\n{}\n{}", said.code, said.stdout, said.stderr);
    for (step, real) in steps.iter().zip(said.stdout.split(END)) {
        if !step.output.is_empty() {
            console::compare(&step.output, real).with_context(|| format!("not as printed:\n{}", step.command))?;
        }
    }
    Ok(())
}

fn typed(step: &Step) -> String {
    let command = &step.command;
    let command =
        if step.language == "python" { format!("python3 - <<'END OF PROGRAM'\n{command}\nEND OF PROGRAM") } else { command.clone() };
    format!("{command}\nprintf '\\n{END}'\n")
}

/// Replaces the printed ports 7110 … 7132 by those of this run.
fn on_ports_of(base: u16, text: &str) -> String {
    let offsets = (1..=3u16).flat_map(|node| (0..3).map(move |part| 10 * node + part));
    offsets.fold(text.to_owned(), |text, offset| text.replace(&(PRINTED_BASE + offset).to_string(), &(base + offset).to_string()))
}

async fn has_python() -> bool {
    can_import("http.client, json, urllib.request").await
}

async fn can_import(modules: &str) -> bool {
    let tried = Command::new("python3").args(["-c", &format!("import {modules}")]).output().await;
    tried.is_ok_and(|tried| tried.status.success())
}

/// Runs `script` in one shell, which ends at the first command that fails.
async fn bash(dir: &Path, base: u16, script: &str) -> Result<Said> {
    let mut command = Command::new("bash");
    command.args(["-e", "-o", "pipefail", "-c", script]).current_dir(dir);
    // Instead of the ports that the program asks when it is told none.
    let nodes = |part: u16| (1..=3).map(|node| format!("http://127.0.0.1:{}", base + 10 * node + part)).collect::<Vec<_>>().join(",");
    command.env("HOLDFAST_API", nodes(0)).env("HOLDFAST_ADMIN", nodes(1));
    if !can_import("jwt").await {
        command.env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/python"));
    }
    command_line::run_within(command, PASTED_WITHIN).await
}
