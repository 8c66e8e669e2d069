//! The operator's certificate authority.
//!
//! Its name is made from its key. So the key alone can sign later certificates, without a parser of X.509, and two authorities in one
//! `ca.pem` never have the same name.
//!
//! New keys are P-384. Release 0.8.0 made P-256 keys, and a renewal replaces such a key of a node. The authority signs keys of either kind.
//! Only `holdfast enroll --new-authority` replaces its own key, because every caller must first trust the new one.

use std::ops::Range;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::Args;
use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_process::bounded_file::read_pem;
use holdfast_node_server::config::Member;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, PKCS_ECDSA_P384_SHA384, SerialNumber, date_time_ymd,
};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;

use super::folder::{PUBLIC, SECRET, read, replace, unreadable, write_public, write_secret};
use super::host;
use crate::limits::{AUTHORITY_LIFE, CERTIFICATE_BACKDATED, CERTIFICATE_DAYS, MAX_CERTIFICATE_DAYS};

pub(crate) const CERTIFICATE: &str = "ca.pem";
pub(crate) const KEY: &str = "ca.key";

/// Every certificate lists this name, for a proxy that checks one name for all nodes. It needs no entry in DNS.
pub(crate) const SHARED_NAME: &str = "node.holdfast.internal";

/// The option `--days`.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Life {
    /// Days for which a node's certificate is valid: at most 824.
    #[arg(long, value_name = "N", default_value_t = CERTIFICATE_DAYS, value_parser = clap::value_parser!(u16).range(1..=MAX_CERTIFICATE_DAYS))]
    days: u16,
    /// Seconds instead of days, to test a renewal.
    #[arg(long, hide = true, value_parser = clap::value_parser!(u16).range(1..))]
    certificate_seconds: Option<u16>,
}

impl Life {
    pub(crate) fn end(self, now: SystemTime) -> SystemTime {
        now + self.length()
    }

    pub(crate) fn length(self) -> Duration {
        Duration::from_secs(self.certificate_seconds.map_or(86_400 * u64::from(self.days), u64::from))
    }
}

/// A node's certificate and key, in PEM.
pub(crate) struct Pair {
    pub(crate) certificate: String,
    pub(crate) key: String,
    pub(crate) ends_at: Time,
}

/// Signs the certificates of nodes.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    pub(crate) life: Range<SystemTime>,
}

impl Authority {
    /// Makes a new one, and writes its two files into `folder`. Its `ca.pem` also lists the `earlier` authorities.
    ///
    /// The key comes last. After a crash between the two files, an earlier key still finds its certificate.
    pub(crate) fn create(folder: &Path, earlier: &[u8], now: SystemTime) -> Result<Self, Failure> {
        let (key, ends_at) = (new_key()?, now + AUTHORITY_LIFE);
        let params = valid(own_params(&key), now..ends_at);
        replace(&folder.join(CERTIFICATE), [params.self_signed(&key).map_err(failed)?.pem().as_bytes(), earlier].concat(), PUBLIC)?;
        replace(&folder.join(KEY), key.serialize_pem(), SECRET)?;
        Ok(Self { issuer: Issuer::new(params, key), life: now..ends_at })
    }

    /// Copies the one in `from` into `folder`.
    pub(super) fn copy(folder: &Path, from: &Path) -> Result<Self, Failure> {
        let authority = Self::open(from)?;
        write_public(&folder.join(CERTIFICATE), read(&from.join(CERTIFICATE))?)?;
        write_secret(&folder.join(KEY), read(&from.join(KEY))?)?;
        Ok(authority)
    }

    /// Reads the one in `folder`. Its `ca.pem` may list other authorities too.
    pub(crate) fn open(folder: &Path) -> Result<Self, Failure> {
        Self::open_with(folder, KEY)
    }

