//! Makes text harmless to a terminal.
//!
//! A control character can move the cursor or overwrite a line, and a direction mark can show `ann 01` as `ann 10`. Both are written as
//! `\u202e`. That is also their escape in a JSON string, so escaped JSON has the same value.

use std::borrow::Cow;
use std::fmt::Write as _;

/// The text with all control and direction characters escaped: it stays on its line.
pub fn one_line(text: &str) -> Cow<'_, str> {
    escaped(text, &[])
}

/// Like [`one_line`], but line feeds and tabs stay.
pub fn lines(text: &str) -> Cow<'_, str> {
    escaped(text, &['\n', '\t'])
}

/// Like [`lines`], for text that has colors of its own.
pub(crate) fn colored_lines(text: &str) -> Cow<'_, str> {
    escaped(text, &['\n', '\t', '\x1b'])
}

fn escaped<'a>(text: &'a str, kept: &[char]) -> Cow<'a, str> {
    let is_escaped = |c: char| (c.is_control() || changes_layout(c)) && !kept.contains(&c);
    if !text.contains(is_escaped) {
        return text.into();
    }
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_escaped(c) {
            // Writing to memory cannot fail.
            _ = write!(escaped, "\\u{:04x}", u32::from(c));
        } else {
            escaped.push(c);
        }
    }
    escaped.into()
}

/// Unicode's `Bidi_Control` characters, and its separators of lines and paragraphs.
fn changes_layout(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_direction_characters_are_escaped() {
        assert_eq!(one_line("a\x1b[2J\r\n\t\u{7f}\u{9b}b"), r"a\u001b[2J\u000d\u000a\u0009\u007f\u009bb");
        assert_eq!(lines("a\u{202e}\u{2067}\u{200f}\u{2028}\r\n\tb"), "a\\u202e\\u2067\\u200f\\u2028\\u000d\n\tb");
    }

    #[test]
    fn text_in_any_script_stays() {
        for text in ["Mütze", "שלום", "نیم\u{200c}فاصله", "👩\u{200d}🎨", r"a\b"] {
            assert_eq!(one_line(text), text);
        }
    }
}
