//! Tests that a file is read in the encoding that was named or detected, and that the preview names it.

use encoding_rs::{
    BIG5, EUC_KR, Encoding, GBK, ISO_8859_2, KOI8_R, MACINTOSH, SHIFT_JIS, UTF_8, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1253,
    WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257,
};

use super::*;
use crate::sku::Terms;

const RUSSIAN: &str = "шарф шапка футболка кружка плакат значок сумка куртка билет открытка";
const WESTERN: &str = "mütze größe crème café niño SCHAL-GRÜN blå smørrebrød coração Käse-Öl città cœur 20€";

fn file(names: &[&str], encoding: &'static Encoding) -> Vec<u8> {
    let rows: Vec<String> = names.iter().map(|name| format!("{name};4\r\n")).collect();
    let text = format!("SKU;Stock\r\n{}", rows.concat());
    let (bytes, _, is_lossy) = encoding.encode(&text);
    assert!(!is_lossy, "{names:?}");
    bytes.into_owned()
}

fn names(bytes: &[u8], encoding: Option<&'static Encoding>) -> Result<Vec<String>, sheet::SheetError> {
    Ok(sheet::read(bytes, &Hints { encoding, ..Hints::default() })?.entries.into_iter().map(|entry| entry.sku).collect())
}

#[test]
fn a_named_encoding_is_used_and_a_detected_one_is_called_a_guess() {
    let polish = "koszulka-żółta łódź książka pierścień płyta ręcznik";
    for (encoding, words) in [
        (WINDOWS_1251, RUSSIAN),
        (KOI8_R, RUSSIAN),
        (WINDOWS_1250, polish),
        (ISO_8859_2, polish),
        (WINDOWS_1250, "čepice tričko šála přívěsek póló fekete-fedő"),
        (WINDOWS_1253, "μπλούζα καπέλο κούπα αφίσα"),
        (WINDOWS_1254, "tişört şapka kırmızı düğme"),
        (WINDOWS_1255, "חולצה כובע ספל"),
        (WINDOWS_1256, "قميص قبعة كوب"),
        (WINDOWS_1257, "marškinėliai kepurė krūze"),
        (SHIFT_JIS, "帽子 シャツ 限定ポスター"),
        (GBK, "帽子 围巾 限量海报"),
        (BIG5, "帽子 圍巾 限量海報"),
        (EUC_KR, "모자 티셔츠 포스터"),
        (MACINTOSH, "mütze größe crème café niño SCHAL-GRÜN"),
        (WINDOWS_1252, WESTERN),
    ] {
        let words: Vec<&str> = words.split(' ').collect();
        for meant in words.chunks(1).chain([&words[..]]) {
            let bytes = file(meant, encoding);
            assert_eq!(names(&bytes, Some(encoding)).unwrap(), meant);
            let plan = sheet::read(&bytes, &Hints::default()).unwrap();
            let is_right = plan.entries.iter().map(|entry| &entry.sku).eq(meant);
            assert!(plan.fault().is_some_and(|fault| fault.contains("add --encoding")) || is_right, "{meant:?} in {}", plan.encoding);
        }
    }
}

#[test]
fn a_line_that_is_also_valid_utf_8_is_read_like_the_rest_of_its_file() {
    let words = ["运动外套", "纪念海报", "限量唱片", "演唱会门票", "帆布背包", "女鞋"];
    assert!(str::from_utf8(&file(&["女鞋"], GBK)).is_ok());
    let plan = sheet::read(&file(&words, GBK), &Hints::default()).unwrap();
    assert_eq!((plan.encoding, plan.is_encoding_guessed), ("GBK", true));
    assert_eq!(names(&file(&words, GBK), None).unwrap(), words);
}

#[test]
fn a_guess_may_decide_titles_but_not_skus() {
    let read = |text: &str, encoding| sheet::read(&WINDOWS_1251.encode(text).0, &Hints { encoding, ..Hints::default() }).unwrap();
    let as_sku = format!("SKU;Stock\n{};4", RUSSIAN.replace(' ', ";4\n"));
    assert!(read(&as_sku, None).fault().unwrap().ends_with("add --encoding windows-1251"));
    assert_eq!(read(&as_sku, Some(WINDOWS_1251)).fault(), None);
    let titled = read(&format!("SKU;Title;Stock\nset;{RUSSIAN};4"), None);
    assert_eq!(titled.fault(), None);
    assert!(titled.remarks(&Terms::default(), false).iter().any(|remark| remark.starts_with("windows-1251 is a guess")));
}

#[test]
fn long_utf_8_is_no_guess() {
    let names: Vec<String> = (0..10_000).map(|number| format!("帽子帽子-{number}")).collect();
    let plan = sheet::read(&file(&names.iter().map(String::as_str).collect::<Vec<_>>(), UTF_8), &Hints::default()).unwrap();
    assert_eq!((plan.encoding, plan.is_encoding_guessed), ("UTF-8", false));
}

#[test]
fn western_names_and_long_texts_need_no_option() {
    for (encoding, words) in [(WINDOWS_1251, RUSSIAN), (WINDOWS_1252, WESTERN)] {
        let words: Vec<&str> = words.split(' ').collect();
        assert_eq!(names(&file(&words, encoding), None).unwrap(), words);
    }
    for word in WESTERN.split(' ') {
        assert_eq!(names(&file(&[word], WINDOWS_1252), None).unwrap(), [word]);
    }
    assert_eq!(entries(file(&["größe-café"], WINDOWS_1252))[0].note, "");
}

#[test]
fn a_file_of_two_encodings_garbles_no_name() {
    let mixed = ["sku,title,stock\nmütze,,4\n".as_bytes(), b"cup,Th\xe9,5\n"].concat();
    assert!(entries(&mixed)[0].action == Action::Wrong && entries(&mixed)[0].note.contains("garbled"));
    assert_eq!(names(&mixed, Some(UTF_8)).unwrap(), ["mütze", "cup"]);
    let as_western = sheet::read(&mixed, &Hints { encoding: Some(WINDOWS_1252), ..Hints::default() }).unwrap();
    assert!(as_western.entries[0].action == Action::Wrong && as_western.entries[0].note.contains("garbled"));
    assert!(refusal([b"\xef\xbb\xbf", &mixed[..]].concat()).contains("line 3 is not text in UTF-8"));
}

#[test]
fn utf_16_without_a_mark_is_read_if_it_is_named() {
    let bytes: Vec<u8> = "sku,stock\nшарф,4".encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert!(refusal(&bytes).contains("--encoding"));
    assert_eq!(names(&bytes, crate::sheet::encoding::named("UTF-16LE").ok()).unwrap(), ["шарф"]);
}
