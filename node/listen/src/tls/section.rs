//! `[tls]`: encryption of the api and admin listeners.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Encryption of the api and admin listeners.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TlsSection {
    /// PEM file with the node's certificate and then the intermediate ones, relative to the configuration file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<PathBuf>,
    /// PEM file with the certificate's private key, relative to the configuration file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<PathBuf>,
    /// Whether plain HTTP is refused.
    pub only: bool,
    /// Whether the operator has declared the network private, so that the listeners may take plain HTTP off loopback.
    pub private_network: bool,
}
