//! A cluster of `holdfast init` asks for keys and TLS from its first request, also after a restore, and `doctor` finds it sound.
//!
//! `tests/deploy/going_live.py` does the same from the package, with systemd. `tests/faults/doctor.py` plants every fault.

use std::path::Path;

use anyhow::{Result, ensure};
use holdfast_tests::command_line::{self, Said, holdfast};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::process::Process;
use holdfast_tests::turn::Turn;
use holdfast_tests::{ports, program, wait};
use serde_json::Value;

/// Types a line into the operator's shell.
async fn typed(room: &Path, line: &str) -> Result<Said> {
    let script = format!("holdfast() {{ \"$0\" \"$@\"; }}; set -e; if [ -d cluster ]; then . cluster/operator.sh; fi; {line}");
    let mut shell = holdfast("bash", &["-c", &script, program!()]);
    shell.current_dir(room);
    command_line::run_within(shell, READY_WITHIN).await
}

async fn done(room: &Path, line: &str) -> Result<String> {
    let said = typed(room, line).await?;
    ensure!(said.code == Some(0), "{line}: {said:?}");
    Ok(said.stdout)
}

async fn in_the_end(room: &Path, line: &str) -> Result<()> {
    match wait::until(line, READY_WITHIN, async || done(room, line).await.ok()).await {
        Ok(_) => Ok(()),
        Err(_) => done(room, line).await.map(drop),
    }
}

fn serve(room: &Path, node: u16, more: &[&str]) -> Result<Process> {
    let config = format!("--config=cluster/node-{node}/cluster.toml");
    let mut command = holdfast(program!(), &["serve", "--stop-on-stdin-close", &config, &format!("--node={node}")]);
    command.args(more).current_dir(room);
    Process::start(command, &room.join(format!("{node}.log")))
}

/// Asks one node for its status without a key until it says that it needs one. Fails if it ever answers.
async fn asks_for_a_key(room: &Path, admin: u16) -> Result<()> {
    let line = format!("HOLDFAST_KEY= holdfast status --admin https://127.0.0.1:{admin}");
    let decided = |said: &Said| said.code == Some(0) || said.stderr.contains("unauthorized");
    let said = wait::until("an answer", READY_WITHIN, async || typed(room, &line).await.ok().filter(decided)).await?;
    ensure!(said.code == Some(1), "it has answered without a key: {said:?}");
    let plain = http::call(([127, 0, 0, 1], admin).into(), &Call::get("/livez")).await?;
    ensure!(plain.status == 400, "it takes plain HTTP: {plain:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_of_init_is_never_open_and_doctor_finds_it_sound() -> Result<()> {
    let (_turn, folder, base) = (Turn::share().await?, tempfile::tempdir()?, ports::free_base(4)?);
    let (room, host) = (folder.path(), |node: u16| format!("127.0.0.1:{}", base + 10 * node));
    done(room, &format!("holdfast init --name dev {} {} {}", host(1), host(2), host(3))).await?;
    let mut nodes = (1..=3).map(|node| serve(room, node, &["--bootstrap"])).collect::<Result<Vec<_>>>()?;
    asks_for_a_key(room, base + 11).await?;
    in_the_end(room, "holdfast status --check").await?;
    let refused = typed(room, "holdfast access open").await?;
    ensure!(refused.code == Some(1) && refused.stderr.contains("access.required"), "{refused:?}");

    let refused = typed(room, "holdfast serve --config cluster/node-1/cluster.toml --node 1 --test-clock").await?;
    ensure!(refused.code == Some(2) && refused.stderr.contains("test clock"), "{refused:?}");

    done(room, "holdfast sku create tee --stock 9").await?;
    // The machine may be busy or small.
    let doctor = "holdfast doctor --skip sync,round-trips,memory";
    let said = typed(room, &format!("{doctor} --json")).await?;
    let report: Value = serde_json::from_str(&said.stdout)?;
    let faults = report["checks"].as_array().into_iter().flatten().filter(|check| check["verdict"] == "fault");
    ensure!(said.code == Some(1) && faults.map(|check| &check["check"]).eq(["backup", "tokens"]), "{said:?}");
    done(room, "holdfast sku set tee --per-buyer-limit 4 && holdfast backup --out backup").await?;
    in_the_end(room, doctor).await?;

    done(room, &format!("holdfast enroll {}", host(4))).await?;
    nodes.push(serve(room, 4, &["--join"])?);
    asks_for_a_key(room, base + 41).await?;
    drop(nodes);

    // No key was ever made, so the backup has no policy. And one node of three has no leader.
    let restored = done(room, "holdfast restore backup --config cluster/cluster.toml --out restored").await?;
    ensure!(restored.contains("callers need a key"), "{restored}");
    let _alone = serve(room, 1, &["--data=restored/node-1"])?;
    asks_for_a_key(room, base + 11).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_after_a_replacement_runs_with_the_files_that_the_machines_have() -> Result<()> {
    let (_turn, folder, base) = (Turn::share().await?, tempfile::tempdir()?, ports::free_base(4)?);
    let (room, host) = (folder.path(), |node: u16| format!("127.0.0.1:{}", base + 10 * node));
    done(room, &format!("holdfast init {} {} {}", host(1), host(2), host(3))).await?;
    let mut nodes = (1..=3).map(|node| serve(room, node, &["--bootstrap"])).collect::<Result<Vec<_>>>()?;
    in_the_end(room, "holdfast status --check").await?;
    done(room, "holdfast sku create tee --stock 9 && holdfast key create web --role shop > web.key").await?;
    done(room, &format!("holdfast enroll {}", host(4))).await?;
    nodes.push(serve(room, 4, &["--join", "--replace=2"])?);
    in_the_end(room, "holdfast member list | grep '^2 .* gone'").await?;
    done(room, "holdfast backup --out backup").await?;
    drop(nodes);

    // Only the backup knows whose place node 4 has taken.
    let said = done(room, "holdfast restore backup --config cluster/cluster.toml --out restored").await?;
    ensure!(said.contains("restored/node-1, restored/node-3, restored/node-4\n") && said.contains("node 4 has replaced node 2"), "{said}");
    let _nodes =
        [1, 3, 4].map(|node| serve(room, node, &[&format!("--data=restored/node-{node}")])).into_iter().collect::<Result<Vec<_>>>()?;
    in_the_end(room, "holdfast catch-up end").await?;
    in_the_end(room, "holdfast status --check").await?;
    done(room, &format!("HOLDFAST_KEY=$(cat web.key) holdfast buy tee --buyer ann --api https://{}", host(4))).await?;
    let said = done(room, "holdfast enroll --sync && . cluster/operator.sh && echo $HOLDFAST_API").await?;
    ensure!(said.contains("voters: 1, 3, 4.") && said.contains(&host(4)) && !said.contains(&host(2)), "{said}");
    Ok(())
}
