//! What `dev` adds for the tests of a shop: a clock, webhooks, keys, its own address, and a description of the cluster for a program.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clap::Args;
use holdfast_api::{AccessMode, AccessRole, Credential, NewKey, PatchAccess};
use holdfast_client::{Client, ClientConfig};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::webhook::Forwarder;
use holdfast_node_process::log::{self, LogSection};
use serde_json::{Value, json};
use tokio::net::{TcpListener, UnixStream};
use tokio_util::sync::CancellationToken;

use super::layout::{Layout, write_private};
use super::shop::Front;
use super::{Services, clock};
use crate::limits::DEV_PATIENCE;

/// The files of `--keys`, beside the logs.
pub(super) const SHOP_KEY: &str = "shop.key";
pub(super) const OPERATOR_KEY: &str = "operator.key";

/// The options for tests.
#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(super) struct KitArgs {
    /// Let `POST /clock/advance` at the base port move the time of this temporary cluster forward.
    #[arg(long, conflicts_with_all = ["data", "demo", "restart"])]
    pub(super) test_clock: bool,
    /// With --webhook: post the events refund-due too. That is the default.
    #[arg(long, requires = "webhook")]
    webhook_refunds: bool,
    /// Post every event to this address, signed with the secret in the file `webhook.secret` beside the logs.
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,
    /// Require keys. Those of a shop and an operator are in the JSON, and in `shop.key` and `operator.key` beside the logs.
    /// Not with --demo.
    #[arg(long, conflicts_with = "demo")]
    pub(super) keys: bool,
    /// Stop when standard input closes, so that the cluster does not outlive the program that started it.
    #[arg(long)]
    pub(super) stop_on_stdin_close: bool,
}

/// These parts before the cluster is ready.
pub(super) struct Kit {
    /// The endpoint's listener, and a socket to each node.
    pub(super) clock: Option<(TcpListener, Vec<UnixStream>)>,
    pub(super) front: Option<Front>,
    /// The sender and its secret.
    webhook: Option<(Forwarder, String)>,
    keys: bool,
}

impl Kit {
    /// Checks the options, so that a mistake is reported before a node starts.
    pub(super) fn prepare(args: &KitArgs, layout: &Layout) -> Result<Self, Failure> {
        let webhook = args.webhook.as_deref().map(|url| forwarder(url, layout)).transpose()?;
        Ok(Self { clock: None, front: None, webhook, keys: args.keys })
    }

    /// Starts the parts in `services`, and returns the description of the cluster.
    pub(super) async fn start(self, layout: &Layout, services: &mut Services) -> Result<Value, Failure> {
        let (api, admin, operator_key) = (layout.urls(|node| &node.api), layout.urls(|node| &node.admin), layout.operator_key());
        let mut described = json!({ "api": api, "admin": admin, "dir": layout.dir().to_string_lossy() });
        let config = ClientConfig { attempt_timeout: DEV_PATIENCE, ..ClientConfig::default() };
        let client = Client::new(config.and_admin(admin).and_credential(operator_key.clone()))?;
        if self.keys {
            let mode = PatchAccess { mode: Some(AccessMode::Keys), ..PatchAccess::default() };
            // Together, because each call waits for seconds until all nodes have the new policy.
            let required = async { Ok(client.patch_access_info(&mode).await?) };
            let (shop_key, _) = tokio::try_join!(Box::pin(shop_key(&client, layout)), Box::pin(required))?;
            described["shop_key"] = shop_key.into();
            if let Some(key) = operator_key.as_ref().map(Credential::reveal) {
                write_private(&layout.dir().join(OPERATOR_KEY), &format!("{key}\n"))?;
                described["operator_key"] = key.into();
            }
        }
        if let Some(front) = self.front {
            let (address, server) = front.open(layout);
            described["shop"] = address.into();
            services.spawn(async move { Ok(server.await?) });
        }
        if let Some((listener, nodes)) = self.clock {
            let url = format!("http://127.0.0.1:{}{}", layout.base_port(), clock::PATH);
            layout.say(&format!("test clock: {url}"))?;
            described["clock"] = url.into();
            services.spawn(clock::serve(listener, nodes, client.clone()));
        }
        if let Some((forwarder, secret)) = self.webhook {
            described["webhook_secret"] = secret.into();
            let cursor = layout.dir().join("webhook.cursor");
            services.spawn_local(async move {
                let ended = Box::pin(forwarder.run(&client, &cursor, CancellationToken::new())).await;
                ended.map_err(|failure| Failure::Failed(format!("no more webhooks are sent: {failure}")))
            });
        }
        Ok(described)
    }
}

/// A cluster shows a key only once, so one with `--data` finds it in its file.
async fn shop_key(client: &Client, layout: &Layout) -> Result<String, Failure> {
    let file = layout.dir().join(SHOP_KEY);
    if !file.exists() {
        let given = client.create_key_info(&NewKey::new("shop", AccessRole::Shop)).await?;
        write_private(&file, &format!("{}\n", given.key.reveal()))?;
    }
    Ok(fs::read_to_string(&file)?.trim().to_owned())
}

fn forwarder(url: &str, layout: &Layout) -> Result<(Forwarder, String), Failure> {
    let file = layout.dir().join("webhook.secret");
    if !file.exists() {
        write_private(&file, &format!("whsec_{}\n", STANDARD.encode(rand::random::<[u8; 32]>())))?;
    }
    let secret = fs::read_to_string(&file)?.trim().to_owned();
    let forwarder = Forwarder::new(url, &secret)?;
    // The sender logs the requests that the receiver refuses.
    log::start(&LogSection::default(), &[]).map_err(Failure::Failed)?;
    layout.say(&format!("secret of webhooks: {}", file.display()))?;
    Ok((forwarder, secret))
}
