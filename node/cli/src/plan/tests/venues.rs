//! Tests the kinds of seating files that venues typically have, and the options that control how they are parsed.

use clap::{Args as _, FromArgMatches as _};

use super::{pretix, read, refused, row, runs};
use crate::plan::file::PlanFile;
use crate::plan::venue::Venue;

fn with(options: &str, file: &str) -> Result<Venue, crate::plan::file::FileError> {
    let words = ["plan", "-", "--file-order"].into_iter().chain(options.split_whitespace());
    let matches = PlanFile::augment_args(clap::Command::new("plan")).try_get_matches_from(words).unwrap();
    PlanFile::from_arg_matches(&matches).unwrap().parse(file.as_bytes())
}

fn has_note(venue: &Venue, text: &str) -> bool {
    venue.notes.iter().any(|note| note.contains(text))
}

#[test]
fn seats_on_lines_of_their_own_are_side_by_side_where_their_numbers_follow_each_other() {
    for (listed, expected) in [
        ("1 2 3 5 6", "1 2 3|5 6"),
        ("5 3 1 2 4 6", "5 3 1 2 4 6"),
        ("1 3 5 2 4 6", "1 3 5|2 4 6"),
        ("1 3 5 6 4 2", "1 3 5 6 4 2"),
        ("1 3 5 7 2 4 6 8 9 11 13 10 12 14", "1 3 5 7|2 4 6 8|9 11 13|10 12 14"),
        ("7 5 3 1 2 4 6 8 9 10", "7 5 3 1 2 4 6 8|9|10"),
        ("13 11 9 10 12 14", "13 11 9|10 12 14"),
        ("1 3 2 4 5 7 6 8", "1 3|2 4|5 7|6 8"),
        ("1 2 3 4 5 6 7 9 8 10", "1 2 3 4 5 6|7|9|8|10"),
        ("9 7 5 3 1 104 105 106 2 4 6 8", "9 7 5 3 1|104 105 106|2 4 6 8"),
        ("10 11 7 8 9", "7 8 9 10 11"),
        ("4 1 5 2 6 3", "1 2 3 4 5 6"),
        ("A C D F", "A|C D|F"),
        ("1 2 W1 W2 3a", "1 2|W1 W2|3a"),
    ] {
        let file = format!("Row,Seat\nK,{}", listed.replace(' ', "\nK,"));
        assert_eq!(read(file).join("|").replace("seats/K:", ""), expected, "{listed}");
    }
    let mixed = "Block;Reihe;Platz;Preisgruppe;Status\nN;1;1;I;frei\nN;2;1;II;\nN;1;2;I;\nN;1;3;;gesperrt\nN;1;4;I;\nN;1;5;II;";
    assert_eq!(read(mixed), ["I/N-1:1 2", "I/N-1:4", "II/N-1:5", "II/N-2:1"]);
}

#[test]
fn a_list_of_seats_that_may_mean_something_else_is_refused() {
    for (file, reason) in [
        ("row,seat\nA,12\nB,14", "line 2: \"12\" may be a seat, a number of seats"),
        ("row,seats\nA,4\nA,6", "a number of seats"),
        ("row,seat\nA,2\nA,3..5", "line 3: \"3..5\" is not one seat"),
        ("row,seat\nA,1..2\nB,46034", "line 3: \"46034\" may be a seat"),
        ("row,seat,status\nA,2,open\nA,2,killed", "there twice, first in line 2"),
        ("row,seat,class\nA,2,x\nA,3,x\nA,4,", "line 4: the category is missing"),
        ("row,seat,class\nA,2,x\nA,3,\nA,4,y\nA,5,y", "line 5: this line repeats its category, so the empty one in line 3"),
    ] {
        assert!(refused(file).contains(reason), "{file}: {}", refused(file));
    }
    assert_eq!(runs(&with("--seat-column seats", "row,seats\nA,4\nA,5").unwrap()), ["seats/A:4 5"]);
}