    /// The same, if its key has another name there.
    pub(super) fn open_with(folder: &Path, key: &str) -> Result<Self, Failure> {
        let (key, file) = (read_key(&folder.join(key))?, folder.join(CERTIFICATE));
        let pem = read_pem(&file).map_err(|error| unreadable(&file, &error))?;
        let own = CertificateDer::pem_slice_iter(&pem).flatten().find(|der| has_name_of(der, &key));
        let Some(life) = own.and_then(|der| life_in(&der)) else {
            let file = file.display();
            return Err(Failure::Failed(format!("{file} lacks the authority of {KEY}: both must come from one run of `holdfast init`")));
        };
        Ok(Self { issuer: Issuer::new(own_params(&key), key), life })
    }

    /// Whether the first certificate in `pem` names this authority. It checks no signature.
    pub(crate) fn has_issued(&self, pem: &[u8]) -> bool {
        CertificateDer::from_pem_slice(pem).is_ok_and(|der| has_name_of(&der, self.issuer.key()))
    }

    /// A new key for `member`, with its certificate.
    pub(crate) fn new_pair(&self, member: &Member, further: &[String], end: SystemTime, now: SystemTime) -> Result<Pair, Failure> {
        self.sign(&new_key()?, member, further, end, now)
    }

    /// A new key for the load balancer of shops, with its certificate. That lasts as long as the authority, because no node could warn
    /// before its end. It lacks [`SHARED_NAME`], so its key cannot pose as a node.
    pub(crate) fn new_front_pair(&self, name: &str, now: SystemTime) -> Result<Pair, Failure> {
        self.certify(&new_key()?, "Holdfast front".into(), vec![name.into()], now..self.life.end)
    }

    /// A certificate for the hosts of `member` and the `further` names.
    pub(crate) fn sign(
        &self,
        key: &KeyPair,
        member: &Member,
        further: &[String],
        end: SystemTime,
        now: SystemTime,
    ) -> Result<Pair, Failure> {
        let mut names: Vec<String> = [&member.api, &member.admin].map(|address| host::of_address(address).to_owned()).into();
        names.extend_from_slice(further);
        names.push(SHARED_NAME.into());
        names.sort_unstable();
        names.dedup();
        self.certify(key, format!("Holdfast node {}", member.id), names, now..end)
    }

    /// The certificate ends with the authority at the latest, as callers refuse it then.
    fn certify(&self, key: &KeyPair, subject: String, names: Vec<String>, life: Range<SystemTime>) -> Result<Pair, Failure> {
        let end = life.end.min(self.life.end);
        if end <= life.start {
            return Err(Failure::Failed(format!("the authority has ended at {}: check this machine's clock", time(end))));
        }
        let mut params = valid(CertificateParams::new(names).map_err(failed)?, life.start..end);
        params.distinguished_name = called(subject);
        (params.is_ca, params.use_authority_key_identifier_extension) = (IsCa::ExplicitNoCa, true);
        (params.key_usages, params.extended_key_usages) =
            (vec![KeyUsagePurpose::DigitalSignature], vec![ExtendedKeyUsagePurpose::ServerAuth]);
        let certificate = params.signed_by(key, &self.issuer).map_err(failed)?.pem();
        Ok(Pair { certificate, key: key.serialize_pem(), ends_at: time(end) })
    }
}

pub(super) fn new_key() -> Result<KeyPair, Failure> {
    KeyPair::generate_for(&PKCS_ECDSA_P384_SHA384).map_err(failed)
}

/// Whether the key is shorter than a new one.
pub(super) fn is_short(key: &KeyPair) -> bool {
    key.algorithm() == &PKCS_ECDSA_P256_SHA256
}

/// The key for a node's next certificate: its present one, unless that is short.
///
/// Write the key before the certificate. After a crash between the two the certificate is still due, and the next run signs the new key.
pub(crate) fn next_key(key: KeyPair) -> Result<KeyPair, Failure> {
    if is_short(&key) { new_key() } else { Ok(key) }
}

/// Whether the first certificate in `pem` is that of `key`.
pub(crate) fn certifies(pem: &[u8], key: &KeyPair) -> bool {
    let public = key.public_key_raw();
    CertificateDer::from_pem_slice(pem).is_ok_and(|der| der.windows(public.len()).any(|part| part == public))
}

