//! What a running cluster takes of memory and disk.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use anyhow::{Context, Result};
use holdfast_harness::{files, proc};

use super::cell::System;
use super::holdfast::Holdfast;

/// Bytes of a block in a file's metadata, whatever the file system's own.
const BLOCK_BYTES: u64 = 512;

/// Bytes of memory of a node, the mean of all.
pub fn memory(holdfast: &Holdfast) -> Result<f64> {
    let nodes = holdfast.subject(System::Spread)?.watched;
    let kib = nodes.iter().map(|(_, id)| proc::status(*id, "VmRSS")?.parse::<f64>().ok()).sum::<Option<f64>>();
    Ok(kib.context("the kernel reports no resident size")? * 1024.0 / nodes.len() as f64)
}

/// Bytes that files under `dir` take of the disk.
pub fn disk(dir: &Path) -> Result<f64> {
    files::below(dir)?.iter().map(|file| Ok((fs::metadata(file)?.blocks() * BLOCK_BYTES) as f64)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_all_directories_are_summed() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("in")).unwrap();
        fs::write(dir.path().join("in/file"), [1; 10_000]).unwrap();
        assert!(disk(dir.path()).unwrap() >= 10_000.0);
    }
}
