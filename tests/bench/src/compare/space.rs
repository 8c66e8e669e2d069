//! What a running cluster takes of memory.

use anyhow::{Context, Result};
use holdfast_harness::proc;

use super::cell::System;
use super::holdfast::Holdfast;

/// Bytes of memory of a node, the mean of all.
pub fn memory(holdfast: &Holdfast) -> Result<f64> {
    let nodes = holdfast.subject(System::Spread)?.watched;
    let kib = nodes.iter().map(|(_, id)| proc::status(*id, "VmRSS")?.parse::<f64>().ok()).sum::<Option<f64>>();
    Ok(kib.context("the kernel reports no resident size")? * 1024.0 / nodes.len() as f64)
}
