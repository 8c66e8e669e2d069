//! The fuzz target for sheets.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use std::collections::HashSet;
use std::io::{self, Cursor, Write as _};

use holdfast_api::limits::{MAX_STOCK, MAX_TITLE_CHARS};
use holdfast_inventory::check_sku_text;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::hints::Hints;
use super::list::Form;
use super::plan::Action;
use super::sheet;

/// The paths and contents of the files in a small workbook's ZIP archive.
pub(super) const PARTS: [(&str, &str); 6] = [
    ("xl/worksheets/sheet1.xml", include_str!("fixtures/worksheet.xml")),
    ("xl/sharedStrings.xml", "<sst><si><t>SKU</t></si><si><r><t>tee</t></r><r><t>-m</t></r></si></sst>"),
    (
        "xl/styles.xml",
        r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/>
           <xf numFmtId="14"/></cellXfs></styleSheet>"#,
    ),
    ("xl/workbook.xml", r#"<workbook><sheets><sheet name="Stock" r:id="a"/></sheets><calcPr fullCalcOnLoad="1"/></workbook>"#),
    (
        "xl/_rels/workbook.xml.rels",
        r#"<Relationships><Relationship Id="a" Type="/relationships/worksheet" Target="worksheets/sheet1.xml"/></Relationships>"#,
    ),
    ("_rels/.rels", r#"<Relationships><Relationship Type="/relationships/officeDocument" Target="xl/workbook.xml"/></Relationships>"#),
];

/// Checks that a sheet is either refused, or gives entries in line order whose new SKUs are valid and distinct.
///
/// The fuzzer cannot mutate a workbook directly, because that breaks the checksums of its ZIP archive. So input that begins with `<` is
/// taken as XML files separated by NULs, and packed into a workbook here.
pub fn sheet(bytes: &[u8]) {
    let packed = bytes.starts_with(b"<").then(|| workbook(bytes.split(|byte| *byte == 0)));
    let list = Hints { form: Some(Form::default()), ..Hints::default() };
    for hints in [
        Hints::default(),
        list,
        Hints { name_by_handle: true, ..Hints::default() },
        Hints { location: Some("hall".into()), ..Hints::default() },
    ] {
        let Ok(plan) = sheet::read(packed.as_deref().unwrap_or(bytes), &hints) else { continue };
        assert!(plan.entries.is_sorted_by(|one, next| one.line < next.line));
        let mut names = HashSet::new();
        for entry in plan.entries.iter().filter(|entry| entry.action == Action::New) {
            assert!(check_sku_text(&entry.sku).is_ok() && names.insert(&entry.sku) && !entry.is_off_sale);
            assert!(entry.stock.is_some_and(|stock| stock <= MAX_STOCK));
            assert!(entry.title.iter().all(|title| title.chars().count() <= MAX_TITLE_CHARS && !title.contains(char::is_control)));
        }
    }
}

/// Packs the files of [`PARTS`] into a workbook. The nth item of `contents` replaces the content of the nth file.
pub(super) fn workbook<'a>(mut contents: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let written = PARTS.iter().try_for_each(|(name, usual)| -> io::Result<()> {
        archive.start_file(*name, SimpleFileOptions::default().compression_method(CompressionMethod::Stored))?;
        archive.write_all(contents.next().unwrap_or(usual.as_bytes()))
    });
    written.and_then(|()| Ok(archive.finish()?)).expect("writing to memory cannot fail").into_inner()
}

/// The seed inputs for the fuzzer.
pub fn sheets() -> Vec<Vec<u8>> {
    let own = include_str!("fixtures/own.csv");
    let exports = [
        include_str!("fixtures/magento-products.csv"),
        include_str!("fixtures/magento-sources.csv"),
        include_str!("fixtures/pretix.csv"),
        include_str!("fixtures/shopify-inventory.csv"),
        include_str!("fixtures/shopify-products.csv"),
        include_str!("fixtures/square.csv"),
        include_str!("fixtures/woocommerce.csv"),
    ];
    let utf16 = format!("\u{feff}{own}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let legacy = [(encoding_rs::WINDOWS_1252, own), (encoding_rs::SHIFT_JIS, "sku,title,stock\ncap,ツアーの帽子,5")];
    let workbooks = [workbook(std::iter::empty()), PARTS.map(|(_, content)| content).join("\0").into_bytes()];
    let texts = exports.into_iter().chain([own]).map(Vec::from).chain([utf16]);
    texts.chain(legacy.map(|(encoding, text)| encoding.encode(text).0.into_owned())).chain(workbooks).collect()
}
