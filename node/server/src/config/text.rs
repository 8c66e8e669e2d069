//! Reads text files as people and their editors save them.
//!
//! Windows tools write byte order marks and UTF-16, and hide file extensions. Word processors replace quotation marks, hyphens and spaces
//! by others that look the same. Unambiguous input is accepted. Otherwise the error names the cause.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;

/// The byte order mark, which Windows tools put at the start of UTF-8 text.
pub(super) const MARK: char = '\u{feff}';

/// Reads a text file in UTF-8, or in UTF-16 with a byte order mark.
///
/// A byte order mark before UTF-8 stays in the text, because earlier releases read it as part of a secret, and all nodes must agree.
pub(super) fn read(file: &Path) -> io::Result<String> {
    let bytes = bounded_file::read(file, MAX_SMALL_FILE_BYTES).map_err(|error| explained(file, error))?;
    let damaged = |_| invalid("it is damaged UTF-16: save the file as UTF-8".into());
    match &bytes[..] {
        [0xff, 0xfe, rest @ ..] => String::from_utf16le(rest).map_err(damaged),
        [0xfe, 0xff, rest @ ..] => String::from_utf16be(rest).map_err(damaged),
        _ => String::from_utf8(bytes).map_err(|error| {
            let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
            let line = String::from_utf8_lossy(good).matches('\n').count() + 1;
            invalid(format!("line {line} has a character that is not in UTF-8: save the file as UTF-8"))
        }),
    }
}

/// Reads a configuration: a text without a byte order mark, whose lines end with a line feed.
pub(super) fn read_lines(file: &Path) -> io::Result<String> {
    let text = read(file)?;
    let text = text.strip_prefix(MARK).unwrap_or(&text);
    // Old editors end lines with a carriage return alone.
    Ok(if text.contains('\n') { text.to_owned() } else { text.replace('\r', "\n") })
}

fn invalid(reason: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

/// Adds what the user can do about an error.
fn explained(file: &Path, error: io::Error) -> io::Error {
    let reason = match error.kind() {
        io::ErrorKind::NotFound => {
            let Some(other) = namesake(file) else { return error };
            format!("it does not exist, but {} does: rename that file", other.display())
        }
        io::ErrorKind::IsADirectory => format!("it is a directory: name a file, such as {}", file.join("cluster.toml").display()),
        _ => return error,
    };
    io::Error::new(error.kind(), reason)
}

/// A file beside `file` whose name differs only in case, blanks or an appended `.txt`.
fn namesake(file: &Path) -> Option<PathBuf> {
    let plain = |name: &str| name.trim().to_lowercase().trim_end_matches(".txt").to_owned();
    let wanted = plain(file.file_name()?.to_str()?);
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let names = fs::read_dir(folder).ok()?.flatten().map(|entry| entry.file_name());
    names.filter(|name| name.to_str().is_some_and(|name| plain(name) == wanted)).min().map(|name| file.with_file_name(name))
}

/// Finds the first character of `line` that only looks like ASCII, and says what to write instead. `None` if there is none.
pub(super) fn lookalike(line: &str) -> Option<String> {
    // A comment may contain anything.
    line.split('#').next()?.chars().find_map(|found| {
        let code = u32::from(found);
        Some(match found {
            '“' | '”' | '„' | '‟' | '«' | '»' | '″' => format!("write \" instead of {found}"),
            '‘' | '’' | '‚' | '‛' | '‹' | '›' | '′' | '´' | '`' => format!("write ' instead of {found}"),
            '‐'..='―' | '−' => format!("write - instead of {found}"),
            // The wide forms of visible ASCII, as Asian keyboards write them.
            '！'..='～' => format!("write {} instead of {found}", char::from_u32(code - 0xfee0)?),
            '\t' => return None,
            _ if found.is_whitespace() && !found.is_ascii() => format!("write a plain space instead of the character U+{code:04X}"),
            _ if found.is_control() || ('\u{200b}'..='\u{200f}').contains(&found) || ['\u{ad}', '\u{2060}', MARK].contains(&found) => {
                format!("remove the invisible character U+{code:04X}")
            }
            _ => return None,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(name: &str, bytes: &[u8]) -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(name), bytes).unwrap();
        let file = folder.path().join("cluster.toml");
        (folder, file)
    }

    fn utf16(text: &str, write: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(write).collect()
    }

    #[test]
    fn a_text_is_the_same_in_every_encoding_that_names_itself() {
        let text = "a = 'ä€😀'\r\nb = 1\n";
        let marked = format!("{MARK}{text}");
        for bytes in [text.into(), marked.clone().into_bytes(), utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes)] {
            let (_folder, file) = file("cluster.toml", &bytes);
            assert_eq!(read_lines(&file).unwrap(), text);
        }
        let (_folder, old) = file("cluster.toml", b"a = 1\rb = 2\r");
        assert_eq!(read_lines(&old).unwrap(), "a = 1\nb = 2\n");
    }

    #[test]
    fn a_file_that_cannot_be_read_says_why() {
        let (_folder, latin) = file("cluster.toml", b"a = 1\n# K\xf6ln\n");
        assert_eq!(read(&latin).unwrap_err().to_string(), "line 2 has a character that is not in UTF-8: save the file as UTF-8");
        let (_folder, odd) = file("cluster.toml", b"\xff\xfea");
        assert!(read(&odd).unwrap_err().to_string().starts_with("it is damaged UTF-16"));
        for name in ["cluster.toml.txt", "Cluster.toml", "cluster.toml "] {
            let (folder, wanted) = file(name, b"");
            let told = read(&wanted).unwrap_err().to_string();
            assert_eq!(told, format!("it does not exist, but {} does: rename that file", folder.path().join(name).display()));
        }
        let (folder, _) = file("cluster.toml", b"");
        assert!(read(folder.path()).unwrap_err().to_string().starts_with("it is a directory: name a file, such as "));
        assert!(read(&folder.path().join("other.toml")).unwrap_err().to_string().contains("No such file"));
    }

    #[test]
    fn a_character_that_only_looks_right_is_named() {
        for (line, told) in [
            ("name = “shop”", "write \" instead of “"),
            ("name = ‘shop’", "write ' instead of ‘"),
            ("request–ttl = 1", "write - instead of –"),
            ("weight ＝ 1", "write = instead of ＝"),
            ("weight =\u{a0}1", "write a plain space instead of the character U+00A0"),
            ("weight = \u{200b}1", "remove the invisible character U+200B"),
            ("\u{1a}", "remove the invisible character U+001A"),
        ] {
            assert_eq!(lookalike(line).as_deref(), Some(told));
        }
        assert_eq!(lookalike("\tname = \"Köln\" # “so”"), None);
    }
}
