//! Chaos finds bugs that are planted in real processes, and exits with 1.

use anyhow::{Context, Result, ensure};
use tokio::process::Command;

/// A bug, the faults that trigger it, and the invariant that it breaks.
const BUGS: [(&str, &str, &str); 2] = [("LimitOffByOne", "F24", "I11: "), ("SoldOutWhileCutOff", "F6", "I17: ")];

#[tokio::test]
#[ignore = "plants bugs"]
async fn planted_bugs_of_real_processes_are_found_by_chaos() -> Result<()> {
    for (bug, faults, told) in BUGS {
        let mut chaos = Command::new(holdfast_tests::program!());
        chaos.args(["chaos", "--minutes", "0.5", "--seed", "1", "--only", faults]).env("HOLDFAST_PLANT", bug).kill_on_drop(true);
        let output = chaos.output().await.context("cannot start chaos")?;
        let said = String::from_utf8_lossy(&output.stdout);
        ensure!(output.status.code() == Some(1), "{bug}: {}\n{said}{}", output.status, String::from_utf8_lossy(&output.stderr));
        ensure!(said.contains(told), "{bug} was found, but not as {told}\n{said}");
    }
    Ok(())
}
