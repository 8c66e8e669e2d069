//! The links of the leader half work, or nodes are short of processor time: the sound nodes sell on, and `status` says what is wrong.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::chaos::crowd::Crowd;
use holdfast_tests::chaos::faults::{five, starved};
use holdfast_tests::chaos::links::Links;
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::command_line::{self, against, ask};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::process::{self, Signal};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, program, wait};
use holdfast_workload::half_broken::{self, Handicap};
use holdfast_workload::shop;

/// Heartbeats still arrive, but their responses come after the leader's lease.
const JUST_TOO_SLOW: Handicap = Handicap::Slow(Duration::from_millis(255));

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_loses_large_packets_is_replaced() -> Result<()> {
    endure(&[Handicap::LosesLarge], [Handicap::Thin(125_000)]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_peer_port_is_closed_is_replaced() -> Result<()> {
    endure(&[Handicap::PortClosed], [Handicap::CannotDial, Handicap::Deaf, Handicap::Mute, Handicap::Thin(8_000)]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_links_are_slow_is_replaced() -> Result<()> {
    endure(&[JUST_TOO_SLOW], (1..=20).map(|step| Handicap::Slow(Duration::from_millis(50 * step)))).await
}

/// With the first handicap the leader commits nothing. With the second it commits, but two voters cannot send it their orders.
#[tokio::test(flavor = "multi_thread")]
async fn of_five_voters_the_three_sound_ones_sell_while_one_is_down() -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(5))?;
    let links = Links::between(&cluster).await?;
    cluster.start_all().await?;
    let crowd = Crowd::new(cluster.nodes(), None, 1);
    crowd.stock(&shop::wares(&crowd.scale)).await?;
    let deeper = [Handicap::CannotDial, Handicap::Deaf, Handicap::Mute, JUST_TOO_SLOW, Handicap::Thin(8_000)];
    let deeper = deeper.into_iter().filter(|_| std::env::var_os("HOLDFAST_DEEPER").is_some());
    for handicap in [Handicap::LosesLarge, Handicap::PortClosed].into_iter().chain(deeper).collect::<Vec<_>>() {
        println!("{:?}", five::two_faults(&mut cluster, &links, &crowd, handicap).await?);
        cluster.start_all().await?;
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn starved_followers_ask_for_votes_soon_after_their_leader_has_died() -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    println!("{:?}", starved::kill_leader(&mut cluster).await?);
    cluster.start_all().await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_a_tenth_of_its_processor_time_is_an_alarm() -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    let (leader, follower) = (cluster.leader().await?, cluster.follower().await?);
    let (process, asked) = (cluster.process_id(leader).context("no leader")?, cluster.node(follower));
    let starving = async {
        loop {
            for (signal, ms) in [(Signal::STOP, 90), (Signal::CONT, 10)] {
                process::send(signal, process)?;
                tokio::time::sleep(Duration::from_millis(ms)).await;
            }
        }
    };
    let status = async || command_line::run(against(program!(), &[asked], &["status", "--check"])).await.ok();
    let is_alarm = |line: &str| line.contains(&format!("node {leader}")) && line.contains("short of processor time");
    let alarmed = wait::until("the alarm", READY_WITHIN, async || status().await.filter(|said| said.stdout.lines().any(is_alarm)));
    let alarmed = tokio::select! { failed = starving => failed, alarmed = alarmed => alarmed };
    cluster.resume(leader)?;
    alarmed?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_passes_over_a_voter_with_a_slow_disk() -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    let _links = Links::between(&cluster).await?;
    let sync_ms = cluster.dir().join("sync-ms");
    std::fs::write(&sync_ms, "0")?;
    cluster.spawn_as(2, &Start { under: vec!["env".into(), format!("SLOW_SYNC_FILE={}", sync_ms.display())], ..Start::default() })?;
    cluster.start_all().await?;
    let transfer = async |to: &[&str]| ask(&cluster, 1, &[&["leader", "transfer", "--json"], to].concat()).await;
    transfer(&["1"]).await?.json()?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;

    std::fs::write(&sync_ms, "400")?;
    Sale::begin(vec![cluster.api(1)], SalePlan::new("tee", 40).at_once(1)).finish().await?;
    let is_slow = async || {
        let health = http::call(cluster.admin(1), &Call::get("/v1/cluster/health")).await.ok()?.json().ok()?;
        health["members"][1]["facts"]["sync_us"].as_u64().filter(|micros| *micros >= 400_000)
    };
    wait::until("the slow syncs", READY_WITHIN, is_slow).await?;

    let named = transfer(&["2"]).await?;
    ensure!(named.code == Some(1) && named.stderr.contains("slow disk"), "{named:?}");
    ensure!(transfer(&[]).await?.json()?["leader"] == 3);

    // The two drained voters must not pass the lead back and forth.
    for drained in ["1", "3"] {
        ask(&cluster, 1, &["member", "drain", drained, "--json"]).await?.json()?;
    }
    let term = async || http::call(cluster.admin(1), &Call::get("/v1/cluster")).await?.expect(200)?["term"].as_u64().context("no term");
    let before = term().await?;
    tokio::time::sleep(Duration::from_secs(2)).await;
    ensure!(term().await? == before, "a drained leader has handed over");
    cluster.end().await
}

/// Gives the leader one handicap after the other; the `deeper` ones only with `HOLDFAST_DEEPER`.
async fn endure(handicaps: &[Handicap], deeper: impl IntoIterator<Item = Handicap>) -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    let links = Links::between(&cluster).await?;
    cluster.start_all().await?;
    let crowd = Crowd::new(cluster.nodes(), None, 1);
    crowd.stock(&shop::wares(&crowd.scale)).await?;
    let deeper = deeper.into_iter().filter(|_| std::env::var_os("HOLDFAST_DEEPER").is_some());
    for handicap in handicaps.iter().copied().chain(deeper).collect::<Vec<_>>() {
        let broken = cluster.leader().await?;
        let sound: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != broken).collect();
        links.handicap(broken, handicap);
        println!("{}", half_broken::demand(&crowd, handicap, broken, &sound).await?);
        if handicaps.contains(&handicap) {
            operator_sees_it(&cluster, handicap, broken, &sound).await?;
        }
        links.heal();
        let has_no_alarm = async || ask(&cluster, broken, &["status", "--check"]).await.ok().filter(|said| said.code == Some(0));
        wait::until("the end of all alarms", READY_WITHIN, has_no_alarm).await?;
    }
    cluster.end().await
}

/// The operator's list of addresses begins with the broken node.
async fn operator_sees_it(cluster: &Cluster, handicap: Handicap, broken: u64, sound: &[u64]) -> Result<()> {
    let nodes: Vec<_> = [broken].iter().chain(sound).map(|id| cluster.node(*id)).collect();
    let status = command_line::run(against(program!(), &nodes, &["status", "--check"])).await?;
    ensure!(status.code == Some(1) && status.stdout.lines().any(|line| handicap.is_named(broken, line)), "{status:?}");
    ensure!(!status.stdout.contains("knows no leader"), "two nodes have one: {status:?}");
    let transfer = ask(cluster, sound[0], &["leader", "transfer", &broken.to_string()]).await?;
    ensure!(transfer.code == Some(1) && transfer.stderr.contains("cannot lead now"), "{transfer:?}");
    Ok(())
}