#[test]
fn steps_decimals_merged_cells_and_usual_headings_are_read() {
    for headings in ["Area,Row,Start Seat,End Seat,Step", "Bereich,Reihe,von,bis,Schrittweite", "区域,排,起始座号,结束座号,步长"]
    {
        assert_eq!(read(format!("{headings}\nL,3.0,7.0,3.0,2.0\n,4,2,4,")), ["seats/L-3:7 5 3", "seats/L-4:2 3 4"], "{headings}");
    }
    assert_eq!(read("Table,Seats\n5..6,1..2"), ["seats/5:1 2", "seats/6:1 2"]);
    let merged = with("", "zone,row,seat,class\nPit,A,1,x\n,,2,\n,B,1,\nBox,A,1,x").unwrap();
    assert_eq!(runs(&merged), ["x/Pit-A:1 2", "x/Pit-B:1", "x/Box-A:1"]);
    assert!(has_note(&merged, "An empty zone, as in line 3"));
}

#[test]
fn seats_that_are_not_for_sale_are_in_no_plan() {
    let file = "Row,Seats,Price Level,Status\nA,1..2,gold,open\nB,1..2,tin,Killed\nC,1..2,tin,press\nD,1..2,Crew,";
    let venue = with("--on-sale Press", file).unwrap();
    assert_eq!(runs(&venue), ["gold/A:1 2", "tin/C:1 2", "Crew/D:1 2"]);
    assert!(has_note(&venue, "in no plan: 2 seats, such as B-1"), "{:?}", venue.notes);
    assert_eq!(runs(&with("--off-sale press --off-sale crew", file).unwrap()), ["gold/A:1 2"]);
    assert!(with("--on-sale press --off-sale pres", file).unwrap_err().to_string().contains("no seat has the category or status \"pres\""));
    let kept = with("--status-column blocked", "row,seats,Blocked\nA,1..2,yes\nB,1..2,no").unwrap();
    assert_eq!(kept.categories[0].blocked, ["A-1", "A-2"]);
    for heading in ["Reserved", "SoldOut"] {
        let file = format!("row,seat,{heading}\nA,1,no\nA,2,yes\nA,3,no");
        let venue = with(&format!("--status-column {heading}"), &file).unwrap();
        assert_eq!((runs(&venue), &venue.categories[0].blocked), (vec!["seats/A:1 2 3".to_owned()], &vec!["A-2".to_owned()]));
    }
    assert!(refused("row,seat,available\nA,1,x\nA,2,\nA,3,x").contains("line 3: an empty cell"));
    assert_eq!(refused("row,seats,available\nA,1..2,0"), "none of its seats is for sale");
}

#[test]
fn a_status_that_is_not_known_sells_no_seat_until_an_option_says_so() {
    for file in ["row,seats,status\nA,1..2,open\nB,1..1,press", "row,seat,status\nA,1,open\nA,2,open\nB,1,press"] {
        assert!(refused(file).contains("add --on-sale press, --blocked press or --off-sale press"), "{file}");
        assert_eq!(runs(&with("--on-sale press", file).unwrap()), ["seats/A:1 2", "seats/B:1"]);
    }
    let flags = "row,seat,Flag\nA,1,no\nA,2,yes";
    assert!(with("--status-column Flag --off-sale yes", flags).unwrap_err().to_string().contains("--on-sale no"));
    assert_eq!(runs(&with("--status-column Flag --off-sale yes --on-sale no", flags).unwrap()), ["seats/A:1"]);
}

