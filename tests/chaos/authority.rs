//! The certificate authority of a round with TLS.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::CertificateDer;
use rustls::{ClientConfig, RootCertStore};

/// The nodes' certificate, beside their configuration.
pub const CERTIFICATE_FILE: &str = "cert.pem";
/// Its private key.
pub const KEY_FILE: &str = "key.pem";
/// The authority's own certificate.
pub const AUTHORITY_FILE: &str = "ca.pem";

/// Signs one certificate for all nodes.
#[derive(Debug)]
pub struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    /// Stays for the whole round: a node that starts between the changes of two files would refuse them.
    key: KeyPair,
    hosts: Vec<String>,
    dir: PathBuf,
    /// Trusts this authority and no other.
    pub trust: Arc<ClientConfig>,
}

impl Authority {
    /// Writes all files into `dir`, for nodes at these addresses.
    pub fn create(dir: &Path, hosts: impl Iterator<Item = IpAddr>) -> Result<Authority> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "chaos");
        let (issuer, key) = (CertifiedIssuer::self_signed(params, KeyPair::generate()?)?, KeyPair::generate()?);
        std::fs::write(dir.join(AUTHORITY_FILE), issuer.pem())?;
        std::fs::write(dir.join(KEY_FILE), key.serialize_pem())?;
        let mut roots = RootCertStore::empty();
        roots.add(issuer.der().clone())?;
        let trust = ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
        let mut trust = trust.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth();
        // A resumed session would show the certificate of its first connection.
        trust.resumption = rustls::client::Resumption::disabled();
        let hosts = hosts.map(|host| host.to_string()).collect();
        let authority = Authority { issuer, key, hosts, dir: dir.to_owned(), trust: Arc::new(trust) };
        authority.issue(1)?;
        Ok(authority)
    }

    /// Replaces the nodes' certificate by one with this serial number, and returns it.
    pub fn issue(&self, serial: u64) -> Result<CertificateDer<'static>> {
        let mut params = CertificateParams::new(self.hosts.clone())?;
        params.serial_number = Some(serial.into());
        let certificate = params.signed_by(&self.key, &self.issuer)?;
        super::replace_file(&self.dir.join(CERTIFICATE_FILE), &certificate.pem())?;
        Ok(certificate.der().clone())
    }
}
