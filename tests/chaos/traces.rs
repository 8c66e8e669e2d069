//! Searches backups and directories for the names of erased buyers.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use holdfast_workload::past::{GUEST, name_in};
use memchr::memmem;

use crate::files;

/// The files below `dir` that have one of these names. A running node may delete a file meanwhile.
pub async fn files_with(dir: &Path, erased: &[String]) -> Result<Vec<PathBuf>> {
    let (dir, erased) = (dir.to_owned(), erased.to_vec());
    let has_one = move |file: &PathBuf| std::fs::read(file).is_ok_and(|bytes| name_in(&bytes, &erased).is_some());
    tokio::task::spawn_blocking(move || Ok(files::below(&dir)?.into_iter().filter(has_one).collect())).await?
}

/// Fails if a backup has one of these names, or does not even show those of the buyers that came later.
pub fn ensure_none_in(backup: &Path, erased: &[String]) -> Result<()> {
    let bytes = std::fs::read(backup)?;
    let found = name_in(&bytes, erased);
    ensure!(found.is_none(), "I5: {} has the erased {found:?}", backup.display());
    // Other workloads erase buyers too, and may run without guests.
    let has_guests = erased.iter().any(|name| name.starts_with(GUEST));
    ensure!(!has_guests || memmem::find(&bytes, GUEST.as_bytes()).is_some(), "no name can be read in {}", backup.display());
    Ok(())
}

#[cfg(test)]
mod tests {
    use holdfast_workload::past::guest_name as name;

    use super::*;

    #[tokio::test]
    async fn only_erased_names_are_found() {
        let dir = tempfile::tempdir().unwrap();
        let (file, erased) = (dir.path().join("page"), [name(1), name(12)]);
        std::fs::write(&file, format!("{}\0card-of-{}{GUEST}", name(120), name(12))).unwrap();
        assert_eq!(files_with(dir.path(), &erased).await.unwrap(), std::slice::from_ref(&file));
        assert!(files_with(dir.path(), &erased[..1]).await.unwrap().is_empty());
        assert!(ensure_none_in(&file, &erased).is_err() && ensure_none_in(&file, &erased[..1]).is_ok());
        std::fs::write(&file, "compressed").unwrap();
        assert!(ensure_none_in(&file, &erased).is_err());
        assert!(ensure_none_in(&file, &["fan".to_owned()]).is_ok());
    }
}