#[test]
fn seats_that_are_sold_or_kept_back_are_blocked_in_their_plan() {
    let blocked = |options, file| with(options, file).unwrap().categories.into_iter().flat_map(|it| it.blocked).collect::<Vec<_>>();
    let manifest = "row,seat,status\nA,1,available\nA,2,Sold\nA,3,killed\nA,4,House\nA,5,press\nA,6,unavailable";
    assert_eq!(runs(&with("--on-sale press", manifest).unwrap()), ["seats/A:1 2", "seats/A:4 5"]);
    assert!(has_note(&with("--on-sale press", manifest).unwrap(), "add --blocked unavailable"));
    assert_eq!(blocked("--on-sale press", manifest), ["A-2", "A-4"]);
    assert_eq!(blocked("--blocked press --blocked unavailable --off-sale house", manifest), ["A-2", "A-5", "A-6"]);
    assert!(with("--on-sale press --blocked pres", manifest).unwrap_err().to_string().contains("no seat has the status \"pres\""));
    assert_eq!(blocked("", "row,seats,status\nA,1..2,open\nB,1..2,house"), ["B-1", "B-2"]);
    assert_eq!(blocked("", "row,seat,class,status\nA,1,gold,open\nA,2,,sold"), ["A-2"]);
}

#[test]
fn no_name_is_stored_by_a_guessed_encoding() {
    let (mut file, western) = (PlanFile::default(), b"row,seats,category\nA,1..2,Gr\xfcne Loge");
    assert!(file.refuse_guess(&file.parse(western).unwrap()).unwrap_err().to_string().contains("add --encoding"));
    assert!(file.refuse_guess(&file.parse(b"row,seats,note\nA,1..2,Gr\xfcne Loge").unwrap()).is_ok());
    file.encoding = Some(encoding_rs::WINDOWS_1252);
    assert!(file.refuse_guess(&file.parse(western).unwrap()).is_ok());
}

#[test]
fn an_import_that_left_sold_seats_out_can_be_repeated() {
    let (file, manifest) = (PlanFile::default(), b"row,seat,status\nA,1,open\nA,2,sold\nA,3,open");
    let (now, before) = (file.parse(manifest).unwrap(), file.parse(b"row,seat,status\nA,1,open\nA,2,killed\nA,3,open").unwrap());
    let repeated = file.as_imported(manifest, &now, &[&before.categories[0].id]).unwrap();
    assert_eq!((&repeated.categories[0].id, repeated.categories[0].blocked.len()), (&before.categories[0].id, 0));
    assert!(file.as_imported(manifest, &now, &[&now.categories[0].id]).is_none());
}

#[test]
fn an_import_that_joined_the_sides_of_a_row_can_be_repeated() {
    let manifest = format!("Row,Seat\nG,{}", "1 3 5 7 2 4 6 8 9 11 13 10 12 14".replace(' ', "\nG,"));
    let (file, released) = (PlanFile::default(), "467b596433f1d0dde1549b048d708d1f");
    let now = file.parse(manifest.as_bytes()).unwrap();
    assert!(has_note(&now, "G-8 and G-9 may lie on opposite sides"));
    let repeated = file.as_imported(manifest.as_bytes(), &now, &[released]).unwrap();
    assert_eq!(repeated.categories[0].id, released);
    assert!(runs(&repeated).contains(&"seats/G:2 4 6 8 9 11 13".to_owned()));
}

#[test]
fn options_name_the_columns() {
    let file = "Fila,Butaca,Zona,Tarifa,class\n1,2,Patio,A,x\n1,4,Patio,A,y";
    let options = "--row-column fila --seat-column butaca --zone-column zona --category-column tarifa";
    assert_eq!(runs(&with(options, file).unwrap()), ["A/Patio-1:2 4"]);
    assert!(with(&options.replace("zona", "sona"), file).unwrap_err().to_string().contains("together with \"fila; butaca; sona; tarifa\""));
    assert_eq!(runs(&with("--from-column lo --to-column hi --step-column by", "row,seats,lo,hi,by\nA,2,1,4,3").unwrap()), ["seats/A:1 4"]);
    assert!(with("--row-column a", &pretix(&[])).unwrap_err().to_string().contains("no columns"));
}

#[test]
fn an_empty_first_seat_is_the_only_fault_of_its_list() {
    let reason = refused("Row,Seat\nA,\nA,2\nA,3");
    assert!(reason.starts_with("line 2: ") && reason.lines().count() == 1, "{reason}");
}

