//! Tests how files are parsed into seating plans, and that errors point to the right line.

mod best;
mod pictures;
mod venues;

use proptest::prelude::*;
use rust_xlsxwriter::{ExcelDateTime, Format, Workbook};
use serde_json::{Value, json};

use super::file::PlanFile;
use super::limits::MAX_FILE_SEATS;
use super::venue::{Point, Venue};

/// Parses a file with `--file-order`. The module `best` tests the default sorting, which puts the best seats first.
fn parse(bytes: impl AsRef<[u8]>, focus: Option<Point>) -> Result<Venue, super::file::FileError> {
    let mut file = PlanFile::default();
    (file.focus, file.file_order) = (focus, true);
    file.parse(bytes.as_ref())
}

/// Formats each run of adjacent seats as `category/row:seat seat`.
fn runs(venue: &Venue) -> Vec<String> {
    let rows = venue.categories.iter().flat_map(|category| category.plan.rows.iter().map(move |row| (&category.name, row)));
    rows.map(|(category, row)| format!("{category}/{}:{}", row.name, row.seats.join(" "))).collect()
}

fn read(bytes: impl AsRef<[u8]>) -> Vec<String> {
    runs(&parse(bytes, None).unwrap())
}

fn refused(bytes: impl AsRef<[u8]>) -> String {
    parse(bytes, None).unwrap_err().to_string()
}

/// Builds a row of a pretix plan at the coordinate `y`. Each seat is given as its number, x coordinate and category.
fn row(number: &str, y: i32, seats: &[(&str, f64, &str)]) -> Value {
    let seat = |(number, x, category): &(&str, f64, &str)| json!({ "seat_guid": "same", "seat_number": number, "position": { "x": x, "y": 0 }, "category": category });
    json!({ "row_number": number, "position": { "x": 10, "y": y }, "seats": seats.iter().map(seat).collect::<Vec<_>>() })
}

fn pretix(rows: &[Value]) -> String {
    let zone = json!({ "name": "Z", "position": { "x": 100, "y": 200 }, "rows": rows, "areas": [{ "shape": "text" }] });
    serde_json::to_string_pretty(&json!({ "name": "Hall", "categories": [{ "name": "a" }, { "name": "b" }], "zones": [zone] })).unwrap()
}

#[test]
fn a_row_of_pretix_is_cut_at_aisles_and_categories_and_its_positions_add_up() {
    let seats = [("1-1", 0.0, "b"), ("1-2", 30.0, "a"), ("1-3", 60.0, "a"), ("1-4", 105.0, "a"), ("1-5", 149.4, "a"), ("1-6", 179.4, "a")];
    let venue = parse(pretix(&[row("1", 5, &seats), row("2", 35, &[("1", 0.0, "a"), ("2", 90.0, "a")]), row("3", 65, &[])]), None).unwrap();
    assert_eq!(runs(&venue), ["b/Z-1:1", "a/Z-1:2 3", "a/Z-1:4 5 6", "a/Z-2:1", "a/Z-2:2"]);
    assert_eq!(venue.categories[1].plan.rows[1].at, [[215, 205], [259, 205], [289, 205]]);
}

#[test]
fn seats_that_are_listed_by_number_are_neighbours_by_position() {
    let seats = [("1", 30.0, "a"), ("2", 60.0, "a"), ("3", 0.0, "a"), ("4", 90.0, "a")];
    assert_eq!(read(pretix(&[row("A", 0, &seats)])), ["a/Z-A:3 1 2 4"]);
    assert_eq!(read(pretix(&[row("A", 0, &[("1", 60.0, "a"), ("2", 30.0, "a"), ("3", 0.0, "a")])])), ["a/Z-A:1 2 3"]);
}

#[test]
fn rows_are_sorted_by_their_distance_from_the_focus() {
    let file = pretix(&[row("1", 0, &[("1", 0.0, "a")]), row("2", 30, &[("1", 0.0, "a")]), row("3", 60, &[("1", 0.0, "a")])]);
    let venue = parse(file, Some([110.0, 240.0])).unwrap();
    assert_eq!(runs(&venue), ["a/Z-2:1", "a/Z-3:1", "a/Z-1:1"]);
    assert_eq!(venue.notes, ["Categories without seats: \"b\"."]);
    assert!(parse("row,seats\nA,1-2", Some([0.0; 2])).unwrap_err().to_string().starts_with("line 2: these seats have no positions"));
}

