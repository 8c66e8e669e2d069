//! Reads a file into memory, up to a bound: a wrong path may name a backup, or a device without an end.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use crate::limits::MAX_PEM_BYTES;

/// The bytes of a file that has at most `limit`.
pub fn read(file: &Path, limit: usize) -> io::Result<Vec<u8>> {
    read_from(File::open(file)?, limit)
}

/// Like [`read`], for any source. The error for a longer one is of the kind `FileTooLarge`.
pub fn read_from(source: impl Read, limit: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take(limit as u64 + 1).read_to_end(&mut bytes)? > limit {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, format!("it has more than {limit} bytes")));
    }
    Ok(bytes)
}

/// Reads a file of certificates or keys, without the byte order mark of Windows tools.
pub fn read_pem(file: &Path) -> io::Result<Vec<u8>> {
    let bytes = read(file, MAX_PEM_BYTES)?;
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_without_an_end_is_refused() {
        assert_eq!(read_from(&b"abc"[..], 3).unwrap(), b"abc");
        assert_eq!(read_from(io::repeat(0), 3).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
    }
}
