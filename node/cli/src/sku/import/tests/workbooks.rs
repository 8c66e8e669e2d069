//! Tests that a workbook's cells are read as a spreadsheet shows them, and that oversized workbooks are refused.

use std::io::{Cursor, Write as _};

use rust_xlsxwriter::{Format, Formula, Workbook, Worksheet};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::super::fuzz::{PARTS, workbook};
use super::*;
use crate::sheet::limits::{MAX_CELL_BYTES, MAX_UNPACKED_BYTES};

fn stock<'a>(book: &'a mut Workbook, name: &str) -> &'a mut Worksheet {
    book.add_worksheet().set_name(name).unwrap().write_row(0, 0, ["SKU", "Stock"]).unwrap()
}

#[test]
fn cells_are_read_as_they_are_shown() {
    let file = workbook(std::iter::empty());
    assert_eq!(outline(&file, &Hints::default()), ["3 New tee-m 110", "4 New 00417 8", "9 Wrong  -"]);
    assert_eq!(sheet::read(&file, &Hints::default()).unwrap().sheet.as_deref(), Some("Stock"));
}

#[test]
fn a_value_that_the_spreadsheet_may_have_changed_is_wrong() {
    let format = |code: &str| Format::new().set_num_format(code);
    let mut book = Workbook::new();
    let sheet = stock(&mut book, "a");
    let names =
        [(4_006_381_333_931.0, "General"), (46_093.0, "d-mmm"), (1.234_567_890_123_45e17, "0"), (1.1, "General"), (7.0, "\"A-\"000")];
    for (row, (name, code)) in (1..).zip(names) {
        sheet.write_with_format(row, 0, name, &format(code)).unwrap().write(row, 1, 5).unwrap();
    }
    for (row, (units, code)) in (6..).zip([(1200.0, "#,##0 \"pcs\""), (1.234, "0"), (46_093.0, "d-mmm")]) {
        sheet.write(row, 0, format!("a{row}")).unwrap().write_with_format(row, 1, units, &format(code)).unwrap();
    }
    sheet.write(9, 0, "b").unwrap().write(9, 1, Formula::new("=B2*2")).unwrap();
    let hints = Hints { decimal_mark: Some(cells::DecimalMark::Comma), ..Hints::default() };
    let entries = sheet::read(&book.save_to_buffer().unwrap(), &hints).unwrap().entries;
    assert_eq!([0, 5].map(|at| (entries[at].sku.as_str(), entries[at].stock)), [("4006381333931", Some(5)), ("a6", Some(1200))]);
    for (at, cause) in
        [(1, "date"), (2, "as text"), (3, "as text"), (4, "as text"), (6, "not a whole"), (7, "not a whole"), (8, "no result")]
    {
        assert!(entries[at].action == Action::Wrong && entries[at].note.contains(cause), "{:?}", entries[at]);
    }
}

#[test]
fn the_one_visible_sheet_with_stock_is_read() {
    let mut book = Workbook::new();
    book.add_worksheet().write(0, 0, "Notes").unwrap();
    stock(&mut book, "Old").write_row(1, 0, ["a", "1"]).unwrap().set_hidden(true);
    stock(&mut book, "May").write_row(1, 0, ["a", "2"]).unwrap();
    assert_eq!(outline(book.save_to_buffer().unwrap(), &Hints::default()), ["2 New a 2"]);
    stock(&mut book, "June").write_row(1, 0, ["a", "3"]).unwrap();
    let file = book.save_to_buffer().unwrap();
    assert!(refusal(&file).contains("--sheet. They are \"May; June\""));
    for (name, read) in [("june", "2 New a 3"), ("Old", "2 New a 1")] {
        assert_eq!(outline(&file, &Hints { sheet: Some(name.into()), ..Hints::default() }), [read]);
    }
}

#[test]
fn a_row_under_a_merged_location_is_not_dropped() {
    let mut book = Workbook::new();
    let sheet = stock(&mut book, "a").write(0, 2, "Location").unwrap();
    sheet
        .write_row(1, 0, ["a", "1"])
        .unwrap()
        .write_row(2, 0, ["b", "2"])
        .unwrap()
        .merge_range(1, 2, 2, 2, "Hall", &Format::new())
        .unwrap();
    assert_eq!(outline(book.save_to_buffer().unwrap(), &at("Hall")), ["2 New a 1", "3 Wrong  -"]);
}

#[test]
fn a_hidden_row_is_marked() {
    let mut book = Workbook::new();
    book.add_worksheet().set_row_hidden(1).unwrap();
    let sheet = stock(&mut book, "Hats & caps");
    sheet.write_row(1, 0, ["a", "1"]).unwrap().write_row(2, 0, ["b", "2"]).unwrap().set_row_hidden(2).unwrap();
    let read: Vec<_> = entries(book.save_to_buffer().unwrap()).iter().map(|entry| (entry.stock, entry.is_hidden)).collect();
    assert_eq!(read, [(Some(1), false), (Some(2), true)]);
}

#[test]
fn a_damaged_workbook_is_refused() {
    let file = workbook(std::iter::empty());
    let mut changed = file.clone();
    changed[file.windows(3).position(|bytes| bytes == b"417").unwrap()] = b'5';
    let backwards = PARTS[0].1.replace("B9", "B1");
    for damaged in [file[..file.len() / 2].to_vec(), changed, workbook([backwards.as_bytes()].into_iter())] {
        assert!(refusal(damaged).contains("cannot be read"));
    }
}

#[test]
fn a_small_file_that_would_be_large_is_refused_in_little_memory() {
    let options = SimpleFileOptions::default().compression_level(Some(1));
    let mut part = ZipWriter::new(Cursor::new(Vec::new()));
    part.start_file("0", options).unwrap();
    part.write_all(&vec![b' '; 4 << 20]).unwrap();
    (1..=MAX_UNPACKED_BYTES >> 22).try_for_each(|copy| part.deep_copy_file("0", &copy.to_string())).unwrap();
    let inflating = part.finish().unwrap().into_inner();

    let long = "a".repeat(MAX_CELL_BYTES);
    let strings = format!("<sst><si><t>SKU</t></si><si><t>{long}</t></si></sst>");
    let row = format!("<row>{}</row>", r#"<c t="s"><v>1</v></c>"#.repeat(100));
    let sharing = PARTS[0].1.replace("</sheetData>", &format!("<row r=\"10\"/>{}</sheetData>", row.repeat(330)));
    let fonts = format!("<fonts><font><name val=\"{}\"/></font></fonts>", long.repeat(16));
    let styles = format!("<styleSheet>{fonts}<cellXfs>{}</cellXfs></styleSheet>", r#"<xf fontId="0"/>"#.repeat(4_000));
    for (file, cause) in [
        (inflating, "more than 256 MiB"),
        (workbook([&sharing, &strings].map(String::as_bytes).into_iter()), "more than 256 MiB"),
        (workbook([PARTS[0].1, PARTS[1].1, &styles].map(str::as_bytes).into_iter()), "too many styles"),
    ] {
        let mut error = String::new();
        let peak = allocation_counter::measure(|| error = refusal(&file)).bytes_max;
        assert!(error.contains(cause) && peak < 16 << 20, "{peak} bytes: {error}");
    }
}
