//! `holdfast kubernetes-job`: the Job of the Helm chart, which runs after each installation and upgrade, and its periodic upkeep.
//!
//! Templates may be rendered anywhere and any number of times, so they make no secret and do not decide whether a cluster is new. This
//! program does both, from what exists in the namespace. Each step can be repeated, so a Job that was killed simply starts again.
//!
//! | file | holds |
//! |---|---|
//! | `api` | the calls to Kubernetes' API server |
//! | `secrets` | the cluster's secrets, the record of its founding, and the keys of the other pods |
//! | `certificate` | the authority and the nodes' certificate |
//! | `pods` | whether the cluster is healthy, and the eviction of outdated pods |
//! | `stuck` | the pods that a bad template keeps from starting |
//! | `wait` | waiting, with the reason in the log |

mod api;
mod certificate;
mod pods;
mod secrets;
mod stuck;
mod wait;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use clap::Args;
use holdfast_client::{Client, ClientConfig, Trust};
use holdfast_node_access::limits::ROOT_KEY_LIFE;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::limits::{MEMBER_ATTEMPT, MEMBER_RETRY_FOR};
use holdfast_node_cli::values::read_duration;
use holdfast_node_cli::{key, output};
use holdfast_node_server::check_files;
use holdfast_node_server::config::Config;
use serde_json::Value;
use tempfile::TempDir;

use self::api::Api;
use self::wait::until;
use crate::failure::of_node;
use crate::init::host;

/// The names of the files in a node's pod.
const CONFIG: &str = "cluster.toml";
const ACCESS_SECRET: &str = "access.secret";

/// Create the missing Secrets of the Helm chart, record the founding, and restart the outdated pods one at a time.
#[derive(Debug, Args)]
pub(crate) struct JobArgs {
    /// Name of the stateful set. The names of the Secrets begin with it.
    #[arg(long)]
    name: String,
    /// The nodes' configuration.
    #[arg(long, value_name = "FILE", default_value = CONFIG)]
    config: PathBuf,
    /// A name for the nodes' certificate. Without any, another program must provide the certificate.
    #[arg(long, value_name = "NAME")]
    dns_name: Vec<String>,
    /// A webhook sender that needs a secret.
    #[arg(long, value_name = "NAME")]
    webhook: Vec<String>,
    /// Longest wait for a healthy cluster before each step. The wait for the founding has no limit.
    #[arg(long, value_name = "TIME", value_parser = read_duration)]
    patience: Duration,
    /// Only renew the certificate and restart outdated pods, if a cluster has been founded.
    #[arg(long)]
    upkeep: bool,
    /// Let the upkeep leave outdated pods alone.
    #[arg(long, requires = "upkeep")]
    no_restart: bool,
    /// Only delete this Job, so that a rollback runs it again.
    #[arg(long, value_name = "JOB", conflicts_with = "upkeep")]
    delete: Option<String>,
    /// Record the name in this Secret after the founding, where the chart finds it under any other name.
    #[arg(long, env = "HOLDFAST_JOB_NAME_RECORD", value_name = "SECRET")]
    name_record: Option<String>,
    /// Life of a new certificate.
    #[arg(long, env = "HOLDFAST_JOB_CERTIFICATE_LIFE", value_name = "TIME", default_value = "730d", value_parser = read_duration)]
    certificate_life: Duration,
    /// Labels of the Secrets, as a JSON object.
    #[arg(long, env = "HOLDFAST_JOB_LABELS", value_name = "JSON", default_value = "{}", value_parser = str::parse::<Value>)]
    labels: Value,
}

/// The nodes, and a copy of the files in their pods.
struct Nodes {
    config: Config,
    folder: TempDir,
}

pub(crate) async fn run(args: JobArgs) -> Result<(), Failure> {
    let api = Api::of_this_pod(&args.name, args.patience, args.labels.clone())?;
    if let Some(job) = &args.delete {
        return Box::pin(api.delete_job(job)).await;
    }
    let nodes = Nodes::read(&args.config)?;
    if args.upkeep {
        return Box::pin(keep_up(&api, &nodes, &args)).await;
    }
    let is_founded = secrets::provide(&api, &nodes.file(ACCESS_SECRET)).await?;
    secrets::provide_for_webhooks(&api, &args.webhook).await?;
    // If the Job gave up before the founding, the pods could still found a cluster, and nothing would withdraw their permission.
    let patience = is_founded.then_some(args.patience);
    certificate::provide(&api, &nodes, &args, patience).await?;
    check_files(&nodes.config).map_err(of_node)?;
    let cluster = until(patience, async || {
        pods::healthy(&api, &nodes).await?;
        Ok(nodes.client()?.cluster().await?.cluster_id)
    });
    secrets::record_founding(&api, &cluster.await?).await?;
    if let Some(record) = &args.name_record {
        api.create_named_secret(record, &[("name", args.name.as_bytes())]).await?;
    }
    secrets::provide_keys(&api, &nodes).await?;
    pods::restart_outdated(&api, &nodes, args.patience).await?;
    output::line("all pods are up to date and ready")
}

/// It runs unattended, so it neither permits a new cluster nor brings back a key that was revoked.
async fn keep_up(api: &Api, nodes: &Nodes, args: &JobArgs) -> Result<(), Failure> {
    if !secrets::is_founded(api).await? {
        return output::line("no cluster has been founded yet");
    }
    certificate::provide(api, nodes, args, Some(args.patience)).await?;
    if !args.no_restart && until(Some(args.patience), async || pods::is_any_outdated(api).await).await? {
        secrets::copy_access_secret(api, &nodes.file(ACCESS_SECRET)).await?;
        check_files(&nodes.config).map_err(of_node)?;
        pods::restart_outdated(api, nodes, args.patience).await?;
    }
    output::line("the upkeep is complete")
}

impl Nodes {
    /// Fails for a configuration with which no node would start, so that no pod is stopped for it.
    fn read(config: &Path) -> Result<Self, Failure> {
        let folder = TempDir::new()?;
        fs::write(folder.path().join(CONFIG), Config::read_text(config).map_err(of_node)?)?;
        Ok(Self { config: Config::load(&folder.path().join(CONFIG)).map_err(of_node)?, folder })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// A client with a new operator's key, because a wait may last longer than such a key.
    fn client(&self) -> Result<Client, Failure> {
        let admin = host::urls(&self.config.members, |member| &member.admin);
        let config = ClientConfig::with_api(admin.split(','))
            .and_admin(admin.split(','))
            .and_credential(key::made_from(&self.file(ACCESS_SECRET), SystemTime::now() + ROOT_KEY_LIFE)?)
            .and_trust(Trust::from_pem(&fs::read(self.file(certificate::AUTHORITY))?)?);
        Ok(Client::new(ClientConfig { attempt_timeout: MEMBER_ATTEMPT, retry_for: MEMBER_RETRY_FOR, ..config })?)
    }
}
