//! The short comparison: whether orders have collapsed beside the bare handler.

use anyhow::{Context, Result};
use holdfast_harness::ports;
use holdfast_harness::process::Process;
use holdfast_harness::turn::Turn;
use tempfile::TempDir;
use tokio::process::Command;

use super::cell::{Load, System};
use super::extra::{Extra, Pairs};
use super::holdfast::Holdfast;
use super::limits::{FLOOR_ROUNDS, FLOOR_SECONDS};
use super::row::Target;
use super::run::Compare;
use super::subject::{Subject, listens};
use crate::start::Verdict;

/// What is left of the last published ratio when it has collapsed.
const COLLAPSED: f64 = 0.5;

/// Orders on the leader ÷ the bare handler, at each number of connections that has a published ratio.
pub async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let dir = TempDir::with_prefix("holdfast-bare-")?;
    let address = ports::free(1)?[0];
    let mut command = Command::new(&asked.program);
    command.args(["bare", &address.to_string()]);
    let bare = Process::start(command, &dir.path().join("bare.log"))?;
    listens("the bare handler", address).await?;
    let holdfast = Holdfast::start(turn, &asked.holdfast).await?;
    let sides = [holdfast.subject(System::Leader)?, Subject { targets: vec![address], watched: vec![("server".to_owned(), bare.id())] }];
    let mut rows = Vec::new();
    for (connections, published) in published(include_str!("../../published.toml"))? {
        let side = async |side: usize| sides[side].measure(Load::Orders(connections), FLOOR_SECONDS).await;
        rows.push(row(connections, published, Pairs::measure(FLOOR_ROUNDS, side).await?.ratios()));
    }
    holdfast.moved().await?.inspect(|moved| eprintln!("  {moved}"));
    bare.kill().await?;
    holdfast.end().await.map(|()| rows)
}

fn row(connections: u32, published: f64, ratios: Vec<f64>) -> Extra {
    let name = format!("orders ÷ bare, leader, {connections} connections, published {published}");
    Extra::new(name, ratios, Some(Target::AtLeast(COLLAPSED * published))).or(Verdict::Violated)
}

fn published(text: &str) -> Result<Vec<(u32, f64)>> {
    let file: toml::Table = text.parse()?;
    let ratios = file.get("leader_over_bare").and_then(toml::Value::as_table).context("no published ratios")?;
    ratios.iter().map(|(connections, ratio)| Ok((connections.parse()?, ratio.as_float().context("a ratio is no number")?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn under_half_of_what_was_published_is_a_collapse() {
        let ratios = published(include_str!("../../published.toml")).unwrap();
        assert_eq!(ratios.iter().map(|(connections, _)| *connections).collect::<Vec<_>>(), [100, 1024]);
        assert!(published("[leader_over_bare]\nmany = 0.4").is_err());
        let verdicts = [0.2, 0.19, f64::NAN].map(|ratio| row(100, 0.4, vec![ratio; FLOOR_ROUNDS as usize]).verdict());
        assert_eq!(verdicts, [Verdict::Held, Verdict::Violated, Verdict::Violated]);
    }
}
