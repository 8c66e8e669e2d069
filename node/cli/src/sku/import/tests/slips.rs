//! Tests the mistakes that people and spreadsheet programs make in a user's own sheet.

use holdfast_api::SkuInfo;

use super::*;
use crate::sheet::cells::DecimalMark;

#[test]
fn a_quotation_mark_that_swallows_rows_is_named_and_cannot_be_skipped() {
    for (rows, line) in [
        ("a,Shirt,1\nb,\",2\nc,\",3\n", 3),
        ("a,\"12 inch,1\nb,\"Cap, red\",2\nc,7\",3\n", 2),
        ("a,\"12,5 inch,1\nb,7\",3\n", 2),
        ("a,Shirt,1\n\"b\",\"Cap\",\"12", 3),
        ("a,Shirt,1\nb,Cap,\"12\n", 3),
        ("a,Shirt,1\nstock,title,sku\n2,Cap,7\n", 3),
    ] {
        let mut plan = sheet::read(format!("sku,title,stock\n{rows}").as_bytes(), &Hints::default()).unwrap();
        plan.skip_wrong();
        assert_eq!(plan.entries.iter().find(|entry| entry.action == Action::Wrong).map(|entry| entry.line), Some(line), "{rows}");
        assert!(!plan.fault().unwrap().contains("--skip"));
    }
    assert_eq!(outline("sku,title,color,stock,price\nb,\",\",2,15\n", &Hints::default()), ["2 Wrong  -"]);
}

#[test]
fn a_note_may_have_lines_that_look_like_rows() {
    for text in [
        "sku,stock,note\na,7,\"Came late\nin 41,42,43\"\nb,2,\n",
        "sku,note,stock\na,\"in 41,42\nand 43,44\",7\nb,,2\n",
        "sku;stock;note;price\r\na;7;\"x;y\r\n1;2;3\";9\r\nb;2;;9",
        "sku,stock,title,note\na,7,12\" single,\"\n1,2,3,4\"\nb,2,,\n",
        "Handle,Title,Variant SKU,Variant Inventory Qty,SEO Description\nski,Ski,a,7,\"Lengths\n150,160,170,180,190\"\ncap,Cap,b,2,\n",
    ] {
        assert_eq!(outline(text, &Hints::default()), ["2 New a 7", "4 New b 2"], "{text}");
        assert!(entries(text)[0].note.contains("goes on to line 3"), "{text}");
    }
    for rows in ["a,1,\"late\nb,2,\n", "a,1,\"late\nb,2,\"early\"\n", "a,1,\"late\nb,2,\"early\n", "a,1,\"\nb,2,\"\n"] {
        assert!(entries(format!("sku,stock,note\n{rows}"))[0].spoils_other_rows, "{rows}");
    }
}

#[test]
fn a_title_may_have_line_breaks_and_inch_marks() {
    let text = "sku,stock,title\na,1,\"Sizes:\n38, 39, 40\"\nb,2,12\" single\nc,3,\"7\"\" single\"";
    assert_eq!(outline(text, &Hints::default()), ["2 New a 1", "4 New b 2", "5 New c 3"]);
}

#[test]
fn three_decimals_are_read_if_the_column_or_the_user_says_so() {
    let stocks = |numbers: &str, decimal_mark| -> Vec<Option<u64>> {
        let rows: Vec<String> = numbers.split(' ').enumerate().map(|(row, number)| format!("a{row};{number}\n")).collect();
        let plan = sheet::read(format!("sku;stock\n{}", rows.concat()).as_bytes(), &Hints { decimal_mark, ..Hints::default() });
        plan.unwrap().entries.iter().map(|entry| entry.stock).collect()
    };
    assert_eq!(stocks("0.000 40.000", None), [Some(0), Some(40)]);
    assert_eq!(stocks("40,000 2600,000 1,200", None), [Some(40), Some(2_600), None]);
    assert_eq!(stocks("40.000 7.000", None), [None, None]);
    assert_eq!(stocks("40.000 2600.000 12", None), [None, Some(2_600), Some(12)]);
    assert_eq!(stocks("40.000 7,000 1.5", Some(DecimalMark::Comma)), [Some(40_000), Some(7), None]);
}

#[test]
fn a_sum_in_any_language_is_no_sku() {
    let text = "sku;stock\na;3\nb;4\nHats total;7\nc;5\nSous-total;5\nTotale complessivo;12\nИтого:;12\nSum of units;12\nTotal Recall;2";
    let new: Vec<Entry> = entries(text).into_iter().filter(|entry| entry.action == Action::New).collect();
    assert_eq!(new.iter().map(|entry| entry.sku.as_str()).collect::<Vec<_>>(), ["a", "b", "c", "Total Recall"]);
    assert!(new[3].note.contains("sum"));
    assert!(entries("sku,title,stock\na,A,3\nb,B,4\nJumla,,7")[2].note.contains("sum"));
    assert_eq!(outline("title,sku,stock\nA,a,3\nTotal,,3", &Hints::default()), ["2 New a 3", "3 Skipped  -"]);
}

#[test]
fn a_number_beside_its_twin_with_zeros_gets_a_note_and_no_change_is_no_fault() {
    let sku = r#"{"sku":"00123","stock":8,"available":8,"held":0,"confirmed":0,"mode":"sliced","state":"open","hold_ttl_ms":0,
                  "late_confirm":"refuse","version":1,"index":1}"#;
    let existing: [SkuInfo; 1] = [serde_json::from_str(sku).unwrap()];
    let compared = |text: &str| {
        let mut plan = sheet::read(text.as_bytes(), &Hints::default()).unwrap();
        plan.compare(&existing, false, false);
        (plan.fault(), plan.entries.remove(0).note)
    };
    assert_eq!(compared("sku,stock\n123,8"), (None, "a second SKU beside 00123: a spreadsheet may have lost the leading zeros".into()));
    assert_eq!(compared("sku,stock\n00123,8"), (None, String::new()));
    let (fault, note) = compared("source_code,sku,status,quantity\ndefault,00123,0,8\n");
    assert!(fault.unwrap().contains("--include-off-sale") && note.contains("holdfast sku close"), "{note}");
}
