//! Decodes a text file.
//!
//! A byte-order mark or `--encoding` names the encoding. Otherwise chardetng detects it, and the preview says which one it took. A
//! few words are often misread, so no command stores a text that cannot be corrected later on the strength of a guess.

use std::io::{self, BufRead, Read as _};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use thiserror::Error;

use super::limits::MAX_GUESSED_BYTES;

const WAY_OUT: &str = "name its encoding with --encoding, or save the sheet as .xlsx or as \"CSV UTF-8\"";

/// The value of `--encoding` names no encoding.
#[derive(Debug, Error)]
#[error("write a name such as utf-8, utf-16le, windows-1250, windows-1251, windows-1252, macintosh, shift_jis or gbk")]
pub(crate) struct UnknownEncoding;

/// Why a text file cannot be decoded.
#[derive(Debug, Error)]
pub(crate) enum EncodingError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("line {} has a NUL byte, so this is not text in a known encoding: {WAY_OUT}", .line)]
    Nul { line: usize },
    #[error("line {line} is not text in {}, unlike the start of the file: correct it, or {WAY_OUT}", .encoding)]
    Damaged { line: usize, encoding: &'static str },
}

/// The text of a file.
pub(crate) struct Decoded {
    /// The text, with line ends normalized to `\n`.
    pub(crate) text: String,
    pub(crate) encoding: &'static Encoding,
    /// Whether the encoding was detected and is not UTF-8, so that it may be wrong.
    pub(crate) is_guessed: bool,
}

/// The text of the file would be stored for good, but its encoding was only detected.
#[derive(Debug, Error)]
#[error("its encoding is only a guess, and names cannot be corrected later. If they look right in the preview, add --encoding {0}")]
pub(crate) struct Guessed(pub(crate) &'static str);

/// Reads the value of `--encoding`.
pub(crate) fn named(label: &str) -> Result<&'static Encoding, UnknownEncoding> {
    // Windows calls Shift_JIS, GBK and the others by their code pages.
    let label = match label.to_ascii_lowercase().as_str() {
        "cp932" => "shift_jis",
        "cp936" => "gbk",
        "cp949" => "euc-kr",
        "cp950" => "big5",
        "macroman" => "macintosh",
        _ => label,
    };
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or(UnknownEncoding)
}

/// Decodes a file. With an explicit encoding, invalid bytes become U+FFFD, which is later refused in names.
pub(crate) fn decode(bytes: &[u8], named: Option<&'static Encoding>) -> Result<Decoded, EncodingError> {
    let (encoding, is_guessed) = choose(bytes, named)?;
    let (text, _, is_damaged) = encoding.decode(bytes);
    let text = with_line_feeds(text.into_owned());
    check_text(&text, 0, (is_damaged && named.is_none()).then_some(encoding))?;
    Ok(Decoded { text, encoding, is_guessed })
}

/// The encoding of a file, and whether it [is guessed](Decoded::is_guessed).
pub(super) fn choose(mut file: impl BufRead, named: Option<&'static Encoding>) -> io::Result<(&'static Encoding, bool)> {
    if let Some(known) = Encoding::for_bom(file.fill_buf()?).map(|(encoding, _)| encoding).or(named) {
        return Ok((known, false));
    }
    // The detector is slow, so it gets only the first lines that are not ASCII.
    let (mut detector, mut line, mut fed) = (EncodingDetector::new(Iso2022JpDetection::Deny), Vec::new(), 0);
    while fed < MAX_GUESSED_BYTES && file.by_ref().take(MAX_GUESSED_BYTES as u64).read_until(b'\n', &mut line)? > 0 {
        if !line.is_ascii() {
            detector.feed(&line, false);
            fed += line.len();
        }
        line.clear();
    }
    detector.feed(&[], fed < MAX_GUESSED_BYTES);
    let encoding = detector.guess(None, Utf8Detection::Allow);
    Ok((encoding, encoding != UTF_8))
}

/// Refuses text that contains a NUL or had invalid bytes. `damaged` is the encoding if decoding found invalid bytes, and otherwise `None`.
/// `lines_before` offsets the line number in the error.
pub(super) fn check_text(text: &str, lines_before: usize, damaged: Option<&'static Encoding>) -> Result<(), EncodingError> {
    let line_with = |c: char| lines_before + text.lines().position(|line| line.contains(c)).unwrap_or(0) + 1;
    if text.contains('\0') {
        return Err(EncodingError::Nul { line: line_with('\0') });
    }
    damaged
        .map_or(Ok(()), |encoding| Err(EncodingError::Damaged { line: line_with(char::REPLACEMENT_CHARACTER), encoding: encoding.name() }))
}

/// Whether the text was UTF-8 once, and some program has read it as Windows-1252: `GRÃœN`.
pub(crate) fn is_decoded_twice(text: &str) -> bool {
    text.contains(['Ã', 'Â', 'Å', 'Ð', 'â']) && {
        let (bytes, _, is_lossy) = WINDOWS_1252.encode(text);
        !is_lossy && str::from_utf8(&bytes).is_ok()
    }
}

/// Replaces `\r\n` and `\r` by `\n`, without a copy.
pub(super) fn with_line_feeds(text: String) -> String {
    if !text.contains('\r') {
        return text;
    }
    let (mut bytes, mut follows_return) = (text.into_bytes(), false);
    bytes.retain_mut(|byte| {
        let is_second = std::mem::replace(&mut follows_return, *byte == b'\r') && *byte == b'\n';
        if follows_return {
            *byte = b'\n';
        }
        !is_second
    });
    // This cannot fail, because only ASCII bytes have changed.
    String::from_utf8(bytes).unwrap_or_default()
}
