//! The library that nodes load if a test has built one. It gives each node a source address of its own, by which a proxy knows the caller of
//! an encrypted connection.

use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use tokio::process::Command;

use super::Cluster;

/// Node *n* calls from the address *n* in this part of the loopback network.
const SOURCES: Ipv4Addr = Ipv4Addr::new(127, 0, 1, 0);

/// The node that calls from this address.
pub fn caller(source: IpAddr) -> Option<u64> {
    let IpAddr::V4(source) = source else { return None };
    source.to_bits().checked_sub(SOURCES.to_bits()).map(u64::from)
}

impl Cluster {
    /// Path of the library.
    pub fn library(&self) -> PathBuf {
        self.dir().join("surroundings.so")
    }

    pub(super) fn surround(&self, id: u64, command: &mut Command) {
        if self.library().exists() {
            let source = Ipv4Addr::from_bits(SOURCES.to_bits().saturating_add(u32::try_from(id).unwrap_or(u32::MAX)));
            command.env("LD_PRELOAD", self.library()).env("SOURCE_ADDRESS", source.to_string());
        }
    }
}
