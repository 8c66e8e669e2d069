//! Finds the rows of a worksheet that are hidden or filtered out. calamine reads them like any other, but the user does not see them in a
//! spreadsheet.

use std::collections::HashSet;
use std::io::{BufReader, Cursor};

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::limits::MAX_SHEET_ROWS;

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

/// The numbers of the hidden rows. The workbook's size must have been [checked](super::archive::survey). `None` if the archive has an
/// unusual layout.
pub(super) fn rows(workbook: &[u8], worksheet: &str) -> Option<HashSet<u64>> {
    let mut archive = ZipArchive::new(Cursor::new(workbook)).ok()?;
    let id = look_up(&mut archive, "xl/workbook.xml", "name", worksheet, "id")?;
    let target = look_up(&mut archive, "xl/_rels/workbook.xml.rels", "Id", &id, "Target")?;
    let part = target.strip_prefix('/').map_or_else(|| format!("xl/{target}"), str::to_owned);
    let mut hidden = HashSet::new();
    each_tag(&mut archive, &part, |tag| {
        let is_hidden = tag.local_name().as_ref() == "row" && matches!(attribute(tag, "hidden").as_deref(), Some("1" | "true"));
        if is_hidden && hidden.len() < MAX_SHEET_ROWS {
            hidden.extend(attribute(tag, "r").and_then(|row| row.parse::<u64>().ok()));
        }
    })?;
    Some(hidden)
}

/// The attribute `wanted` of the first tag whose attribute `key` has this value.
fn look_up(archive: &mut Archive<'_>, part: &str, key: &str, value: &str, wanted: &str) -> Option<String> {
    let mut found = None;
    each_tag(archive, part, |tag| {
        if found.is_none() && attribute(tag, key).as_deref() == Some(value) {
            found = attribute(tag, wanted);
        }
    })?;
    found
}

fn each_tag(archive: &mut Archive<'_>, part: &str, mut visit: impl FnMut(&BytesStart<'_>)) -> Option<()> {
    let (mut reader, mut buffer) = (quick_xml::Reader::from_reader(BufReader::new(archive.by_name(part).ok()?)), Vec::new());
    loop {
        buffer.clear();
        match reader.read_event_into(&mut buffer).ok()? {
            Event::Start(tag) | Event::Empty(tag) => visit(&tag),
            Event::Eof => return Some(()),
            _ => {}
        }
    }
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let found = tag.attributes().with_checks(false).map_while(Result::ok).find(|found| found.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}
