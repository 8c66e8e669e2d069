//! The calls to Kubernetes' API server, as the service account of this pod and in its namespace.

use std::collections::BTreeMap;
use std::error::Error;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;
use std::{env, fs};

use axum::body::{Body, to_bytes};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use axum::http::{Method, Request, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Map, Value, json};
use tokio::time::timeout;

use super::wait::until;
use crate::limits::{KUBERNETES_CALL, KUBERNETES_RESPONSE_BYTES};

const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// The entries of a Secret.
pub(super) type Secret = BTreeMap<String, Vec<u8>>;

pub(super) struct Api {
    /// The name of the stateful set.
    pub(super) name: String,
    server: String,
    namespace: String,
    /// How long a call about a Secret or a Job is repeated.
    patience: Duration,
    /// For the Secrets that it writes.
    labels: Value,
    client: Client<HttpsConnector<HttpConnector>, Body>,
}

impl Api {
    pub(super) fn of_this_pod(name: &str, patience: Duration, labels: Value) -> Result<Self, Failure> {
        let (Ok(host), Ok(port)) = (env::var("KUBERNETES_SERVICE_HOST"), env::var("KUBERNETES_SERVICE_PORT")) else {
            return Err(Failure::Usage("this command runs only in a pod, as the Job of the Helm chart".into()));
        };
        let host = if host.parse::<IpAddr>().is_ok_and(|ip| ip.is_ipv6()) { format!("[{host}]") } else { host };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(of_account("ca.crt")?.as_bytes()).flatten());
        let tls = ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
        let tls = tls.with_safe_default_protocol_versions().map_err(|error| Failure::Failed(error.to_string()))?;
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls.with_root_certificates(roots).with_no_client_auth());
        let client = Client::builder(TokioExecutor::new()).build(connector.https_only().enable_http1().build());
        Ok(Self {
            name: name.to_owned(),
            server: format!("https://{host}:{port}"),
            namespace: of_account("namespace")?,
            patience,
            labels,
            client,
        })
    }

    pub(super) async fn stateful_set(&self) -> Result<Value, Failure> {
        Ok(self.call(Method::GET, "apis/apps/v1", &format!("statefulsets/{}", self.name), None, None).await?.unwrap_or_default())
    }

    /// The pods of the nodes.
    pub(super) async fn pods(&self) -> Result<Vec<Value>, Failure> {
        let path = format!("pods?labelSelector=app.kubernetes.io%2Fname%3D{}", self.name);
        let list = self.call(Method::GET, "api/v1", &path, None, None).await?.unwrap_or_default();
        Ok(list["items"].as_array().cloned().unwrap_or_default())
    }

    /// Unlike a deletion, an eviction respects the disruption budget, so it cannot coincide with the drain of another pod's machine. The
    /// uid keeps it from stopping a successor of the same name.
    pub(super) async fn evict(&self, pod: &str, uid: &str) -> Result<(), Failure> {
        let eviction = json!({
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod }, "deleteOptions": { "preconditions": { "uid": uid } },
        });
        self.call(Method::POST, "api/v1", &format!("pods/{pod}/eviction"), Some(&eviction), None).await.map(drop)
    }

    /// For a pod that is unavailable already. The disruption budget would refuse its eviction while a second one is.
    pub(super) async fn delete(&self, pod: &str, uid: &str) -> Result<(), Failure> {
        let options = json!({ "preconditions": { "uid": uid } });
        self.call(Method::DELETE, "api/v1", &format!("pods/{pod}"), Some(&options), None).await.map(drop)
    }

    /// Deletes a Job with its pods, if it exists. Its name is free at once.
    pub(super) async fn delete_job(&self, job: &str) -> Result<(), Failure> {
        let (path, options) = (format!("jobs/{job}"), json!({ "propagationPolicy": "Background" }));
        let delete = async || self.call(Method::DELETE, "apis/batch/v1", &path, Some(&options), Some(StatusCode::NOT_FOUND)).await;
        until(Some(self.patience), delete).await.map(drop)
    }

    /// Reads a Secret. `suffix` follows the name of the stateful set.
    pub(super) async fn secret(&self, suffix: &str) -> Result<Option<Secret>, Failure> {
        let path = format!("secrets/{}{suffix}", self.name);
        let found = self.insist(Method::GET, &path, None, Some(StatusCode::NOT_FOUND)).await?;
        let entry = |(key, value): (&String, &Value)| Some((key.clone(), STANDARD.decode(value.as_str()?).ok()?));
        Ok(found.map(|secret| secret["data"].as_object().into_iter().flatten().filter_map(entry).collect()))
    }

    /// Creates a Secret unless it exists. Returns whether it did.
    pub(super) async fn create_secret(&self, suffix: &str, entries: &[(&str, &[u8])]) -> Result<bool, Failure> {
        self.create_named_secret(&format!("{}{suffix}", self.name), entries).await
    }

    pub(super) async fn create_named_secret(&self, name: &str, entries: &[(&str, &[u8])]) -> Result<bool, Failure> {
        let secret = json!({ "metadata": { "name": name, "labels": self.labels }, "data": encoded(entries) });
        let is_created = self.insist(Method::POST, "secrets", Some(&secret), Some(StatusCode::CONFLICT)).await?.is_some();
        if is_created {
            output::line(&format!("created the Secret {name}"))?;
        }
        Ok(is_created)
    }

    /// Creates a Secret, or changes it in one step: it then has `entries`, and lacks the key `without`.
    pub(super) async fn write_secret(&self, suffix: &str, entries: &[(&str, &[u8])], without: Option<&str>) -> Result<(), Failure> {
        if !self.create_secret(suffix, entries).await? {
            let mut data = encoded(entries);
            data.extend(without.map(|key| (key.to_owned(), Value::Null)));
            let patch = json!({ "metadata": { "labels": self.labels }, "data": data });
            self.insist(Method::PATCH, &format!("secrets/{}{suffix}", self.name), Some(&patch), None).await?;
        }
        Ok(())
    }

    /// Also repeats a call that was forbidden: the Job may start before its Role is in force.
    async fn insist(&self, method: Method, path: &str, body: Option<&Value>, usual: Option<StatusCode>) -> Result<Option<Value>, Failure> {
        until(Some(self.patience), async || self.call(method.clone(), "api/v1", path, body, usual).await).await
    }

    /// One request. Returns `None` for the status `usual`, and fails for any other that is no success.
    async fn call(
        &self,
        method: Method,
        group: &str,
        path: &str,
        body: Option<&Value>,
        usual: Option<StatusCode>,
    ) -> Result<Option<Value>, Failure> {
        let failed = |why: &str| Failure::Failed(format!("Kubernetes: {method} {path}: {why}"));
        let request = Request::builder()
            .method(&method)
            .uri(format!("{}/{group}/namespaces/{}/{path}", self.server, self.namespace))
            // The kubelet replaces the token while the pod runs.
            .header(AUTHORIZATION, format!("Bearer {}", of_account("token")?))
            .header(CONTENT_TYPE, if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" })
            .body(body.map_or_else(Body::empty, |body| body.to_string().into()));
        let exchange = async {
            let (head, body) = self.client.request(request?).await?.into_parts();
            let body = to_bytes(Body::new(body), KUBERNETES_RESPONSE_BYTES).await?;
            Ok::<_, Box<dyn Error>>((head.status, serde_json::from_slice::<Value>(&body)))
        };
        match timeout(KUBERNETES_CALL, exchange).await.map_err(|_| failed("no response"))? {
            Ok((status, Ok(body))) if status.is_success() => Ok(Some(body)),
            Ok((status, Ok(_))) if Some(status) == usual => Ok(None),
            Ok((status, body)) => Err(failed(body.unwrap_or_default()["message"].as_str().unwrap_or(status.as_str()))),
            Err(error) => {
                let causes: Vec<String> =
                    std::iter::successors(Some(&*error), |error| (*error).source()).map(ToString::to_string).collect();
                Err(failed(&causes.join(": ")))
            }
        }
    }
}

fn encoded(entries: &[(&str, &[u8])]) -> Map<String, Value> {
    entries.iter().map(|(key, value)| ((*key).to_owned(), STANDARD.encode(value).into())).collect()
}

fn of_account(name: &str) -> Result<String, Failure> {
    let file = Path::new(ACCOUNT).join(name);
    let text = fs::read_to_string(&file).map_err(|error| Failure::Failed(format!("cannot read {}: {error}", file.display())))?;
    Ok(text.trim().to_owned())
}
