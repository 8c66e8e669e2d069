//! The steps of the membership reconciler, as the leader logs them: each line comes just before the entry that it announces.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use anyhow::{Context, Result};
use tokio::time::sleep;

use super::limits::LOG_LOOK;

const STEP: &str = "changing the members: ";

/// The log of a leader, from one moment on.
#[derive(Debug)]
pub(super) struct Steps {
    log: File,
    text: String,
}

impl Steps {
    pub(super) fn from_now_on(log: &Path) -> Result<Steps> {
        let mut log = File::open(log).with_context(|| format!("cannot open {}", log.display()))?;
        log.seek(SeekFrom::End(0))?;
        Ok(Steps { log, text: String::new() })
    }

    /// Returns when step `number` is announced, counted from 1, with its text. Cancel safe.
    pub(super) async fn reached(&mut self, number: usize) -> Result<String> {
        loop {
            let mut more = Vec::new();
            self.log.read_to_end(&mut more)?;
            self.text.push_str(&String::from_utf8_lossy(&more));
            let whole = self.text.rfind('\n').unwrap_or(0);
            if let Some(step) = self.text[..whole].split(STEP).nth(number) {
                return Ok(step.lines().next().unwrap_or_default().to_owned());
            }
            sleep(LOG_LOOK).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn steps_count_from_the_moment_on_and_only_as_whole_lines() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("node.log");
        let mut log = File::create(&path).unwrap();
        writeln!(log, "INFO {STEP}an earlier one").unwrap();
        let mut steps = Steps::from_now_on(&path).unwrap();
        write!(log, "INFO other\nINFO {STEP}one\nINFO {STEP}tw").unwrap();
        assert_eq!(steps.reached(1).await.unwrap(), "one");
        assert!(tokio::time::timeout(Duration::from_millis(20), steps.reached(2)).await.is_err());
        writeln!(log, "o").unwrap();
        assert_eq!(steps.reached(2).await.unwrap(), "two");
    }
}
