//! Pins the bytes of the lines of phases, by comparing them with `fixtures/phases.txt`.

use holdfast_inventory::*;

use super::{hex, run};
use crate::changes::adding;
use crate::phases::{FANS, joining, only, operate, placed, setting, tour, until};

#[test]
fn they_are_written_as_they_always_were() {
    let (mut venue, [shoe, small, large]) = tour(1, Some(5));
    let list = Some(ListTerms { opens_at: Some(Stamp(9_500)), offer_ttl: Some(Millis(7_000)) });
    let public = setting(LineOrder::Arrival, MoreTerms { joins_at: Some(Stamp(500)), ranking: vec![large, small], waiting_list: list });
    let changes = [public.clone(), PhaseChange::Draw("7".into()), PhaseChange::End, PhaseChange::Notice(Some("soon".into()))];
    let commands = changes.map(|change| LineCommand::Phase { sku: shoe, presale: FANS.map(Box::from), change });
    let refusals =
        [SaleRefusal::UnknownPresale, SaleRefusal::PresaleHasLine, SaleRefusal::NotUnder { sku: shoe }, SaleRefusal::TooManyLines];
    venue.change(shoe, only(&[large])).unwrap();
    let draw = setting(LineOrder::Draw { at: Stamp(2_000), beacon: None }, MoreTerms::default());
    let lines = [(FANS, draw), (None, public)].map(|(presale, change)| operate(&mut venue, shoe, presale, change).unwrap());
    let joins = lines.map(|line| adding(joining(&venue, line, "ann", 1, &[shoe]), OrderOption::Stay));
    let mut all =
        vec![("commands and options".to_owned(), codec::encode(&(commands, refusals, only(&[large]), PlaceChange::Finish, &joins)))];
    for join in joins.into_iter().chain([joining(&venue, lines[1], "bob", 2, &[small])]) {
        placed(&mut venue, join).unwrap();
    }
    until(&mut venue, 2_000);
    all.push(("events of a draw".into(), codec::encode(&venue.events)));
    until(&mut venue, 9_500);
    all.push(("digest".into(), venue.state().digest().to_be_bytes().to_vec()));
    all.extend(run::parts("", venue.state()));
    let written: Vec<String> = all.into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(include_str!("../../fixtures/phases.txt").lines()), "written is:\n{}", written.join("\n"));
}