/// Whether half of the life of the certificate in `file` has passed. Also if it cannot be read, or if a wrong clock has dated it ahead.
pub(crate) fn is_due(file: &Path, now: SystemTime) -> bool {
    let life = read_pem(file).ok().and_then(|pem| life_of(&pem));
    life.is_none_or(|life| !(life.start - CERTIFICATE_BACKDATED..life.start + length(&life) / 2).contains(&now))
}

/// When an authority of ours has made the first certificate in `pem`, and when it ends.
pub(crate) fn life_of(pem: &[u8]) -> Option<Range<SystemTime>> {
    life_in(&CertificateDer::from_pem_slice(pem).ok()?)
}

pub(crate) fn length(life: &Range<SystemTime>) -> Duration {
    life.end.duration_since(life.start).unwrap_or_default()
}

fn life_in(der: &[u8]) -> Option<Range<SystemTime>> {
    let valid = holdfast_node_listen::validity(der)?;
    Some(UNIX_EPOCH + Duration::from_millis(valid.start.0) + CERTIFICATE_BACKDATED..UNIX_EPOCH + Duration::from_millis(valid.end.0))
}

/// Whether the certificate in `file` can be read, and lists `name`.
pub(crate) fn lists(file: &Path, name: &str) -> bool {
    read_pem(file).is_ok_and(|pem| is_for(&pem, name))
}

/// Whether the first certificate in `pem` lists `name`.
pub(crate) fn is_for(pem: &[u8], name: &str) -> bool {
    let Ok(der) = CertificateDer::from_pem_slice(pem) else { return false };
    let (Ok(certificate), Ok(name)) = (ParsedCertificate::try_from(&der), ServerName::try_from(name)) else { return false };
    rustls::client::verify_server_name(&certificate, &name).is_ok()
}

/// Errors of the parser are not passed on: they may quote the key.
pub(super) fn read_key(file: &Path) -> Result<KeyPair, Failure> {
    let pem = read_pem(file).map_err(|error| unreadable(file, &error))?;
    let key = str::from_utf8(&pem).ok().and_then(|text| KeyPair::from_pem(text).ok());
    key.ok_or_else(|| Failure::Failed(format!("{} has no private key as `holdfast init` writes it", file.display())))
}

fn own_params(key: &KeyPair) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = called(name_of(key));
    (params.is_ca, params.key_usages) = (IsCa::Ca(BasicConstraints::Constrained(0)), vec![KeyUsagePurpose::KeyCertSign]);
    params
}

/// Never change it: existing authorities have these names.
fn name_of(key: &KeyPair) -> String {
    let digits: Vec<String> = key.public_key_raw().iter().rev().take(8).map(|byte| format!("{byte:02x}")).collect();
    format!("Holdfast authority {}", digits.concat())
}

fn has_name_of(der: &[u8], key: &KeyPair) -> bool {
    let name = name_of(key);
    der.windows(name.len()).any(|part| part == name.as_bytes())
}

fn called(name: String) -> DistinguishedName {
    let mut called = DistinguishedName::new();
    called.push(DnType::CommonName, name);
    called
}

fn valid(mut params: CertificateParams, life: Range<SystemTime>) -> CertificateParams {
    let date = |at: SystemTime| date_time_ymd(1970, 1, 1) + Duration::from_millis(time(at).0);
    (params.not_before, params.not_after) = (date(life.start) - CERTIFICATE_BACKDATED, date(life.end));
    // By default it is a hash of the key, which a renewal keeps. Browsers refuse two certificates with one number.
    params.serial_number = Some(SerialNumber::from_slice(&rand::random::<[u8; 16]>()));
    params
}

/// In whole seconds, as a certificate has it.
fn time(at: SystemTime) -> Time {
    Time(at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs().saturating_mul(1_000))
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn failed(error: rcgen::Error) -> Failure {
    Failure::Failed(format!("cannot make a certificate: {error}"))
}
