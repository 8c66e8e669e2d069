//! Reads a text file of any size in blocks, and as often as needed. Memory holds one block and one row.

use std::fs::File;
use std::io::{self, BufReader, Read as _, Seek as _};

use encoding_rs::{Decoder, Encoding};
use thiserror::Error;

use super::encoding::{EncodingError, check_text, choose, with_line_feeds};
use super::limits::{BLOCK_BYTES, MAX_STREAMED_ROW_BYTES};
use super::{Row, text};

/// Why a text file cannot be read.
#[derive(Debug, Error)]
pub(crate) enum StreamError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Encoding(#[from] EncodingError),
    #[error("line {line} begins a row of more than {} MiB: is a quotation mark not closed?", MAX_STREAMED_ROW_BYTES >> 20)]
    RowTooLong { line: u64 },
}

/// A text file whose encoding is settled.
pub(crate) struct Stream {
    file: File,
    is_named: bool,
    pub(crate) encoding: &'static Encoding,
    pub(crate) is_guessed: bool,
}

/// One pass over the file.
struct Blocks<'a> {
    stream: &'a Stream,
    decoder: Decoder,
    follows_return: bool,
    /// The number of complete lines decoded so far.
    lines: usize,
}

impl Stream {
    pub(crate) fn open(file: File, named: Option<&'static Encoding>) -> Result<Self, StreamError> {
        (&file).rewind()?;
        let (encoding, is_guessed) = choose(BufReader::with_capacity(BLOCK_BYTES, &file), named)?;
        Ok(Self { file, is_named: named.is_some(), encoding, is_guessed })
    }

    /// The text of the first block.
    pub(crate) fn start(&self) -> Result<String, StreamError> {
        let mut text = String::new();
        self.blocks()?.append_to(&mut text).map(|_| text)
    }

    /// Visits the rows that [`text::rows`] would find in the whole text.
    pub(crate) fn each_row<E: From<StreamError>>(&self, separator: u8, mut visit: impl FnMut(Row<'_>) -> Result<(), E>) -> Result<(), E> {
        let (mut blocks, mut text, mut lines_before) = (self.blocks()?, String::new(), 0);
        loop {
            let is_last = blocks.append_to(&mut text)?;
            let mut rows = text::all_rows(&text, separator).map(|row| Row { line: row.line + lines_before, ..row }).peekable();
            let mut unfinished = None;
            while let Some(row) = rows.next() {
                // The next block may continue the last row.
                if rows.peek().is_none() && !is_last {
                    unfinished = row.written.map(|written| (row.line, written.text.as_ptr().addr() - text.as_ptr().addr()));
                } else if !row.is_empty() {
                    visit(row)?;
                }
            }
            drop(rows);
            if is_last {
                return Ok(());
            }
            let (line, start) = unfinished.unwrap_or((lines_before + 1, 0));
            text.drain(..start);
            lines_before = line - 1;
            if text.len() > MAX_STREAMED_ROW_BYTES {
                return Err(StreamError::RowTooLong { line }.into());
            }
        }
    }

    fn blocks(&self) -> Result<Blocks<'_>, StreamError> {
        (&self.file).rewind()?;
        Ok(Blocks { stream: self, decoder: self.encoding.new_decoder(), follows_return: false, lines: 0 })
    }
}

impl Blocks<'_> {
    /// Decodes the next block and appends it to `text`. Returns whether the file has ended.
    fn append_to(&mut self, text: &mut String) -> Result<bool, StreamError> {
        let mut bytes = Vec::with_capacity(BLOCK_BYTES);
        let is_last = (&self.stream.file).take(BLOCK_BYTES as u64).read_to_end(&mut bytes)? < BLOCK_BYTES;
        let mut block = String::with_capacity(self.decoder.max_utf8_buffer_length(bytes.len()).unwrap_or_default());
        let (_, _, is_damaged) = self.decoder.decode_to_string(&bytes, &mut block, is_last);
        if std::mem::replace(&mut self.follows_return, block.ends_with('\r')) && block.starts_with('\n') {
            block.remove(0);
        }
        let block = with_line_feeds(block);
        check_text(&block, self.lines, (is_damaged && !self.stream.is_named).then_some(self.stream.encoding))?;
        self.lines += block.matches('\n').count();
        text.push_str(&block);
        Ok(is_last)
    }
}
