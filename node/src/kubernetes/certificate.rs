//! The nodes' certificate in the Secret `NAME-tls`, and the authority in `NAME-ca`, which no other pod gets.
//!
//! The Job renews only a certificate of its own authority. Running nodes use a new one without a restart.

use std::fs;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::Nodes;
use super::api::{Api, Secret};
use super::wait::until;
use crate::init::authority::{self, Authority};
use crate::init::folder::{SECRET, replace};
use crate::limits::{KUBERNETES_CERTIFICATE_LIFE, KUBERNETES_RENEW_BEFORE};

const TLS: &str = "-tls";
const CA: &str = "-ca";
/// The keys of the Secret `NAME-tls`, as cert-manager names them.
pub(super) const AUTHORITY: &str = "ca.crt";
const CERTIFICATE: &str = "tls.crt";
const KEY: &str = "tls.key";

/// Makes or renews the certificate for `names`, if there are any. Then waits until there is a certificate, and copies it to `nodes`.
pub(super) async fn provide(api: &Api, nodes: &Nodes, names: &[String], patience: Option<Duration>) -> Result<(), Failure> {
    if !names.is_empty() && is_due(api, nodes, names).await? {
        issue(api, nodes, names).await?;
    }
    let missing = || Failure::Failed(format!("the Secret {}{TLS} does not exist", api.name));
    until(patience, async || copy(&api.secret(TLS).await?.ok_or_else(missing)?, &[AUTHORITY, CERTIFICATE, KEY], nodes)).await
}

async fn is_due(api: &Api, nodes: &Nodes, names: &[String]) -> Result<bool, Failure> {
    let Some(tls) = api.secret(TLS).await? else { return Ok(true) };
    if api.secret(CA).await?.is_none_or(|own| own.get(authority::CERTIFICATE) != tls.get(AUTHORITY)) {
        return Ok(false);
    }
    copy(&tls, &[CERTIFICATE], nodes)?;
    let file = nodes.file(CERTIFICATE);
    let validity = CertificateDer::from_pem_file(&file).ok().and_then(|der| holdfast_node_listen::validity(&der));
    let lasts = validity.is_some_and(|valid| UNIX_EPOCH + Duration::from_millis(valid.end.0) > SystemTime::now() + KUBERNETES_RENEW_BEFORE);
    Ok(!lasts || !names.iter().all(|name| authority::lists(&file, &name.replace('*', "any"))))
}

async fn issue(api: &Api, nodes: &Nodes, names: &[String]) -> Result<(), Failure> {
    let (now, folder) = (SystemTime::now(), nodes.folder.path());
    // An authority that exists already wins over this one.
    Authority::create(folder, &[], now)?;
    let read = |name| fs::read(nodes.file(name));
    api.create_secret(CA, &[(authority::CERTIFICATE, &read(authority::CERTIFICATE)?), (authority::KEY, &read(authority::KEY)?)]).await?;
    copy(&api.secret(CA).await?.unwrap_or_default(), &[authority::CERTIFICATE, authority::KEY], nodes)?;
    let member = nodes.config.members.first().ok_or_else(|| Failure::Failed("the configuration has no member".into()))?;
    let pair = Authority::open(folder)?.new_pair(member, names, now + KUBERNETES_CERTIFICATE_LIFE, now)?;
    let trusted = read(authority::CERTIFICATE)?;
    api.write_secret(TLS, &[(AUTHORITY, &trusted), (CERTIFICATE, pair.certificate.as_bytes()), (KEY, pair.key.as_bytes())], None).await?;
    output::line(&format!("the nodes' certificate is valid until {}", pair.ends_at))
}

fn copy(secret: &Secret, keys: &[&str], nodes: &Nodes) -> Result<(), Failure> {
    keys.iter().try_for_each(|key| {
        let content =
            secret.get(*key).ok_or_else(|| Failure::Failed(format!("the Secret of the certificate or its authority lacks {key}")))?;
        replace(&nodes.file(key), content, SECRET)
    })
}
