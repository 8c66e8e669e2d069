//! Decodes a text file.
//!
//! The encoding is certain if there is a byte-order mark or `--encoding`, or if the file is valid UTF-8. Otherwise it is guessed, and a
//! guess from a few words is often wrong. A SKU cannot be renamed, so a name that depends on a weak guess is refused.

use std::collections::HashSet;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, MACINTOSH, UTF_8, WINDOWS_1250, WINDOWS_1252, WINDOWS_1257};
use thiserror::Error;

use super::cells::shown;
use super::limits::{MAX_GUESSED_BYTES, SURE_GUESS_BYTES};

const WAY_OUT: &str = "name its encoding with --encoding, or save the sheet as .xlsx or as \"CSV UTF-8\"";
/// Symbols that are common in Western product names, and so do not suggest a wrongly guessed encoding. Their bytes in Windows-1252 are not
/// letters in similar encodings.
const WESTERN_SIGNS: &str = "€–—’×°®™©·½²\u{a0}";

/// The value of `--encoding` names no encoding.
#[derive(Debug, Error)]
#[error("write a name such as utf-8, utf-16le, windows-1250, windows-1251, windows-1252, macintosh, shift_jis or gbk")]
pub(crate) struct UnknownEncoding;

/// Why a text file cannot be decoded with certainty.
#[derive(Debug, Error)]
pub(crate) enum EncodingError {
    #[error("line {} has a NUL byte, so this is not text in a known encoding: {WAY_OUT}", .line)]
    Nul { line: usize },
    #[error("line {line} is not text in {}, unlike the start of the file: correct it, or {WAY_OUT}", .encoding)]
    Damaged { line: usize, encoding: &'static str },
    #[error("line {utf8} is UTF-8 and line {other} is not, as if two files were joined: correct one of them, or choose with --encoding")]
    Mixed { utf8: u64, other: u64 },
    #[error("the file is not UTF-8, and its encoding is uncertain. As {encoding}, line {line} has the name {}. If that is right, \
                 add --encoding {encoding}. If not, {WAY_OUT}", shown(.name))]
    Uncertain { line: u64, name: String, encoding: &'static str },
}

/// The text of a file.
pub(crate) struct Decoded {
    /// The text, with line ends normalized to `\n`.
    pub(crate) text: String,
    pub(crate) encoding: &'static Encoding,
    pub(crate) guess: Option<Guess>,
}

/// An encoding that was guessed from the statistics of a file's bytes, and so may be wrong.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Guess {
    encoding: &'static Encoding,
    has_much_text: bool,
}

/// What the lines of a file say about its encoding.
#[derive(Default)]
pub(super) struct Evidence {
    /// The first line with non-ASCII bytes that is valid UTF-8.
    utf8: Option<u64>,
    /// The first line that is not UTF-8.
    other: Option<u64>,
    sample: Vec<u8>,
}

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
    let known = Encoding::for_bom(bytes).map(|(encoding, _)| encoding).or(named).or_else(|| str::from_utf8(bytes).ok().map(|_| UTF_8));
    let mut evidence = Evidence::default();
    (1..).zip(lines(bytes)).take_while(|_| known.is_none()).for_each(|(number, line)| evidence.add(number, line));
    let guess = evidence.guess()?;
    let (text, encoding, is_damaged) = known.or(guess.map(Guess::encoding)).unwrap_or(UTF_8).decode(bytes);
    let text = with_line_feeds(text.into_owned());
    check_text(&text, 0, (is_damaged && named.is_none()).then_some(encoding))?;
    Ok(Decoded { text, encoding, guess })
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

impl Evidence {
    /// Adds a line to the evidence. ASCII lines are ignored, because they fit every encoding.
    pub(super) fn add(&mut self, number: u64, line: &[u8]) {
        if !line.is_ascii() {
            if str::from_utf8(line).is_ok() { &mut self.utf8 } else { &mut self.other }.get_or_insert(number);
            self.sample.extend(line.iter().chain(b"\n").take(MAX_GUESSED_BYTES - self.sample.len()));
        }
    }

