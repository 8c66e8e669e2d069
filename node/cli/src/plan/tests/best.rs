//! Tests which seats count as best by default, and that different spellings of a name do not separate adjacent seats.

use serde_json::{Value, json};

use super::{parse, pretix, read, refused, row, runs};
use crate::plan::file::PlanFile;
use crate::plan::venue::Venue;

const HALL: &str = include_str!("../../../../../examples/plans/hall.json");

fn ranked(file: &str) -> Venue {
    PlanFile::default().parse(file.as_bytes()).unwrap()
}

#[test]
fn each_row_of_a_sheet_begins_in_its_middle() {
    let listed = (1..=9).filter(|seat| seat % 4 != 2).fold("row,seat".to_owned(), |file, seat| format!("{file}\nA,{seat}"));
    for (file, expected) in [
        ("row,seats\nA..B,1 2 | 3..5 | 6 7", "A:3 4 5,A:1 2,A:6 7,B:3 4 5,B:1 2,B:6 7"),
        ("row,seats\nA,5-3 odd | 1 2 | 4-6 even", "A:1 2,A:5 3,A:4 6"),
        ("row,from,to\nA,1,2\nA,3,4\nA,5,6", "A:3 4,A:1 2,A:5 6"),
        ("row,seats\nB,3 4\nA,3 4\nB,1 2 | 5 6", "B:3 4,A:3 4,B:1 2,B:5 6"),
        (&listed, "A:3 4 5,A:7 8 9,A:1"),
        ("coach,row,seats\n1,1,A | C D | F", "1-1:A,1-1:C D,1-1:F"),
        (r#"{"rows":[{"name":"A","seats":[1]},{"name":"A","seats":[2]},{"name":"A","seats":[3]}]}"#, "A:1,A:2,A:3"),
    ] {
        assert_eq!(runs(&ranked(file)).join(",").replace("seats/", ""), expected, "{file}");
    }
    let long = &ranked("row,seats\nA,1..99").categories[0].plan.rows[0];
    assert_eq!((long.seats[0].as_str(), long.seats.len()), ("34", 33));
}

#[test]
fn a_ranked_sheet_is_drawn_as_its_picture_and_any_other_keeps_its_id() {
    let venue = ranked("row,seats\nA,1 2 | 3..5 | 6 7");
    let (plan, picture) = (&venue.categories[0].plan.rows, &venue.picture.as_ref().unwrap().plan.rows);
    assert_eq!([&plan[1], &plan[0], &plan[2]], [&picture[0], &picture[1], &picture[2]]);
    let ids = ["", "\nB,1..30,b"].map(|more| ranked(&format!("row,seats,class\nA,1 | 2 3 | 4,a{more}")).categories[0].id.clone());
    assert_eq!(ids[0], ids[1], "a further category changes no plan");
    for file in ["row,seats\nA..C,1..8", "row,seats\nA,1..4 | 5..8"] {
        assert_eq!(ranked(file).categories[0].id, parse(file, None).unwrap().categories[0].id, "{file}");
    }
}

#[test]
fn a_hall_of_pretix_begins_in_the_middle_however_it_is_turned() {
    fn turn(value: &mut Value, by: fn([f64; 2]) -> [f64; 2]) {
        match value {
            Value::Object(fields) if fields.contains_key("x") => {
                let [x, y] = by(["x", "y"].map(|axis| fields[axis].as_f64().unwrap()));
                *value = json!({ "x": x, "y": y });
            }
            Value::Object(fields) => fields.values_mut().for_each(|value| turn(value, by)),
            Value::Array(list) => list.iter_mut().for_each(|value| turn(value, by)),
            _ => {}
        }
    }
    let turns: [fn([f64; 2]) -> [f64; 2]; 4] = [|at| at, |[x, y]| [x, -y], |[x, y]| [y, x], |[x, y]| [x - 0.9 * y, y + 0.9 * x]];
    for by in turns {
        let mut hall: Value = serde_json::from_str(HALL).unwrap();
        turn(&mut hall, by);
        assert_eq!(runs(&ranked(&hall.to_string()))[..2], ["front/Stalls-A:3 4 5 6 7 8", "front/Stalls-B:3 4 5 6 7 8"]);
    }
}

#[test]
fn a_stage_in_the_file_counts_and_zones_side_by_side_begin_with_the_middle_one() {
    let zone = |name: &str, x: i32| {
        let rows = [("A", 0), ("B", 40)].map(|(number, y)| row(number, y, &[("1", 0.0, "a"), ("2", 30.0, "a")]));
        json!({ "name": name, "position": { "x": x, "y": 0 }, "rows": rows })
    };
    let mut hall = json!({ "categories": [{ "name": "a" }], "zones": [zone("Left", 0), zone("Centre", 100), zone("Right", 200)] });
    let guessed = ranked(&hall.to_string());
    assert_eq!((runs(&guessed)[0].as_str(), guessed.guesses_stage), ("a/Centre-A:1 2", true));
    hall["zones"][0]["areas"] = json!([{ "position": { "x": 125, "y": 150 }, "text": { "text": "Stage" } }]);
    let shown = ranked(&hall.to_string());
    assert_eq!((runs(&shown)[0].as_str(), shown.guesses_stage), ("a/Centre-B:1 2", false));
}

#[test]
fn an_import_of_an_earlier_release_is_recognized() {
    for (file, id) in [
        (HALL, "658ed1102fa414efb3b4b191061a2093"),
        (
            "zone,row,seats\nStalls,A,1..2\nSTALLS,B,1..2",
            &*parse(r#"{"rows":[{"name":"Stalls-A","seats":[1,2]},{"name":"STALLS-B","seats":[1,2]}]}"#, None).unwrap().categories[0].id,
        ),
    ] {
        let earlier = PlanFile::default().as_imported(file.as_bytes(), &ranked(file), &[id]).unwrap();
        assert_eq!(earlier.categories[0].id, id);
    }
}

#[test]
fn another_case_or_width_is_the_same_name() {
    assert_eq!(read("zone,row,seats,class\nStalls,A,1..2,Box\nSTALLS,B,１．．２,BOX"), ["Box/Stalls-A:1 2", "Box/Stalls-B:1 2"]);
    assert_eq!(read("row,seat\nＡ,１\nA,2\nA,３"), ["seats/A:1 2 3"]);
    assert!(refused("zone,row,seats\nStalls,A,1..2\nSTALLS,A,2..3").contains("there twice"));
    let zone = |name: &str, number| json!({ "name": name, "rows": [row(number, 0, &[("1", 0.0, "a")])] });
    let hall = json!({ "categories": [{ "name": "a" }], "zones": [zone("Stalls", "A"), zone("STALLS", "B")] });
    assert_eq!(read(hall.to_string()), ["a/Stalls-A:1", "a/Stalls-B:1"]);
}

#[test]
fn seats_that_all_stand_far_apart_are_no_neighbours() {
    let seats = |gap: f64| [("1", 0.0, "a"), ("2", gap, "a"), ("3", 2.0 * gap, "a")];
    let venue = parse(
        pretix(&[row("A", 0, &seats(30.0)), row("B", 40, &seats(40.0)), row("C", 80, &seats(30.0)), row("W", 120, &seats(90.0))]),
        None,
    )
    .unwrap();
    assert_eq!(runs(&venue)[1..], ["a/Z-B:1 2 3", "a/Z-C:1 2 3", "a/Z-W:1", "a/Z-W:2", "a/Z-W:3"]);
    assert!(venue.notes.iter().any(|note| note.contains("\"Z-W\" stand far apart")), "{:?}", venue.notes);
}
