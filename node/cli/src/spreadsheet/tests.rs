//! Tests that an export has no formulas, does not turn text into numbers, and overwrites no file but an earlier export.

use std::fs;
use std::io::Cursor;

use calamine::{Data, Reader as _, Xlsx};
use holdfast_api::Time;
use proptest::prelude::*;

use super::*;

const HEADINGS: [&str; 3] = ["order", "units", "created_at"];

fn export(path: &Path, texts: &[&str], json: bool) -> Result<(), Failure> {
    let target = Target::file(path);
    let mut export = target.begin(&HEADINGS, json)?;
    for text in texts {
        export
            .record(&serde_json::json!({ "id": text }), [vec![Cell::text(*text), Cell::Number(2), Cell::Time(Time(1_000_000_000_123))]])?;
    }
    export.finish("order")
}

#[test]
fn text_that_could_begin_a_formula_gets_an_apostrophe() {
    for formula in ["=SUM(A1)", "+1", "-1", "@a", "\ta", "\ra", "＝1"] {
        assert_eq!(csv::guarded(formula), format!("'{formula}"));
    }
    for (text, guarded) in [("a;=1+1;", "a;'=1+1;"), ("a,\"=1\"", "a,'\"=1\""), ("a =1|@b", "a '=1|'@b"), (" =1", "' '=1")] {
        assert_eq!(csv::guarded(text), guarded);
    }
    for plain in ["", "tee-m", "a@b", "00123", "Tee - M", "a;b", "x=1"] {
        assert_eq!(csv::guarded(plain), plain);
    }
}

#[test]
fn a_workbook_has_texts_numbers_and_times() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("orders.XLSX");
    let texts = ["00417", "4006381333931123456", "12e34", "=1+1", "<r><t>a</t></r>", "_x0041_ & \"ü\"", " a\u{202e}"];
    export(&path, &texts, false).unwrap();
    let mut book: Xlsx<_> = calamine::open_workbook(&path).unwrap();
    let cells = book.worksheet_range("Sheet1").unwrap();
    for (row, text) in cells.rows().skip(1).zip(texts) {
        assert_eq!(row[..2], [Data::String(text.into()), Data::Float(2.0)]);
        assert!(matches!(&row[2], Data::DateTime(time) if time.to_ymd_hms_milli() == (2001, 9, 9, 1, 46, 40, 123)), "{row:?}");
    }
    assert_eq!(cells.height(), 1 + texts.len());
    assert!(book.worksheet_formula("Sheet1").unwrap().is_empty());
}

#[test]
fn rows_continue_on_the_next_worksheet() {
    let folder = tempfile::tempdir().unwrap();
    let (mut workbook, mut file) = (Workbook::new(&["n"], folder.path()).unwrap().with_rows_per_worksheet(3), Vec::new());
    (1..=5).try_for_each(|number| workbook.row(&[Cell::Number(number)])).unwrap();
    workbook.save(&mut file).unwrap();
    let sheets = Xlsx::new(Cursor::new(file)).unwrap().worksheets();
    let read: Vec<String> = sheets.iter().map(|(_, cells)| cells.cells().map(|cell| cell.2.to_string()).collect()).collect();
    assert_eq!(read, ["n12", "n34", "n5"]);
}

#[test]
fn only_an_earlier_export_is_replaced() {
    let folder = tempfile::tempdir().unwrap();
    for (name, json) in [("a.csv", false), ("a.json", true), ("a.xlsx", false)] {
        let path = folder.path().join(name);
        export(&path, &["a"], json).unwrap();
        export(&path, &["b"], json).unwrap();
        let mut stock = rust_xlsxwriter::Workbook::new();
        for other in [b"sku,stock".to_vec(), stock.save_to_buffer().unwrap()] {
            fs::write(&path, &other).unwrap();
            assert!(export(&path, &["c"], json).unwrap_err().to_string().contains("not an earlier export"));
            assert_eq!(fs::read(&path).unwrap(), other);
        }
    }
    for (name, json) in [("b.xlsx", true), ("b.xls", false), ("b.ods", false)] {
        assert!(export(&folder.path().join(name), &[], json).is_err(), "{name}");
    }
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3);
}

proptest! {
    #[test]
    fn a_cell_is_its_guarded_text_in_quotation_marks(text in "[a1=@;\" ._-]{0,4}") {
        let mut row = String::new();
        csv::row(&mut row, &[Cell::text(&text)], b',');
        prop_assert_eq!(row, format!("\"{}\"\n", csv::guarded(&text).replace('"', "\"\"")));
    }

    #[test]
    fn no_reader_finds_a_formula(texts in prop::collection::vec("[a1=+@,;|\t\r\n\" -]{0,8}", 1..4), written in 0..3_usize) {
        let mut file = String::new();
        csv::row(&mut file, &texts.iter().map(Cell::text).collect::<Vec<_>>(), b",;\t"[written]);
        for (assumed, quoting) in b",;\t|".iter().flat_map(|assumed| [(assumed, true), (assumed, false)]) {
            let reader = ::csv::ReaderBuilder::new().delimiter(*assumed).quoting(quoting).has_headers(false).flexible(true).from_reader(file.as_bytes());
            for record in reader.into_records() {
                prop_assert!(!record.unwrap().iter().any(|cell| cell.trim_start().starts_with(['=', '+', '-', '@'])), "{:?}", char::from(*assumed));
            }
        }
    }
}
