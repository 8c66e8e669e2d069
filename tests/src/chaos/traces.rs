//! Searches feeds, backups and directories for the names of erased buyers.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use holdfast_client::oracle::text_in;
use memchr::memmem;

use crate::files;

/// The start of the name of every buyer that is to be erased.
pub const PREFIX: &str = "guest-no-";

const DIGITS: usize = 5;

/// The name of such a buyer. All are equally long, so none contains another.
pub fn name(number: usize) -> String {
    format!("{PREFIX}{number:0DIGITS$}")
}

/// One of the `erased` names that occurs in `bytes`.
pub fn find<'a>(bytes: &[u8], erased: &'a [String]) -> Option<&'a str> {
    let mut names = memmem::find_iter(bytes, PREFIX).filter_map(|at| bytes.get(at..at + PREFIX.len() + DIGITS));
    names.find_map(|name| text_in(name, erased.iter().map(String::as_str)))
}

/// The files below `dir` that have one of these names. A running node may delete a file meanwhile.
pub async fn files_with(dir: &Path, erased: &[String]) -> Result<Vec<PathBuf>> {
    let (dir, erased) = (dir.to_owned(), erased.to_vec());
    let has_one = move |file: &PathBuf| std::fs::read(file).is_ok_and(|bytes| find(&bytes, &erased).is_some());
    tokio::task::spawn_blocking(move || Ok(files::below(&dir)?.into_iter().filter(has_one).collect())).await?
}

/// Fails if a backup has one of these names, or does not even show those of the buyers that came later.
pub fn ensure_none_in(backup: &Path, erased: &[String]) -> Result<()> {
    let bytes = std::fs::read(backup)?;
    let found = find(&bytes, erased);
    ensure!(found.is_none(), "I5: {} has the erased {found:?}", backup.display());
    ensure!(erased.is_empty() || memmem::find(&bytes, PREFIX.as_bytes()).is_some(), "no name can be read in {}", backup.display());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_erased_names_are_found() {
        let dir = tempfile::tempdir().unwrap();
        let (file, erased) = (dir.path().join("page"), [name(1), name(12)]);
        std::fs::write(&file, format!("{}\0card-of-{}{PREFIX}", name(120), name(12))).unwrap();
        assert_eq!(files_with(dir.path(), &erased).await.unwrap(), std::slice::from_ref(&file));
        assert!(files_with(dir.path(), &erased[..1]).await.unwrap().is_empty());
        assert!(ensure_none_in(&file, &erased).is_err() && ensure_none_in(&file, &erased[..1]).is_ok());
        std::fs::write(&file, "compressed").unwrap();
        assert!(ensure_none_in(&file, &erased).is_err());
    }
}
