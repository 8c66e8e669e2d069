//! The shipped files, fitted to one cluster that takes only TLS and asks for keys.

use holdfast_api::Credential;
use holdfast_node_server::config::Member;

use super::haproxy;
use crate::init::authority::Pair;
use crate::init::folder::{PUBLIC, SECRET};
use crate::init::host;
use crate::init::sync::Synced;

/// Each folder of files, and where they belong.
pub(super) const FOLDERS: [(&str, &str); 6] = [
    ("haproxy", "/etc/haproxy and /etc/systemd/system, and holdfast-settings.json only once"),
    ("keepalived", "/etc/keepalived, once, with the address that the load balancers share"),
    ("prometheus", "/etc/prometheus"),
    ("alertmanager", "/etc/prometheus, once, with your receivers"),
    ("backup", "/etc/holdfast and /etc/systemd/system, for a further backup on a machine without a node"),
    ("webhook", "/etc/holdfast, for a further sender on such a machine"),
];

/// The scripts beside those folders.
pub(super) const SCRIPTS: &str = "On Debian, prepare.sh and install.sh beside these folders do all that.";

const PROMETHEUS: &str = include_str!("shipped/prometheus.yml");
const TARGETS: &str = "    static_configs:\n";

/// What the files say about a cluster.
pub(super) struct Cluster<'a> {
    pub(super) synced: &'a Synced,
    /// The certificate and key with which the load balancer answers shops.
    pub(super) front: Pair,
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
        let texts = [
            ("prepare.sh", include_str!("shipped/prepare.sh").into(), PUBLIC),
            ("install.sh", include_str!("shipped/install.sh").into(), PUBLIC),
            ("haproxy/haproxy.cfg", haproxy::configuration(&self.synced.called, self.shared_name), PUBLIC),
            ("haproxy/haproxy-buyers.service", include_str!("shipped/haproxy-buyers.service").into(), PUBLIC),
            ("haproxy/holdfast-buyers.map", include_str!("shipped/holdfast-buyers.map").into(), PUBLIC),
            ("haproxy/holdfast-settings.json", include_str!("shipped/holdfast-settings.json").into(), PUBLIC),
            ("haproxy/holdfast-shops.pem", [self.front.certificate.as_str(), &self.front.key].concat(), SECRET),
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
        let authorities = ["haproxy/holdfast-ca.pem", "prometheus/holdfast-ca.pem", "backup/backup-ca.pem", "webhook/webhook-ca.pem"];
        let texts = texts.into_iter().map(|(name, text, mode)| (name, text.into_bytes(), mode));
        texts.chain(authorities.map(|name| (name, self.authorities.clone(), PUBLIC))).collect()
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
