//! Writes results to standard output, and warnings to standard error.
//!
//! Buyers and shops choose some of the text, so everything is [escaped](terminal) here, also if the output is a pipe: it may end on a terminal.

use std::borrow::Cow;
use std::io::{self, Write};

use holdfast_client::bench::report::Table;
use holdfast_node_process::systemd::{self, Level};
use holdfast_node_process::terminal;
use serde::Serialize;

use crate::failure::Failure;

/// Writes one line.
pub fn line(text: &str) -> Result<(), Failure> {
    write(|out| writeln!(out, "{}", terminal::lines(text)))
}

/// Writes one line to standard error. Ignores errors: a command must not fail because it cannot warn.
pub fn warning(text: &str) {
    writeln!(io::stderr(), "{}", systemd::ranked(Level::WARN, &terminal::lines(text))).ok();
}

/// Writes a value as JSON, indented.
pub fn json(value: &impl Serialize) -> Result<(), Failure> {
    let text = serde_json::to_string_pretty(value).map_err(io::Error::from)?;
    line(&text)
}

/// Writes `name: value` lines with aligned values.
pub fn fields(fields: &[(&str, String)]) -> Result<(), Failure> {
    lines(&field_lines(fields))
}

/// Writes several lines at once: standard output would make a system call for each.
pub fn lines(lines: &[String]) -> Result<(), Failure> {
    if lines.is_empty() { Ok(()) } else { line(&lines.join("\n")) }
}

/// The lines that [`fields`] writes.
pub(crate) fn field_lines(fields: &[(&str, String)]) -> Vec<String> {
    let width = fields.iter().map(|(name, _)| name.len() + 1).max().unwrap_or(0);
    fields
        .iter()
        .map(|(name, value)| format!("{:width$} {}", format!("{name}:"), terminal::one_line(value)).trim_end().to_owned())
        .collect()
}

/// Writes a table with a header row. Each column is as wide as its widest cell.
pub fn table<const N: usize>(head: [&str; N], rows: &[[String; N]]) -> Result<(), Failure> {
    lines(&table_lines(head, rows))
}

/// The lines that [`table`] writes.
pub(crate) fn table_lines<const N: usize>(head: [&str; N], rows: &[[String; N]]) -> Vec<String> {
    aligned(&head, rows)
}

/// Writes a table of a benchmark below an empty line.
pub(crate) fn figures(table: &Table) -> Result<(), Failure> {
    line(&format!("\n{}", aligned(&table.head, &table.rows).join("\n")))
}

fn aligned(head: &[&str], rows: &[impl AsRef<[String]>]) -> Vec<String> {
    let head: Vec<String> = head.iter().copied().map(String::from).collect();
    let rows = || [&head[..]].into_iter().chain(rows.iter().map(AsRef::as_ref));
    let width = |column: usize| rows().map(|row| terminal::one_line(&row[column]).chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..head.len()).map(width).collect();
    let line = |row: &[String]| {
        let cells: Vec<String> = row.iter().zip(&widths).map(|(cell, width)| format!("{:width$}", terminal::one_line(cell))).collect();
        cells.join("  ").trim_end().to_owned()
    };
    rows().map(line).collect()
}

/// Like [`table_lines`], without the last column if no row has anything in it.
pub(crate) fn trimmed_table_lines<const N: usize>(mut head: [&str; N], rows: &[[String; N]]) -> Vec<String> {
    if rows.iter().all(|row| row[N - 1].is_empty()) {
        head[N - 1] = "";
    }
    table_lines(head, rows)
}

/// Formats a number of units, or "no limit" for an unlimited SKU.
pub(crate) fn units(number: u64, is_unlimited: bool) -> String {
    if is_unlimited { "no limit".to_owned() } else { number.to_string() }
}

/// A number with its noun, which gets an `s` unless the number is 1.
pub fn counted(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// A buyer's name, or `(buyer erased)` if it is empty. Real names have no spaces, so they cannot be confused with this placeholder.
pub(crate) fn buyer(name: &str) -> String {
    if name.is_empty() { "(buyer erased)" } else { name }.to_owned()
}

/// The value, or `-` if there is none.
pub(crate) fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// Quotes a name if necessary, so that a shell reads it as one argument.
pub fn word(name: &str) -> Cow<'_, str> {
    let is_plain = |c: char| c.is_alphanumeric() || "-._:/@%+,=".contains(c);
    if !name.is_empty() && name.chars().all(is_plain) { name.into() } else { format!("'{}'", name.replace('\'', "'\\''")).into() }
}

fn write(lines: impl FnOnce(&mut io::StdoutLock<'static>) -> io::Result<()>) -> Result<(), Failure> {
    match lines(&mut io::stdout().lock()) {
        // The reader closed the pipe early, as `head` does. That is not an error.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.map_err(Failure::from),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_can_forge_no_line_and_turn_no_column_around() {
        let text = "a\n\u{202e}".to_owned();
        assert_eq!(field_lines(&[("title", text.clone())]), [r"title: a\u000a\u202e"]);
        assert_eq!(table_lines(["A", "B"], &[[text, "b".into()]]), ["A              B", r"a\u000a\u202e  b"]);
    }

    #[test]
    fn escaped_json_has_the_same_value() {
        let value = serde_json::json!({ "\u{9b}": "ü\n\\\u{202e}\u{7f}" });
        let text = terminal::lines(&serde_json::to_string_pretty(&value).unwrap()).into_owned();
        assert_eq!(text, "{\n  \"\\u009b\": \"ü\\n\\\\\\u202e\\u007f\"\n}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), value);
    }

    #[test]
    fn a_printed_name_can_be_pasted_into_a_shell() {
        for name in ["tee-m", "BLK/42", "größe:L", "100%"] {
            assert_eq!(word(name), name);
        }
        assert_eq!([word("42 EU"), word("it's"), word("a&b")], ["'42 EU'", "'it'\\''s'", "'a&b'"]);
    }
}
