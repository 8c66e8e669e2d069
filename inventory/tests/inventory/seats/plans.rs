//! Plans, and the names of seats and stops.

use holdfast_inventory::*;

use super::{Venue, rows, stops};

#[test]
fn every_seat_is_found_by_its_name() {
    let plan = Plan::new(rows(&[64, 1, 33, 33, 31])).unwrap();
    assert_eq!((plan.seat_count(), plan.word_count()), (162, 3));
    for seat in (0..162).map(Seat) {
        assert_eq!(plan.find(&plan.name(seat).unwrap()), Some(seat));
    }
    assert_eq!((plan.name(Seat(65)).as_deref(), plan.row_of(Seat(66))), (Some("r2-1"), Some((2, 1))));
    assert_eq!((plan.name(Seat(162)), plan.name(Seat(u32::MAX)), plan.find("r1-2"), plan.find("")), (None, None, None, None));
}

#[test]
fn the_id_follows_from_the_rows_and_reads_back() {
    let id = |rows: Vec<Row>| Plan::new(rows).unwrap().id();
    let mut placed = rows(&[1]);
    placed[0].at = vec![[0, 0]];
    assert_eq!(id(rows(&[1])), id(rows(&[1])));
    assert_ne!(id(rows(&[1])), id(placed));
    assert_eq!(id(rows(&[1])).to_string().parse(), Ok(id(rows(&[1]))));
    for wrong in ["", "1", &"g".repeat(32), &format!("+{}", "1".repeat(31)), &"0".repeat(33)] {
        assert_eq!(wrong.parse::<PlanId>(), Err(NotAPlanId));
    }
}

#[test]
fn a_wrong_plan_is_refused_with_its_place() {
    let spoilt = |spoil: fn(&mut Vec<Row>)| {
        let mut rows = rows(&[2, 3]);
        spoil(&mut rows);
        Plan::new(rows).unwrap_err().to_string()
    };
    assert_eq!(spoilt(Vec::clear), "a plan needs at least one row");
    assert_eq!(spoilt(|rows| rows[1].seats.clear()), "rows[1]: a row has 1 to 64 seats");
    assert_eq!(spoilt(|all| *all = rows(&[65])), "rows[0]: a row has 1 to 64 seats");
    assert_eq!(spoilt(|rows| rows[0].name = "".into()), "rows[0]: the name must not be empty");
    assert_eq!(spoilt(|rows| rows[1].seats[2] = "x".repeat(65).into()), "rows[1].seats[2]: the name must be at most 64 bytes");
    assert_eq!(spoilt(|rows| rows[1].at = vec![[0, 0]]), "rows[1]: a row has one position for each seat, or none");
    assert_eq!(spoilt(|rows| rows[1].name = "r0".into()), "rows[1].seats[0]: an earlier seat has the same full name");
    let across_the_dash = |rows: &mut Vec<Row>| (rows[0].seats[0], rows[1].name) = ("a-2".into(), "r0-a".into());
    assert_eq!(spoilt(across_the_dash), "rows[1].seats[1]: an earlier seat has the same full name");
}

#[test]
fn a_plan_has_at_most_its_seats_and_its_bytes() {
    assert_eq!(Plan::new(rows(&[64; 1_024])).unwrap().seat_count(), 65_536);
    assert_eq!(Plan::new(rows(&[64; 1_025])).unwrap_err().fault, PlanFault::TooLarge);
    let mut wordy = rows(&[64; 260]);
    for seat in wordy.iter_mut().flat_map(|row| &mut row.seats) {
        *seat = format!("{seat:0>64}").into();
    }
    assert_eq!(Plan::new(wordy).unwrap_err().fault, PlanFault::TooLarge);
}

#[test]
fn plans_count_as_the_memory_that_they_take() {
    let (mut venue, mut rows) = (Venue::new(), rows(&[64; 1_024]));
    let mut add = |name: usize| {
        rows[0].name = name.to_string().into();
        let command = Command::Operate(Box::new(OperatorCommand::AddPlan(rows.clone().into())));
        let CommandOutcome::Upkeep(result) = venue.apply(command) else { panic!("no upkeep") };
        result
    };
    let (added, refusal) = (0..100).find_map(|name| Some((name, add(name).err()?))).unwrap();
    assert_eq!((added, refusal), (80, UpkeepRefusal::PlansFull));
    assert!(!add(0).unwrap().changed, "a known plan needs no room");
}

#[test]
fn requests_that_mean_the_same_have_the_same_wish() {
    let (venue, sku) = Venue::with(&[4], &[stops(3)]);
    let seating = venue.state().seating(sku).unwrap();
    let preference = |from, to, names: &[&str], apart| seating.preference(sku, from, to, names, apart);
    assert_eq!(preference(Some("s0"), Some("s3"), &[], false), Ok(None));
    assert_eq!(preference(Some("s1"), None, &["r0-4", "r0-1"], false), preference(Some("s1"), Some("s3"), &["r0-1", "r0-4"], false));
    let SeatPreference { journey, seats, .. } = preference(None, Some("s2"), &["r0-4", "r0-1"], false).unwrap().unwrap();
    assert_eq!((seating.ends(journey.unwrap()), seating.names(&seats).join(" ")), (Some(("s0", "s2")), "r0-1 r0-4".into()));
    assert_eq!(preference(Some("s2"), Some("s2"), &[], false), Err(SeatPreferenceError::Backwards));
    assert_eq!(preference(Some("s4"), None, &[], false), Err(SeatPreferenceError::UnknownStop("s4".into())));
    assert_eq!(preference(None, None, &["r0-5"], false), Err(SeatPreferenceError::UnknownSeat("r0-5".into())));
    assert_eq!(preference(None, None, &["r0-1", "r0-2", "r0-1"], false), Err(SeatPreferenceError::SameSeat("r0-1".into())));
    assert_eq!(preference(None, None, &["r0-1"], true), Err(SeatPreferenceError::ApartWithSeats));
}
