//! Tests the picture of the venue that is generated from a file: seat positions and labels.

use holdfast_api::NewPlan;
use serde_json::{Value, json};

use super::super::file::PlanFile;
use super::{parse, pretix, row};

fn picture(file: &str) -> NewPlan {
    parse(file, None).unwrap().picture.unwrap().plan
}

/// Draws the venue's picture as text, with one line per y coordinate. A seat is two columns wide, and shows the last character of its name.
fn drawn(file: &str) -> Vec<String> {
    let plan = picture(file);
    let mut seats: Vec<_> = plan.rows.iter().flat_map(|row| row.at.iter().zip(&row.seats)).map(|([x, y], name)| (*y, *x, name)).collect();
    seats.sort_unstable();
    let left = seats.iter().map(|seat| seat.1).min().unwrap();
    let draw = |line: String, (_, x, name): &(i32, i32, &String)| {
        format!("{line:width$}{}", name.chars().last().unwrap(), width = usize::try_from((x - left) / 5).unwrap())
    };
    seats.chunk_by(|one, next| one.0 == next.0).map(|line| line.iter().fold(String::new(), draw)).collect()
}

fn labels(plan: &NewPlan) -> Value {
    json!(plan.labels)
}

#[test]
fn the_rows_of_a_sheet_are_centred_and_have_their_aisles() {
    assert_eq!(drawn("row,seats\nA,1..3\nB,1-2 | 3-5"), ["   1 2 3", "1 2   3 4 5"]);
    assert_eq!(drawn("row,seats\nA,5-1 odd 2-6 even"), ["5 3 1 2 4 6"]);
    assert_eq!(drawn("row,seats\nA,1..70")[0].len(), 139, "a row of two parts has no gap");
    assert_eq!(drawn("Row,Seat,Status\nA,1,open\nA,2,killed\nA,3,open"), ["1   3"]);
}

#[test]
fn seats_that_are_listed_by_category_stand_where_their_names_say() {
    assert_eq!(drawn("row,seats,category\nB,3..4,P1\nA,7..8,P2\nB,1-2 | 5-6,P2\nC,1..2,P2"), ["    7 8", "1 2 3 4 5 6", "    1 2"]);
    assert_eq!(drawn("row,seats\nC,3..3\nB,2..2\nA,1..1"), ["3", "2", "1"], "the last row may be the front");
}

#[test]
fn sections_follow_the_stage_and_many_stand_side_by_side() {
    let hall = picture("zone,row,seats\nStalls,A..D,1..20\nCircle,A..B,1..20");
    let section = |text, y| json!({ "kind": "section", "text": text, "at": [-5, y] });
    assert_eq!(labels(&hall), json!([{ "kind": "stage", "at": [-5, -40] }, section("Stalls", -15), section("Circle", 61)]));
    let stadium = picture(&(1..=100).fold("zone,row,seats".to_owned(), |file, zone| format!("{file}\n{zone},1..24,1..25")));
    let mut seats: Vec<[i32; 2]> = stadium.rows.iter().flat_map(|row| row.at.clone()).collect();
    let [width, height] =
        [0, 1].map(|axis| seats.iter().map(|at| at[axis]).max().unwrap() - seats.iter().map(|at| at[axis]).min().unwrap());
    assert!(height < width && width < 2 * height, "{width} by {height}");
    seats.sort_unstable();
    seats.dedup();
    assert_eq!((seats.len(), stadium.labels.len()), (60_000, 101));
    assert!(parse("row,seats,category\n1..700,1..50,a\n701..1400,1..50,b", None).unwrap().picture.is_none());
}

#[test]
fn a_train_has_no_stage_and_an_option_names_or_removes_one() {
    assert_eq!(labels(&picture("coach,row,seats\n1,1,A-C"))[0]["kind"], "section");
    assert_eq!(drawn("coach,row,seats\n1,1,A-B\n2,1,A-B\n3,1,A-B"), ["A B         A B         A B"]);
    for (stage, shown) in [("Pitch", json!([{ "kind": "stage", "text": "Pitch", "at": [-5, -40] }])), ("none", json!([]))] {
        let mut file = PlanFile::default();
        file.stage = Some(stage.into());
        assert_eq!(labels(&file.parse(b"row,seats\nA,1..2").unwrap().picture.unwrap().plan), shown);
    }
}

#[test]
fn the_texts_of_pretix_go_into_the_picture_and_change_no_category() {
    let plain = pretix(&[row("2", 0, &[("1", 0.0, "a"), ("2", 30.0, "b")])]);
    let mut file: Value = serde_json::from_str(&plain).unwrap();
    let area = |text, rotation| json!({ "position": { "x": 0, "y": 500 }, "rotation": rotation, "text": { "text": text, "position": { "x": 40, "y": 0 } } });
    file["zones"][0]["areas"] = json!([area("BÜHNE", 0), area("Bar", 90), area("", 0), 7]);
    (file["zones"][0]["rows"][0]["row_label"], file["zones"][0]["rows"][0]["seat_label"]) = (json!("Box %s left"), json!("Chair %s"));
    let ids = |file: &str| parse(file, None).unwrap().categories.into_iter().map(|category| category.id).collect::<Vec<_>>();
    assert_eq!(ids(&file.to_string()), ids(&plain));
    let wanted = json!([
        { "kind": "stage", "text": "BÜHNE", "at": [140, 700] },
        { "kind": "section", "text": "Bar", "at": [100, 740] },
        { "kind": "section", "text": "Z", "at": [125, 155] },
        { "kind": "row", "text": "Box 2 left", "row": "Z-2" },
        { "kind": "seats", "text": "Chair %s", "row": "Z-2" },
    ]);
    assert_eq!(labels(&picture(&file.to_string())), wanted);
    let stage = |focus| parse(&plain, Some(focus)).unwrap().picture.unwrap().plan.labels[0].at.unwrap();
    assert_eq!([stage([125.0, 400.0]), stage([125.0, 210.0])], [[125, 400], [125, 80]], "no stage stands among the seats");
}
