//! The shipped files, fitted to one cluster that takes only TLS and asks for keys.

use holdfast_api::Credential;
use holdfast_node_cli::deploy::servers;
use holdfast_node_server::config::Member;

use crate::init::folder::{PUBLIC, SECRET};
use crate::init::host;
use crate::init::sync::Synced;

/// Each folder of files, and where they belong.
pub(super) const FOLDERS: [(&str, &str); 6] = [
    ("nginx", "/etc/nginx, and holdfast.conf in its conf.d"),
    ("keepalived", "/etc/keepalived, once, with the address that the load balancers share"),
    ("prometheus", "/etc/prometheus"),
    ("alertmanager", "/etc/prometheus, once, with your receivers"),
    ("backup", "/etc/holdfast, and the units in /etc/systemd/system"),
    ("webhook", "/etc/holdfast"),
];

/// The scripts beside those folders.
pub(super) const SCRIPTS: &str = "On Debian, prepare.sh and install.sh beside these folders do all that.";

/// What no installed file can do, because nginx allows only one block `events`.
pub(super) const RAISE_CONNECTIONS: &str = "Set `worker_connections 16384` and `worker_rlimit_nofile 20000` in nginx.conf. With Debian's 768, a few hundred open pages stop all orders.";

const PROMETHEUS: &str = include_str!("shipped/prometheus.yml");
const TARGETS: &str = "    static_configs:\n";
/// A line that the `server` of both nginx files has.
const IN_SERVER: &str = "    proxy_http_version 1.1;\n";

/// What the files say about a cluster.
pub(super) struct Cluster<'a> {
    pub(super) synced: &'a Synced,
    pub(super) server_name: &'a str,
    /// A name that all certificates list.
    pub(super) shared_name: &'a str,
    pub(super) authorities: Vec<u8>,
    pub(super) keys: Keys,
}

/// The key of each program.
pub(super) struct Keys {
    pub(super) prometheus: Credential,
    pub(super) backups: Credential,
    pub(super) webhooks: Credential,
}

impl Cluster<'_> {
    /// Path, content and permissions of each file. Each program gets its own copy of the authorities: it may run anywhere, as any user.
    pub(super) fn files(&self) -> Vec<(&'static str, Vec<u8>, u32)> {
        let balancer = self.nginx(include_str!("shipped/holdfast.conf")).replace("stock.example", self.server_name);
        let texts = [
            ("prepare.sh", include_str!("shipped/prepare.sh").into(), PUBLIC),
            ("install.sh", include_str!("shipped/install.sh").into(), PUBLIC),
            ("nginx/holdfast.conf", balancer, PUBLIC),
            ("nginx/shop.conf", self.nginx(include_str!("shipped/shop.conf")), PUBLIC),
            ("nginx/holdfast-servers.conf", servers(&self.synced.list) + "\n", PUBLIC),
            ("keepalived/keepalived.conf", include_str!("shipped/keepalived.conf").into(), PUBLIC),
            ("alertmanager/alertmanager.yml", include_str!("shipped/alertmanager.yml").into(), PUBLIC),
            ("prometheus/prometheus.yml", self.prometheus(), PUBLIC),
            ("prometheus/alerts.yml", include_str!("shipped/alerts.yml").into(), PUBLIC),
            ("prometheus/holdfast.key", format!("{}\n", self.keys.prometheus.reveal()), SECRET),
            ("backup/holdfast-backup.service", include_str!("shipped/holdfast-backup.service").into(), PUBLIC),
            ("backup/holdfast-restic.service", include_str!("shipped/holdfast-restic.service").into(), PUBLIC),
            ("backup/backup.env", self.environment("backup", &self.keys.backups), SECRET),
            ("webhook/webhook.env", self.environment("webhook", &self.keys.webhooks), SECRET),
        ];
        let authorities = ["nginx/holdfast-ca.pem", "prometheus/holdfast-ca.pem", "backup/backup-ca.pem", "webhook/webhook-ca.pem"];
        let texts = texts.into_iter().map(|(name, text, mode)| (name, text.into_bytes(), mode));
        texts.chain(authorities.map(|name| (name, self.authorities.clone(), PUBLIC))).collect()
    }

    fn nginx(&self, shipped: &str) -> String {
        let tls = format!(
            "    # nginx checks one name for all nodes. The file lies beside nginx.conf.
    proxy_ssl_verify on;
    proxy_ssl_trusted_certificate holdfast-ca.pem;
    proxy_ssl_name {};

{IN_SERVER}",
            self.shared_name
        );
        shipped.replace("proxy_pass http://holdfast", "proxy_pass https://holdfast").replace(IN_SERVER, &tls)
    }

    fn prometheus(&self) -> String {
        // The shipped file's first paragraph is for an operator who edits it.
        let body = PROMETHEUS.split_once("\n\n").map_or(PROMETHEUS, |(_, body)| body);
        let settings = body.split_once(TARGETS).map_or(body, |(settings, _)| settings);
        let target = |member: &Member| format!("      - targets: [{:?}]\n        labels: {{ node: \"{}\" }}\n", member.admin, member.id);
        let targets: String = self.synced.members.iter().map(target).collect();
        format!(
            "# Written by `holdfast deploy all`. Run it again when members have changed. Files are named relative to this one.

{settings}    scheme: https
    tls_config: {{ ca_file: holdfast-ca.pem }}
    authorization: {{ credentials_file: holdfast.key }}
{TARGETS}{targets}"
        )
    }

    fn environment(&self, program: &str, key: &Credential) -> String {
        format!(
            "# Written by `holdfast deploy all`. Run it again when members have changed.
HOLDFAST_API={}
HOLDFAST_ADMIN={}
HOLDFAST_CA=/etc/holdfast/{program}-ca.pem
HOLDFAST_KEY={}
",
            host::urls(&self.synced.called, |member| &member.api),
            host::urls(&self.synced.called, |member| &member.admin),
            key.reveal()
        )
    }
}
