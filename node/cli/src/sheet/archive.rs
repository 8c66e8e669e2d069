//! Checks a workbook's size before the library calamine parses it. A workbook is a ZIP archive, which may unpack to a thousand times its
//! size.

use std::io::{self, Cursor, Read};

use quick_xml::events::Event;
use zip::ZipArchive;

use super::limits::{MAX_ARCHIVE_PARTS, MAX_SETTINGS_BYTES, MAX_UNPACKED_BYTES, STYLE_BYTES};
use super::workbook::WorkbookError;

/// Facts about a workbook that the library calamine does not report.
pub(super) struct Survey {
    /// Whether the formulas may lack results, because a library wrote the workbook and no spreadsheet program has saved it since.
    pub(super) is_uncalculated: bool,
}

/// Checks the workbook's unpacked size. Unpacks every file in the archive, because the declared sizes may be false. That also verifies the
/// checksums.
pub(super) fn survey(bytes: &[u8]) -> Result<Survey, WorkbookError> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(damaged)?;
    if archive.len() > MAX_ARCHIVE_PARTS {
        return Err(WorkbookError::TooManyParts);
    }
    let (mut left, mut survey) = (MAX_UNPACKED_BYTES, None);
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(damaged)?;
        let name = part.name().map_err(damaged)?.to_ascii_lowercase();
        let mut part = part.take(left + 1);
        if name.ends_with("styles.xml") {
            check_styles(&settings(&mut part)?)?;
        } else if name.ends_with("workbook.xml") {
            let settings = String::from_utf8_lossy(&settings(&mut part)?).into_owned();
            survey =
                Some(Survey { is_uncalculated: ["1", "true"].iter().any(|yes| settings.contains(&format!("fullCalcOnLoad=\"{yes}\""))) });
        } else {
            io::copy(&mut part, &mut io::sink()).map_err(damaged)?;
        }
        left = part.limit().checked_sub(1).ok_or(WorkbookError::TooLarge)?;
    }
    survey.ok_or(WorkbookError::OtherArchive)
}

/// Reads a metadata file of the archive with a stricter limit, because calamine needs many times its size in memory.
fn settings(part: impl Read) -> Result<Vec<u8>, WorkbookError> {
    let mut bytes = Vec::new();
    part.take(MAX_SETTINGS_BYTES + 1).read_to_end(&mut bytes).map_err(damaged)?;
    if bytes.len() as u64 > MAX_SETTINGS_BYTES { Err(WorkbookError::TooManyStyles) } else { Ok(bytes) }
}

/// Refuses a workbook whose cell styles would need too much memory. Even a small file can, because the library calamine copies the font
/// name and number format into each style.
fn check_styles(xml: &[u8]) -> Result<(), WorkbookError> {
    let mut reader = quick_xml::Reader::from_reader(xml);
    reader.config_mut().check_end_names = false;
    let (mut styles, mut longest) = (0, 0);
    loop {
        match reader.read_event().map_err(damaged)? {
            Event::Start(tag) | Event::Empty(tag) => {
                styles += u64::from(tag.local_name().as_ref() == "xf");
                longest = longest.max(tag.len() as u64);
            }
            Event::Eof => {
                return if styles * (STYLE_BYTES + longest) > MAX_UNPACKED_BYTES { Err(WorkbookError::TooManyStyles) } else { Ok(()) };
            }
            _ => {}
        }
    }
}

pub(super) fn damaged(error: impl std::fmt::Display) -> WorkbookError {
    WorkbookError::Damaged { cause: error.to_string() }
}
