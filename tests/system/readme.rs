//! The commands of the README and of the manual, typed as a newcomer types them: each page in one terminal, in a clone with a built
//! program, beside a new cluster of `holdfast dev`.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, stream};
use holdfast_tests::command_line::{self, holdfast};
use holdfast_tests::console::{self, Step};
use holdfast_tests::dev::Dev;
use holdfast_tests::turn::Turn;
use holdfast_tests::{ports, program, skip};
use regex_lite::{Captures, Regex};

/// Their commands build or install the program, or need several machines. The scripts in `tests/deploy` run them.
const NOT_TYPED: [&str; 4] =
    ["docs/operating/going-live.md", "docs/operating/installing.md", "docs/operating/kubernetes.md", "docs/operating/machines.md"];

/// Pages mostly wait for their clusters.
const SIDE_BY_SIDE: usize = 3;

/// A page takes some seconds on an idle machine.
const PASTED_WITHIN: Duration = Duration::from_mins(2);

/// The manual's first page tells the reader to type this before any guide. The README must work without it.
const PUT_ON_THE_PATH: &str = "export PATH=$PWD/target/debug:$PATH";

/// Printed between the outputs of two steps.
const END: &str = "-- end of a step --";

#[tokio::test(flavor = "multi_thread")]
async fn the_commands_that_the_manual_prints_work_when_pasted() -> Result<()> {
    let tools = "curl --json {} --version && command -v openssl && python3 -c 'import http.client, json, urllib.request'";
    if command_line::run(holdfast("bash", &["-c", tools])).await?.code != Some(0) {
        return skip::not_run("the manual needs curl 7.82, openssl and python3");
    }
    let top = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let found = command_line::run(holdfast("bash", &["-c", "cd \"$0\" && find README.md docs -name '*.md'", top])).await?;
    let mut pages = Vec::new();
    for page in found.stdout.lines().filter(|page| !NOT_TYPED.contains(page)) {
        pages.push((page, console::steps(&std::fs::read_to_string(format!("{top}/{page}"))?).context(page.to_owned())?));
    }
    pages.retain(|(_, steps)| !steps.is_empty());
    ensure!(pages.len() > 1, "the manual was not found: {}", found.stderr);
    for (_, steps) in pages.iter_mut().filter(|(page, _)| page.starts_with("docs/")) {
        steps.insert(0, Step { command: PUT_ON_THE_PATH.to_owned(), output: String::new() });
    }
    let runs = stream::iter(&pages).map(async |(page, steps)| paste(steps).await.err().map(|error| format!("{page}: {error:#}")));
    let failed: Vec<String> = runs.buffer_unordered(SIDE_BY_SIDE).filter_map(std::future::ready).collect().await;
    ensure!(failed.is_empty(), "{}", failed.join("\n\n"));
    Ok(())
}

/// Types the steps of a page into one shell, which ends at the first that fails, and compares what they print.
async fn paste(steps: &[Step]) -> Result<()> {
    let turn = Turn::share().await?;
    // With the ports of two nodes that may join later.
    let (room, base) = (tempfile::tempdir()?, ports::free_base(5)?);
    // `cargo run` has left the program here. A newcomer has none on the path.
    std::fs::create_dir_all(room.path().join("target/debug"))?;
    std::os::unix::fs::symlink(program!(), room.path().join("target/debug/holdfast"))?;
    std::os::unix::fs::symlink(concat!(env!("CARGO_MANIFEST_DIR"), "/../examples"), room.path().join("examples"))?;
    let dev = Dev::start(&turn, program!(), &room.path().join("shop"), base).await?;
    // The pages print the ports from 7110 on; every base is a multiple of 100.
    let port = Regex::new(r"\b71([1-5][0-2])\b")?;
    let moved = |text: &str| port.replace_all(text, |found: &Captures<'_>| format!("{}{}", base / 100, &found[1])).into_owned();
    let typed: Vec<String> = steps.iter().map(|step| format!("{}\nprintf '\\n{END}'\n", step.command)).collect();
    let mut shell = holdfast("bash", &["-c", &moved(&(include_str!("fixtures/terminal.sh").to_owned() + &typed.concat()))]);
    shell.current_dir(room.path());
    if typed.concat().contains("import jwt") && command_line::run(holdfast("python3", &["-c", "import jwt"])).await?.code != Some(0) {
        writeln!(std::io::stderr(), "PyJWT is not installed: the manual is tried with a stand-in")?;
        shell.env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/python"));
    }
    let said = command_line::run_within(shell, PASTED_WITHIN).await?;
    ensure!(said.code == Some(0), "exit code {:?} after:\n{}\n{}\n{}", said.code, said.stdout, said.stderr, dev.logs());
    for (step, real) in steps.iter().zip(said.stdout.split(END)).filter(|(step, _)| !step.output.is_empty()) {
        console::compare(&moved(&step.output), real).with_context(|| format!("not as printed:\n{}\n{}", step.command, dev.logs()))?;
    }
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}
