//! Bounds of the files that commands read as tables.

/// Largest sheet. It is read into memory whole, so that a wrong last line is found before the first change.
pub(crate) const MAX_SHEET_BYTES: usize = 64 << 20;
/// Block size for streaming a text file. The file's header must be in the first block.
pub(crate) const BLOCK_BYTES: usize = 256 << 10;
/// Longest row of a text file that is read in blocks.
pub(super) const MAX_STREAMED_ROW_BYTES: usize = 4 << 20;
/// Most rows below the header.
pub(crate) const MAX_SHEET_ROWS: usize = 1_000_000;
/// Most cells of a row up to the last one that is not empty. This is also the column limit of spreadsheet programs.
pub(crate) const MAX_COLUMNS: usize = 16_384;
/// Most bytes that are kept of a cell. Names, numbers and titles are much shorter; descriptions are not used.
pub(crate) const MAX_CELL_BYTES: usize = 8 << 10;
/// The header must be among this many first rows.
pub(crate) const HEADER_WITHIN_ROWS: usize = 20;
/// Most characters of a cell, or of a list of cells, that a message quotes.
pub(super) const MAX_SHOWN_CHARS: usize = 200;
/// Most columns, sheets or locations that the console offers.
pub(super) const MAX_OUTLINE_ENTRIES: usize = 256;
/// Most characters of a column, sheet or location that the console offers.
pub(super) const MAX_OUTLINE_CHARS: usize = 200;
/// Most bytes of an unpacked workbook. The same limit applies separately to the text of a worksheet's rows.
pub(crate) const MAX_UNPACKED_BYTES: u64 = 256 << 20;
/// Most files in a workbook's ZIP archive. Each embedded picture is one.
pub(super) const MAX_ARCHIVE_PARTS: usize = 20_000;
/// Most bytes of each of a workbook's metadata files `styles.xml` and `workbook.xml`.
pub(super) const MAX_SETTINGS_BYTES: u64 = 16 << 20;
/// Estimated memory for one cell style of a workbook, without its font name and number format.
pub(super) const STYLE_BYTES: u64 = 512;
/// Most sheets of a workbook that are searched for a header.
pub(super) const MAX_WORKSHEETS: usize = 100;
/// The detection of an encoding ends after this many bytes in lines that are not ASCII.
pub(super) const MAX_GUESSED_BYTES: usize = 64 << 10;