#[test]
fn a_file_that_was_read_before_keeps_its_plan_until_an_option_is_given() {
    let file = "Area,Row,Seats,Price Level\nPit,A,1..2,gold\nPit,B,1..2,tin";
    let venue = with("", file).unwrap();
    assert_eq!(runs(&venue), ["seats/A:1 2", "seats/B:1 2"]);
    assert!(has_note(&venue, "add --category-column 'Price Level'"), "{:?}", venue.notes);
    assert_eq!(runs(&with("--category-column pricelevel", file).unwrap()), ["gold/Pit-A:1 2", "tin/Pit-B:1 2"]);
}

#[test]
fn a_pair_between_single_seats_has_two_aisles_and_a_piece_continues_its_row_unless_a_sale_has_the_plan_of_0_3_0() {
    let wide = row("1", 0, &[("A", 0.0, "a"), ("D", 75.0, "a"), ("G", 100.0, "a"), ("K", 175.0, "a")]);
    let piece = |y, first: f64, names: [&str; 3]| {
        row("2", y, &[(names[0], first, "a"), (names[1], first + 25.0, "a"), (names[2], first + 50.0, "a")])
    };
    let pieces = [piece(40, 0.0, ["1", "2", "3"]), piece(40, 75.0, ["4", "5", "6"]), piece(40, 200.0, ["7", "8", "9"])];
    let file = pretix(&[&[wide][..], &pieces].concat());
    let (mut reader, bytes) = (PlanFile::default(), file.as_bytes());
    reader.file_order = true;
    let venue = reader.parse(bytes).unwrap();
    assert_eq!(runs(&venue), ["a/Z-1:A", "a/Z-1:D G", "a/Z-1:K", "a/Z-2:1 2 3 4 5 6", "a/Z-2:7 8 9"]);

    let earlier = reader.as_imported(bytes, &venue, &["91a47b6d09969948f425155e829e78b6"]).unwrap();
    assert_eq!(runs(&earlier), ["a/Z-1:A D G K", "a/Z-2:1 2 3", "a/Z-2:4 5 6", "a/Z-2:7 8 9"]);
    assert!(reader.as_imported(bytes, &venue, &[&venue.categories[0].id, "another"]).is_none());
}

#[test]
fn gaps_that_may_be_aisles_are_noted_and_an_option_decides() {
    let wide = row("1", 0, &[("A", 0.0, "a"), ("C", 50.0, "a"), ("D", 80.0, "a"), ("F", 130.0, "a")]);
    let file = pretix(&[wide, row("2", 40, &[("3", 60.0, "a")]), row("2", 40, &[("1", 0.0, "a"), ("2", 30.0, "a")])]);
    let venue = with("", &file).unwrap();
    assert_eq!(runs(&venue), ["a/Z-1:A C D F", "a/Z-2:3", "a/Z-2:1 2"]);
    assert!(has_note(&venue, "as aisles, unless you add --aisle 45.0"), "{:?}", venue.notes);
    assert_eq!(runs(&with("--aisle 45.0", &file).unwrap()), ["a/Z-1:A", "a/Z-1:C D", "a/Z-1:F", "a/Z-2:1 2 3"]);
}

#[test]
fn a_seat_of_pretix_without_a_category_is_sold_only_if_the_plan_has_none() {
    assert_eq!(read(pretix(&[row("1", 0, &[("1", 0.0, "a"), ("2", 30.0, ""), ("3", 60.0, "a")])])), ["a/Z-1:1", "a/Z-1:3"]);
    let mut file: serde_json::Value = serde_json::from_str(&pretix(&[row("1", 0, &[("1", 0.0, ""), ("2", 30.0, "")])])).unwrap();
    file["categories"] = serde_json::json!([]);
    assert_eq!(read(file.to_string()), ["seats/Z-1:1 2"]);
}