#[test]
fn a_wrong_plan_of_pretix_is_refused_with_its_line() {
    let file = pretix(&[row("1", 0, &[("7", 0.0, "a"), ("8", 33.5, "b")])]);
    let line_of = |text: &str| file.lines().position(|line| line.contains(text)).unwrap() + 1;
    for (right, wrong, reason) in [
        (r#""8""#, r#""7""#, format!("the seat \"Z-1-7\" is there twice, first in line {}", line_of(r#""7""#))),
        (r#""8""#, r#""""#, "the seat is missing".into()),
        (r#""8""#, r#""8\n9""#, "the seat \"8\\n9\"".into()),
        (r#""8""#, "[8]", "expected a string".into()),
        (r#""category": "b""#, r#""category": "c""#, "not among".into()),
        ("33.5", r#""left""#, "expected f64".into()),
        ("33.5", "3 3", "the JSON is wrong".into()),
    ] {
        let said = refused(file.replace(right, wrong));
        assert!(said.starts_with(&format!("line {}, column ", line_of(right))) && said.contains(&reason), "{wrong}: {said}");
    }
    assert!(refused(file.replace("33.5", "1e308")).contains("a position is beyond"));
    assert!(refused(&file[..file.len() / 2]).ends_with("the file is cut off"));
    assert_eq!(refused(pretix(&[])), "the file has no seats");
}

#[test]
fn the_plan_of_the_api_is_read_as_it_is() {
    let venue = parse(r#"{"id":"x","rows":[{"name":"A","seats":["1",2],"at":[[0,0],[900,0]]}]}"#, None).unwrap();
    assert_eq!(runs(&venue), ["seats/A:1 2"]);
    assert_eq!(parse(serde_json::to_string(&venue.categories[0].plan).unwrap(), None).unwrap().categories[0].id, venue.categories[0].id);
    assert!(refused(r#"{"rows":[{"name":"A","seats":["1","2"],"at":[[0,0]]}]}"#).starts_with("line 1, column 10: a row needs"));
    assert!(refused(r#"{"rows":[{"name":"A","seats":["1"],"price":3}]}"#).contains("unknown field"));
}

#[test]
fn a_sheet_has_ranges_of_seats_and_of_rows() {
    let sheet =
        "Our hall\n\nSection;Row;Seats;Category;Note\nS;A;5-1 odd, 2 – 4 even | W1;x;wheelchair\nS;1..2;C-A;y\nT;3 to 3;08..10 12a;x\n";
    assert_eq!(read(sheet), ["x/S-A:5 3 1 2 4", "x/S-A:W1", "x/T-3:08 09 10 12a", "y/S-1:C B A", "y/S-2:C B A"]);
    assert_eq!(parse(sheet, None).unwrap().notes, ["The file was read as UTF-8.", "Columns that were not read: \"Note\"."]);
    assert_eq!(read("seats,row\n1-2,A..B"), ["seats/A:1 2", "seats/B:1 2"]);
    assert_eq!(read("row,from,to\nA-1,1,3\nrow,from,to\nB,7,7"), ["seats/A-1:1 2 3", "seats/B:7"]);
}

#[test]
fn a_long_row_is_cut_into_equal_parts() {
    for (seats, parts) in [(64, vec![64]), (65, vec![33, 32]), (130, vec![44, 43, 43])] {
        let venue = parse(format!("row,seats\nA,1-{seats}"), None).unwrap();
        assert_eq!(venue.categories[0].plan.rows.iter().map(|row| row.seats.len()).collect::<Vec<_>>(), parts);
    }
}

#[test]
fn every_wrong_line_of_a_sheet_is_named() {
    let wrong = [
        ("B,12,x", "a number of seats"),
        ("C,12-Jan,x", "into a date"),
        ("D,2026-01-12,x", "into a date"),
        ("E,1 Dec,x", "into a date"),
        ("F,1-4,7-9", "quotation marks"),
        ("G,1-4,x,y", "quotation marks"),
        ("H,1-4,", "the category is missing"),
        (",1-4,x", "the row is missing"),
        ("#REF!,1-4,x", "the error of a formula"),
        ("I,,x", "the seats are missing"),
        ("J,1-4 |,x", "no list of seats"),
        ("1-9,1-4,x", "write 1..9"),
        ("A,4-6,y", "\"A-4\" is there twice, first in line 2"),
        ("K,1-4000000000,x", "more than 1000"),
        ("L,\"1-4,x", "not closed"),
    ];
    let said = refused(format!("row,seats,category\nA,1-4,x\n{}", wrong.map(|(line, _)| line).join("\n")));
    assert_eq!(said.lines().count(), wrong.len(), "{said}");
    for ((said, (_, reason)), line) in said.lines().zip(wrong).zip(3..) {
        assert!(said.starts_with(&format!("line {line}: ")) && said.contains(reason), "{said}");
    }
    assert!(refused("sku,stock\ncap,5").contains("headings row and seats"));
    assert!(refused("row,seats,zone,block\nA,1-2,a,b").starts_with("line 1: the column \"block\""));
}

#[test]
fn a_line_that_would_make_seats_that_do_not_exist_is_refused() {
    let is_refused = |headings: &str, line: &str, reason: &str| {
        let said = refused(format!("{headings}\n{line}"));
        assert!(said.starts_with("line 2: ") && said.contains(reason), "{line}: {said}");
    };
    for seats in ["3 a 9", "3 À 9", "3 AL 9", "3 do 9", "3 至 9", "A à F", "1-4 et 7-9", "2 x 6", "14 pl", "1to4 | 5to8"] {
        is_refused("row;seats", &format!("A;{seats}"), "may be no seat");
    }
    for seats in ["2,080", "1,200", "1\u{a0}200", "2,001-2,008", "1..1,200", "14,00"] {
        is_refused("row;seats", &format!("A;{seats}"), "with a separator");
    }
    for rows in ["BB to DD", "BB-DD", "BB..DD", "BB…DD", "A bis F", "A À F", "1 a 9", "A, B", "A & B", "Row A to F", "1~9", "1至9"] {
        is_refused("row;seats", &format!("{rows};1..4"), "give each row a line");
    }
    let counts = [("By", "2"), ("Side", "Odd"), ("Seat count", "4"), ("Seats per row", "6"), ("Except", "3")];
    for (column, cell) in counts.into_iter().chain([("Blocked", "yes"), ("Note", "killed")]) {
        is_refused(&format!("row;from;to;{column}"), &format!("A;1;7;{cell}"), "all 7 seats would be sold");
    }
    is_refused("row;from;to", "A;2,101;2,108", "is not one seat");
    is_refused("row;seats", "Summe;1..80", "is a sum");
    is_refused("Reihe;Plätze;Schritt", "A;1..3 7..9;2", "a step counts for one range only");
    is_refused("row;from;to;step", "A;1;8;2", "do not reach the last seat");
    is_refused("row;from;to;step", "A;1;9;odd", "is no step");
    is_refused("row;seats", "2E+00;1..8", "is no name");
    is_refused("coach;row;seats", "1..8;1;A-D", "range of zones");
    is_refused("zone;row;seats", "〃;1;A-D", "ditto");
    is_refused("row;seat", "A;2", "all neighbours in one line");
    is_refused("row;seats;note", "A;1..2;\"aisle\nB;1..2;\"door\"", "not closed");
}

#[test]
fn what_only_resembles_a_mistake_is_read() {
    for (cell, seats) in
        [("1 TO 3", "1 2 3"), ("99,100", "99 100"), ("1-2,101-102", "1 2 101 102"), ("D E F", "D E F"), ("1 a..a 2", "1 a 2")]
    {
        assert_eq!(read(format!("row;seats\nNext to stage;{cell}")), [format!("seats/Next to stage:{seats}")]);
    }
    let sheet = "row;seats;step;count;status;skip\nA TO B;1..2;1;4;open;no\nC;3-1 odd 2-4 even;2;4;;";
    assert_eq!(read(sheet), ["seats/A:1 2", "seats/B:1 2", "seats/C:3 1 2 4"]);
    assert_eq!(read("row;seats;seats per row\nA;1..2;4"), ["seats/A:1 2"], "the row may go on in another zone");
}

#[test]
fn what_has_two_likely_meanings_gets_a_note() {
    let wide = pretix(&[row("1", 0, &[("A", 0.0, "a"), ("C", 50.0, "a"), ("D", 80.0, "a"), ("F", 130.0, "a")])]);
    let pieces = pretix(&[row("1", 0, &[("1", 0.0, "a")]), row("1", 0, &[("2", 30.0, "a")])]);
    for (file, note) in [
        ("row,seats\nA,1-4 WC", "Line 2: \"WC\" is read as the name of a seat."),
        ("row,seats\nA/B,1-4", "is read as one row"),
        ("block,row,seats\n101-105,A,1-4", "is read as one zone"),
        ("row,seats\nA,1..1\nA,2..2", "Line 3: this seat is not beside"),
        ("row,seats,note\nA,1-4,\"Pillar\nat 1,2,3\"\nB,1-4,", "Line 2: a quoted cell goes on to line 3"),
        ("row,seats,class\nA,1-4,Box\nB,1-4,box", "The category \"box\" is read as \"Box\""),
        ("row,seats,class\nA,1-4,Off sale", "sells the category"),
        ("zone,row,seats\nPit,A,1-4\nPIT.,B,1-4", "The zone \"PIT.\" is read as \"Pit\""),
        (&wide, "not read as aisles"),
        (&pieces, "listed in pieces"),
    ] {
        let notes = parse(file, None).unwrap().notes;
        assert!(notes.iter().any(|found| found.contains(note)), "{file}: {notes:?}");
    }
}

/// If the plan ids changed, an import could not be repeated after an upgrade.
#[test]
fn in_their_own_order_files_keep_the_ids_that_release_0_3_0_gave_them() {
    for (file, id) in [
        (include_str!("../../../../../examples/plans/hall.json"), "658ed1102fa414efb3b4b191061a2093"),
        (include_str!("../../../../../examples/plans/train.csv"), "901e9fedea1a88e4cd1e1eb1155f1bdf"),
        ("zone;row;seats\nL & R;A to C;9-1 odd, 02..10 even | W1 WC", "6b667aa0a241af4b8f06bbfb39b98247"),
    ] {
        assert_eq!(parse(file, None).unwrap().categories[0].id, id);
    }
}

#[test]
fn a_workbook_is_read_and_a_range_that_became_a_date_is_refused() {
    let mut book = Workbook::new();
    book.add_worksheet().write(0, 0, "Read me").unwrap();
    book.add_worksheet().write_row(0, 0, ["Row", "Seats"]).unwrap().write(1, 0, 7).unwrap().write(1, 1, "1-2").unwrap();
    assert_eq!(read(book.save_to_buffer().unwrap()), ["seats/7:1 2"]);
    let (date, format) = (ExcelDateTime::from_ymd(2026, 1, 12).unwrap(), Format::new().set_num_format("d-mmm"));
    book.worksheet_from_index(1).unwrap().write(2, 0, 8).unwrap().write_with_format(2, 1, &date, &format).unwrap();
    assert!(refused(book.save_to_buffer().unwrap()).starts_with("line 3: the spreadsheet has made the date"));
}

#[test]
fn a_small_file_cannot_make_more_than_the_bounds() {
    assert!(refused("row,seats\n1..1000,1-1000").starts_with("line 2: the file has more than 250000 seats"));
    assert!(refused("row,seats\n1..700,1-200").starts_with("line 2: in the category \"seats\""));
    assert!(refused(format!(r#"{{"rows":[{}0]}}"#, "0,".repeat(MAX_FILE_SEATS))).contains("a list has more than"));
    assert!(refused(format!(r#"{{"zones":{}"#, "[".repeat(100_000))).starts_with("line 1, column "));
}

proptest! {
    #[test]
    fn no_cell_makes_the_reader_panic(row in "[0-9A-Cé .|–-]{0,8}", seats in "([0-9A-Cé ,.|–-]|odd| to ){0,12}") {
        if let Ok(venue) = parse(format!("row\tseats\n{row}\t{seats}"), None) {
            prop_assert!(venue.categories[0].seats > 0);
        }
    }
}
