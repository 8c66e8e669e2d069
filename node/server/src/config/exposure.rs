//! What a node needs before it listens off loopback: a cluster secret, keys, and TLS or a private network.
//!
//! Only a start and `config check` ask for these. Commands that open no port, such as `restore`, read any file.
//!
//! The file cannot tell whether the cluster's mode is `keys`. So it needs only an access secret, and the gate checks the mode.

use std::path::Path;

use holdfast_api::address::is_loopback;

use super::{Config, ConfigError};

const CLUSTER_SECRET: &str = "a cluster secret: name a file of `openssl rand -hex 32` in cluster.secret_file, or set HOLDFAST_CLUSTER_SECRET. To \
                              add one to a running cluster, stop all nodes first";
const KEYS: &str = "keys: name the file of `holdfast access init` in access.secret_file, and set access.required = true. In a running \
                    cluster, give its callers keys first: docs/operating/access.md";
const TLS: &str = "TLS: set tls.certificate, tls.key and tls.only = true. If nobody else can read the traffic of its callers, set \
                   tls.private_network = true instead";

impl Config {
    /// Whether other machines may reach a listener of a member.
    pub fn is_exposed(&self) -> bool {
        self.exposed(true).is_some()
    }

    /// Fails if a node would be open to the network. The error names all that is missing, because one cure needs a full stop.
    pub fn require_protection(&self, file: &Path) -> Result<(), ConfigError> {
        let Some(address) = self.exposed(true) else { return Ok(()) };
        let takes_plain_http = !self.tls.only && !self.tls.private_network && self.exposed(false).is_some();
        let needs = [(self.cluster.secret.is_none(), CLUSTER_SECRET), (self.access.secret_file.is_none(), KEYS), (takes_plain_http, TLS)];
        let missing: Vec<_> = needs.into_iter().filter_map(|(is_missing, cure)| is_missing.then_some(cure)).collect();
        if missing.is_empty() { Ok(()) } else { Err(ConfigError::Exposed { file: file.into(), address, missing }) }
    }

    /// The first address off loopback at which a member listens for callers, or `with_peers` for anybody.
    fn exposed(&self, with_peers: bool) -> Option<String> {
        if let Some(host) = self.cluster.bind_host {
            return (!host.is_loopback()).then(|| host.to_string());
        }
        let callers = self.members.iter().flat_map(|member| [&member.api, &member.admin]);
        let peers = self.members.iter().filter(|_| with_peers).map(|member| &member.peer);
        callers.chain(peers).find(|address| !is_loopback(address)).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCAL: [&str; 3] = ["127.0.0.1:1", "localhost:2", "[::1]:3"];
    const REMOTE: [&str; 3] = ["10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3"];
    const SECRETS: &str = "cluster.secret = '0123456789abcdef'\naccess.secret_file = 'access.secret'\n";

    fn check([api, admin, peer]: [&str; 3], settings: &str) -> Result<(), ConfigError> {
        let file = Path::new("cluster.toml");
        let text = format!("{settings}\n[[members]]\nid = 1\napi = '{api}'\nadmin = '{admin}'\npeer = '{peer}'");
        Config::parse(file, &text).unwrap().require_protection(file)
    }

    fn missing(addresses: [&str; 3], settings: &str) -> Vec<&'static str> {
        match check(addresses, settings) {
            Ok(()) => Vec::new(),
            Err(ConfigError::Exposed { missing, .. }) => missing,
            Err(other) => panic!("{other}"),
        }
    }

    #[test]
    fn the_members_alone_are_enough_only_on_loopback() {
        check(LOCAL, "").unwrap();
        check(REMOTE, "cluster.bind_host = '127.0.0.1'").unwrap();
        for (addresses, settings) in [
            (REMOTE, ""),
            (LOCAL, "cluster.bind_host = '0.0.0.0'"),
            (LOCAL, "cluster.bind_host = '::'"),
            (["0.0.0.0:1", LOCAL[1], LOCAL[2]], ""),
            ([LOCAL[0], "node-1:2", LOCAL[2]], ""),
        ] {
            assert_eq!(missing(addresses, settings), [CLUSTER_SECRET, KEYS, TLS], "{addresses:?} {settings}");
        }
        assert_eq!(missing([LOCAL[0], LOCAL[1], REMOTE[2]], ""), [CLUSTER_SECRET, KEYS]);
    }

    #[test]
    fn plain_http_needs_a_private_network_which_replaces_no_secret() {
        let certificate = format!("{SECRETS}tls.certificate = 'cert.pem'\ntls.key = 'key.pem'\n");
        assert_eq!(missing(REMOTE, &certificate), [TLS]);
        check(REMOTE, &format!("{certificate}tls.only = true")).unwrap();
        check(REMOTE, &format!("{SECRETS}tls.private_network = true")).unwrap();
        assert_eq!(missing(REMOTE, "tls.private_network = true"), [CLUSTER_SECRET, KEYS]);
    }

    #[test]
    fn the_refusal_names_the_address_and_the_cure() {
        let message = check(REMOTE, SECRETS).unwrap_err().to_string();
        assert_eq!(message, format!("cluster.toml: other machines can reach 10.0.0.1:1, so the node needs\n  * {TLS}"));
    }
}