    /// Guesses the encoding. Returns `None` if all lines are UTF-8, and fails if the file mixes UTF-8 with another encoding.
    pub(super) fn guess(self) -> Result<Option<Guess>, EncodingError> {
        let Self { utf8, other: Some(other), sample } = self else { return Ok(None) };
        if let Some(utf8) = utf8 {
            return Err(EncodingError::Mixed { utf8, other });
        }
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        detector.feed(&sample, sample.len() < MAX_GUESSED_BYTES);
        // Count each distinct word once: a word repeated in every row adds no evidence.
        let words: HashSet<&[u8]> = sample.split(|byte| byte.is_ascii() && !byte.is_ascii_alphabetic()).collect();
        let evidence = words.into_iter().flatten().filter(|byte| !byte.is_ascii()).count();
        Ok(Some(Guess { encoding: detector.guess(None, Utf8Detection::Deny), has_much_text: evidence >= SURE_GUESS_BYTES }))
    }
}

impl Guess {
    pub(super) fn encoding(self) -> &'static Encoding {
        self.encoding
    }

    /// Refuses a name that may be garbled because the encoding was guessed wrongly. If the guess rests on little text, a non-ASCII name
    /// passes only if it looks Western European in Windows-1252. Returns a note for the user if a similar encoding would give another
    /// plausible word, such as `crčme` for `crème`.
    pub(crate) fn check(self, line: u64, name: &str) -> Result<Option<String>, EncodingError> {
        if name.is_ascii() || (self.has_much_text && !looks_garbled(name)) {
            return Ok(None);
        }
        let bytes = self.encoding.encode(name).0;
        if looks_garbled(name) || !looks_western(name) || WINDOWS_1252.decode(&bytes).0 != name {
            return Err(EncodingError::Uncertain { line, name: name.to_owned(), encoding: self.encoding.name() });
        }
        let readings = [WINDOWS_1250, WINDOWS_1257, MACINTOSH].into_iter().filter_map(|other| {
            let reading = other.decode(&bytes).0;
            let is_word = reading.chars().all(|c| c.is_ascii() || c.is_lowercase() || c.is_uppercase()) && !looks_garbled(&reading);
            (is_word && reading != name).then(|| format!("{reading} with --encoding {}", other.name()))
        });
        let readings = readings.collect::<Vec<_>>().join(", or ");
        Ok((!readings.is_empty()).then(|| format!("check the name: it would be {readings}")))
    }
}

/// Splits bytes into lines. The encoding must use ASCII line ends.
fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let end = if bytes.contains(&b'\n') { b'\n' } else { b'\r' };
    bytes.split(move |byte| *byte == end)
}

/// Whether a name has only occasional accented letters. Other scripts, decoded as Windows-1252, give long runs of them.
fn looks_western(name: &str) -> bool {
    let is_letter = |c: char| (('À'..='ÿ').contains(&c) && !"ÐðÝýÞþ÷".contains(c)) || "Œœ".contains(c);
    let mut runs = name.split(|c: char| c.is_ascii());
    runs.all(|run| run.chars().count() <= 2 && run.chars().all(|c| is_letter(c) || WESTERN_SIGNS.contains(c)))
}

/// Whether a Latin word shows signs of a wrong encoding, as in `mŸtze`, `Gr§e` or `m殳ze`.
fn looks_garbled(name: &str) -> bool {
    let is_small_latin = |c: char| c.is_lowercase() && c < '\u{250}';
    let is_foreign = |c: char| !(c.is_ascii() || WESTERN_SIGNS.contains(c) || is_small_latin(c));
    name.chars().zip(name.chars().skip(1)).zip(name.chars().skip(2).chain([' '])).any(|((before, c), after)| {
        let is_inside = is_small_latin(before) && (after.is_ascii_lowercase() || c.is_uppercase());
        is_foreign(c) && (is_inside || "‚†‡ˆ‰‹›¤¦¨¬¯¸".contains(c))
    })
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
