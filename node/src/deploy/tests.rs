//! The shipped files still have the lines that are fitted. `tests/deploy/disaster.py` runs the results.

use std::collections::BTreeMap;

use holdfast_api::Credential;

use super::files::{Cluster, FOLDERS, Keys, RAISE_CONNECTIONS, SCRIPTS};
use crate::init::folder::SECRET;
use crate::init::tests::{seat, standby, synced, written};

#[test]
fn every_file_uses_tls_and_only_secret_ones_have_a_key() {
    let (_room, top) = written("init a b c");
    let synced = synced(&top, vec![seat(1, "a"), seat(3, "c"), seat(4, "::1"), standby(5, "far")]).unwrap();
    let [prometheus, backups, webhooks] = ["p.1.hush", "b.2.hush", "w.3.hush"].map(Credential::new);
    let (keys, authorities) = (Keys { prometheus, backups, webhooks }, b"authority".to_vec());
    let cluster = Cluster { synced: &synced, server_name: "stock.internal", shared_name: "shared.internal", authorities, keys };
    let mut files = BTreeMap::new();
    for (name, content, mode) in cluster.files() {
        let text = String::from_utf8(content).unwrap();
        assert_eq!(text.contains(".hush"), mode == SECRET, "{name}");
        let is_in_a_folder = FOLDERS.iter().any(|(folder, _)| name.split('/').next() == Some(folder));
        assert!(is_in_a_folder || SCRIPTS.contains(name), "nothing says where {name} belongs");
        files.insert(name, text);
    }
    for name in ["nginx/holdfast.conf", "nginx/shop.conf"] {
        assert!(files[name].contains("proxy_pass https://holdfast") && !files[name].contains("http://holdfast"), "{name}");
        assert_eq!(files[name].matches("proxy_ssl_name shared.internal;").count(), files[name].matches("\nserver {").count(), "{name}");
    }
    assert!(files["nginx/holdfast.conf"].contains("server_name stock.internal;"));
    let prometheus = &files["prometheus/prometheus.yml"];
    assert!(prometheus.contains("scrape_interval") && prometheus.contains("/metrics\n    scheme: https\n"), "{prometheus}");
    let targets: Vec<&str> = prometheus.lines().filter_map(|line| line.trim().strip_prefix("- targets: ")).collect();
    assert_eq!(targets, [r#"["a:7111"]"#, r#"["c:7111"]"#, r#"["[::1]:7111"]"#, r#"["far:7111"]"#]);
    assert!(!files["nginx/holdfast-servers.conf"].contains("far"), "a standby sells nothing");
    assert!(files["backup/backup.env"].contains("\nHOLDFAST_ADMIN=https://a:7111,https://c:7111,https://[::1]:7111\n"));
    assert!(files["backup/backup.env"].contains("=b.2.") && files["webhook/webhook.env"].contains("=w.3."));
}

#[test]
fn the_command_asks_for_the_limits_that_the_nginx_file_explains() {
    let limits: Vec<&str> = RAISE_CONNECTIONS.split('`').skip(1).step_by(2).collect();
    assert!(limits.len() == 2 && limits.iter().all(|limit| include_str!("shipped/holdfast.conf").contains(limit)), "{limits:?}");
}
