//! Tests the pages of places and their index of names.

use std::iter::repeat;

use super::*;

#[test]
fn discarded_places_are_freed_in_steps() {
    let mut places = Places::new(Secret([1; 16]));
    let claim = Claim { quantity: 1, confirm: false, status: PlaceStatus::Waiting, is_barred_winner: false, picks: Picks::NONE };
    (0..=FREED_PLACES).for_each(|buyer| places.push(&buyer.to_string(), claim));
    let rest = places.free_some().unwrap();
    assert_eq!(rest.pages().len(), 1);
    assert!(rest.free_some().is_none());
}

#[test]
fn pages_of_long_names_read_back() {
    let claim = Claim { quantity: 1, confirm: false, status: PlaceStatus::Waiting, is_barred_winner: false, picks: Picks::NONE };
    // Long names make a page's 16-bit offsets wrap around. Names of 128 bytes are the edge case: they fill exactly 65,536 bytes.
    for length in [MAX_BUYER_BYTES, 200, 128] {
        let (mut places, mut read) = (Places::new(Secret([1; 16])), Places::new(Secret([1; 16])));
        let name = |buyer: u32| format!("{buyer:x>length$}");
        (0..900).for_each(|buyer| places.push(&name(buyer), claim));
        let pages: Vec<Page> = places.pages().iter().map(|page| Page { beyond: 0, ..Page::clone(page) }).collect();
        assert!(!read.push_page(&pages[0], repeat(Picks::NONE), Level::L5_REPAIRS));
        assert!(pages.iter().all(|page| read.push_page(page, repeat(Picks::NONE), Level::L6_SAFEGUARDS)));
        assert!((0..900).all(|buyer| read.get(Ticket(buyer)) == Some((&*name(buyer), claim)) && read.find(&name(buyer)).is_some()));
        assert_eq!((read.sum(), read.pages()), (places.sum(), places.pages()));
    }
}

#[test]
fn each_buyer_finds_the_latest_ticket_also_among_equal_tags() {
    const BUYERS: u32 = 200_000;
    let mut places = Places::new(Secret([1; 16]));
    let claim = Claim { quantity: 16, confirm: true, status: PlaceStatus::Waiting, is_barred_winner: false, picks: Picks::NONE };
    (0..BUYERS).chain(0..1_000).for_each(|buyer| places.push(&buyer.to_string(), claim));
    let tags: BTreeSet<u32> = (0..BUYERS).map(|buyer| places.tag(&buyer.to_string())).collect();
    assert!(tags.len() < BUYERS as usize, "no two names share a tag");
    for buyer in 0..BUYERS {
        let (name, latest) = (buyer.to_string(), Ticket(if buyer < 1_000 { BUYERS + buyer } else { buyer }));
        assert_eq!((places.find(&name), places.get(latest)), (Some(latest), Some((&*name, claim))));
    }
    assert_eq!(places.find("nobody"), None);
}
