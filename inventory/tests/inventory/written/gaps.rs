//! Pins the bytes that clusters write once a gap in history is accepted, by comparing them with `fixtures/gaps.txt`.

use holdfast_inventory::*;

use super::values::encoded;
use super::{hex, lines, run};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/gaps.txt");

fn accept() -> Command<'static> {
    let gaps = [(0, 4), (7, 9)].map(|(from, through)| Gap { from: LogIndex(from), through: LogIndex(through) });
    Command::By { who: Who::anyone(), command: Box::new(OperatorCommand::AcceptGaps(gaps.into())) }
}

#[test]
fn the_command_and_its_part_of_a_snapshot_are_as_they_always_were() {
    let mut run = lines::run();
    run.command(Command::RaiseLevel { to: Level::L5_REPAIRS });
    run.command(accept());
    let part =
        run::parts("", &run.state).into_iter().filter(|(name, _)| name.ends_with("of kind 18")).map(|(_, bytes)| ("part".into(), bytes));
    let written = encoded("command", vec![("accept gaps", accept())]).into_iter().chain(part);
    assert_eq!(written.map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect::<Vec<_>>(), FIXTURE.lines().collect::<Vec<_>>());
    assert_eq!(through_bytes(&run.state).accepted_gaps(), run.state.accepted_gaps());
    assert_eq!(run.state.accepted_gaps().iter().count(), 2);
}

#[test]
fn below_its_level_no_gap_is_accepted() {
    let mut run = lines::run();
    assert_eq!(accept().level(), Level::L5_REPAIRS);
    run.command(accept());
    assert!(run.state.accepted_gaps().is_empty());
}
