//! What a continuous backup reports, and what a restore says that it costs.

use holdfast_tests::turn::Turn;

use super::*;

/// The monitor of this kind, as `monitor list` shows it.
async fn monitor(cluster: &Cluster, kind: &str) -> Option<Value> {
    let monitors = run(cluster, "monitor list --json").await.ok()?.json().ok()?;
    monitors.as_array()?.iter().find(|monitor| monitor["kind"] == kind).cloned()
}

async fn until_overdue(cluster: &Cluster, kind: &str, is_overdue: bool) -> Result<()> {
    let is_so = async || monitor(cluster, kind).await.filter(|monitor| monitor["overdue"] == is_overdue && !monitor["done_at"].is_null());
    wait::until(&format!("{kind} to be overdue: {is_overdue}"), HOLD_ENDS_WITHIN, is_so).await.map(drop)
}

/// Waits until the follower has found twice more that the folder is current.
async fn two_rounds(cluster: &Cluster) -> Result<()> {
    for _ in 0..2 {
        let done = async || monitor(cluster, "backup-log").await?["done_at"].as_str().and_then(|at| Time::read(at).ok()).map(|at| at.0);
        let before = done().await.unwrap_or(0);
        wait::until("a round", READY_WITHIN, async || done().await.filter(|done| *done > before + 1_000)).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_cluster_gets_no_files_and_an_emptied_one_is_found_and_mended() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let follower = follow(&cluster, &["--name", "one"])?;
    caught_up(&cluster).await?;
    for name in ["first", "second"] {
        sell(&cluster, name, 3).await?;
        caught_up(&cluster).await?;
    }
    two_rounds(&cluster).await?;
    let (logs, recorded) = (files(&cluster, "log-"), recorded_at(&cluster).await?);
    two_rounds(&cluster).await?;
    ensure!(files(&cluster, "log-") == logs && recorded_at(&cluster).await? > recorded, "{logs:?}");
    ensure!(logs.iter().all(|log| log.starts_with(folder(&cluster).join("logs"))) && files(&cluster, "cluster-").len() == 1);

    fs::write(&logs[logs.len() - 2], "")?;
    until_overdue(&cluster, "backup-check", true).await?;
    wait::until("a new base", READY_WITHIN, async || (files(&cluster, "base-").len() == 2).then_some(())).await?;
    caught_up(&cluster).await?;
    let (check, doctor) = (run(&cluster, "restore --check kept").await?, run(&cluster, "doctor").await?);
    ensure!(check.stdout.matches("can restore:").count() == 2 && check.stdout.contains("HAS LOST A PART"), "{check:?}");
    ensure!(doctor.stdout.contains("FAULT backup-files: the backup one has lost a part"), "{doctor:?}");
    fs::remove_file(folder(&cluster).join(logs[logs.len() - 2].with_extension("damaged").file_name().context("no name")?))?;
    until_overdue(&cluster, "backup-check", false).await?;

    let (oldest, logs) = (files(&cluster, "base-").remove(0), files(&cluster, "log-"));
    fs::remove_file(&oldest)?;
    until_overdue(&cluster, "backup-check", true).await?;
    two_rounds(&cluster).await?;
    ensure!(oldest.with_extension("missing").exists() && logs.iter().all(|log| log.exists()), "{logs:?}");

    // The same loss while the command is stopped.
    stop(follower).await?;
    fs::remove_file(oldest.with_extension("missing"))?;
    let follower = follow(&cluster, &["--name", "one"])?;
    until_it_says(&cluster, "the oldest log files have no base").await?;
    two_rounds(&cluster).await?;
    ensure!(logs.iter().all(|log| log.exists()), "{logs:?}");

    follower.kill().await?;
    until_overdue(&cluster, "backup-log", true).await?;
    run(&cluster, "monitor remove one --json").await?.json()?;
    ensure!(monitor(&cluster, "backup-base").await.is_none());
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_at_another_site_is_only_as_new_as_its_folder() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let copy = async |backup: &str| {
        let line = ["monitor", "offsite", "--within=1h", "--backup", backup, "--", "touch", "copied"];
        let mut command = command_line::against(&cluster.options().program, &[cluster.node(1)], &line);
        command.current_dir(cluster.dir());
        let said = command_line::run(command).await?;
        fs::remove_file(cluster.dir().join("copied"))?;
        anyhow::Ok((said.code, monitor(&cluster, "offsite").await.context("no monitor")?))
    };
    let (code, offsite) = copy(".").await?;
    ensure!(code == Some(1) && offsite["done_at"].is_null(), "{offsite}");

    let follower = follow(&cluster, &[])?;
    caught_up(&cluster).await?;
    two_rounds(&cluster).await?;
    follower.signal(Signal::STOP)?;
    for file in files(&cluster, "") {
        fs::File::open(file)?.set_modified(SystemTime::now() - Duration::from_hours(2))?;
    }
    let (code, offsite) = copy("kept").await?;
    ensure!(code == Some(0) && offsite["overdue"] == true, "{offsite}");
    // The cluster is idle, so the folder is current without a new file.
    follower.signal(Signal::CONT)?;
    two_rounds(&cluster).await?;
    ensure!(copy("kept").await?.1["overdue"] == false);
    ensure!(copy(files(&cluster, "base-")[0].to_str().context("a path that is not text")?).await?.1["overdue"] == true);
    stop(follower).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_was_put_back_to_an_image_begins_a_new_backup_and_the_old_one_still_restores() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let follower = follow(&cluster, &[])?;
    sell(&cluster, "both", 5).await?;
    caught_up(&cluster).await?;
    let image = cluster.image(1).await?;
    sell(&cluster, "lost", 10).await?;
    caught_up(&cluster).await?;
    // Meanwhile the new history passes the index of the old one, so that only the digest tells them apart.
    follower.signal(Signal::STOP)?;
    cluster.kill_all().await?;
    fs::remove_dir_all(cluster.data(1))?;
    fs::rename(image, cluster.data(1))?;
    cluster.start_all().await?;
    sell(&cluster, "new", 60).await?;
    follower.signal(Signal::CONT)?;
    until_it_says(&cluster, "another history").await?;
    caught_up(&cluster).await?;
    until_overdue(&cluster, "backup-check", true).await?;
    stop(follower).await?;

    let old = fs::read_dir(folder(&cluster))?.flatten().find(|entry| entry.file_name().to_string_lossy().starts_with("history-until-"));
    let aside = cluster.dir().join("aside");
    fs::rename(old.context("no older history")?.path(), &aside)?;
    ensure!(restore(&mut cluster, "").await? == 65);
    fs::remove_dir_all(folder(&cluster))?;
    fs::rename(aside, folder(&cluster))?;
    ensure!(restore(&mut cluster, "").await? == 15);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_stops_before_a_mistake_says_what_comes_later_and_catches_up() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(1).set("access", "secret_file", "access.secret"))?;
    run(&cluster, "access init").await?;
    cluster.start_all().await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let follower = follow(&cluster, &[])?;
    caught_up(&cluster).await?;
    sell(&cluster, "before", 4).await?;
    run(&cluster, "access observe --json").await?.json()?;
    run(&cluster, "sku adjust tee --delta=-900 --reason slip --json").await?.json()?;
    let act = run(&cluster, "audit log --json").await?.json()?["acts"][0].take();
    sell(&cluster, "after", 7).await?;
    caught_up(&cluster).await?;
    stop(follower).await?;

    let (index, at) = (&act["index"], act["at"].as_str().context("no time")?);
    let until = run(&cluster, &format!("restore kept --check --until {at}")).await?;
    ensure!(until.stdout.contains(&format!("To leave it out, restore with --before {index}")), "{until:?}");
    for before in [index.to_string(), at.into()] {
        let said = run(&cluster, &format!("restore kept --check --before {before}")).await?;
        ensure!(
            said.stdout.contains("7 paid orders and 0 erasures") && said.stdout.contains("stops before: `sku adjust tee: -900"),
            "{said:?}"
        );
    }
    ensure!(restore(&mut cluster, &format!(" --before {index} --access observe")).await? == 4);
    let (tee, acts) = (run(&cluster, "sku show tee --json").await?.json()?, run(&cluster, "audit log --json").await?.json()?);
    ensure!(tee["stock"] == 1_000 && tee["state"] == "open" && acts["acts"][0]["who"] == "restore", "{tee} {acts}");
    ensure!(recorded_at(&cluster).await? == 0, "the old cluster's backup counts for the new one");
    run(&cluster, "catch-up run kept --apply --json").await?.json()?;
    let audit = run(&cluster, "sku audit tee --json").await?.json()?;
    ensure!(audit["stock"] == 1_000 && audit["confirmed"] == 11, "{audit}");
    cluster.end().await
}
