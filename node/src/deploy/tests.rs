//! The shipped files still have the lines that are fitted. `tests/deploy/front.py` and `disaster.py` run the results.

use std::collections::BTreeMap;
use std::time::SystemTime;

use holdfast_api::{Credential, MemberSeat};

use super::files::{Cluster, FOLDERS, Keys, SCRIPTS};
use crate::init::authority::{self, Authority, SHARED_NAME};
use crate::init::folder::SECRET;
use crate::init::tests::{seat, standby, synced, written};

#[test]
fn every_file_uses_tls_and_only_secret_ones_have_a_key() {
    let (_room, top) = written("init a b c");
    let synced = synced(
        &top,
        vec![MemberSeat { weight: 1_000, ..seat(1, "a") }, MemberSeat { weight: 500, ..seat(3, "c") }, seat(4, "::1"), standby(5, "far")],
    )
    .unwrap();
    let [prometheus, backups, webhooks] = ["p.1.hush", "b.2.hush", "w.3.hush"].map(Credential::new);
    let (keys, authorities) = (Keys { prometheus, backups, webhooks }, b"authority".to_vec());
    let front = Authority::open(&top).unwrap().new_front_pair("stock.internal", SystemTime::now()).unwrap();
    let cluster = Cluster { synced: &synced, front, shared_name: "shared.internal", authorities, keys };
    let mut files = BTreeMap::new();
    for (name, content, mode) in cluster.files() {
        let text = String::from_utf8(content).unwrap();
        assert_eq!(text.contains(".hush") || text.contains("PRIVATE KEY"), mode == SECRET, "{name}");
        let is_in_a_folder = FOLDERS.iter().any(|(folder, _)| name.split('/').next() == Some(folder));
        assert!(is_in_a_folder || SCRIPTS.contains(name), "nothing says where {name} belongs");
        files.insert(name, text);
    }
    let (haproxy, certificate) = (&files["haproxy/haproxy.cfg"], files["haproxy/holdfast-shops.pem"].as_bytes());
    assert!(authority::is_for(certificate, "stock.internal") && !authority::is_for(certificate, SHARED_NAME));
    let plain: Vec<&str> = haproxy.lines().filter(|line| line.trim().starts_with("bind ") && !line.contains(" ssl crt ")).collect();
    assert_eq!(plain, ["    bind 127.0.0.1:8444"; 2], "only HAProxy's own reads of the clock, and its idle listener");
    assert!(haproxy.contains(" verifyhost shared.internal\n") && !haproxy.contains("10.0.0.1"));
    for server in ["node-1 a:7110 weight 256", "node-3 c:7110 weight 128", "node-4-anyway [::1]:7110 weight 1 backup"] {
        assert_eq!(haproxy.matches(server).count(), haproxy.matches(" from nodes\n").count(), "{server}");
    }
    assert!(haproxy.contains("weight 128 track orders/node-3\n") && !haproxy.contains("far:"), "a standby sells nothing");
    let prometheus = &files["prometheus/prometheus.yml"];
    assert!(prometheus.contains("scrape_interval") && prometheus.contains("/metrics\n    scheme: https\n"), "{prometheus}");
    let targets: Vec<&str> = prometheus.lines().filter_map(|line| line.trim().strip_prefix("- targets: ")).collect();
    assert_eq!(targets, [r#"["a:7111"]"#, r#"["c:7111"]"#, r#"["[::1]:7111"]"#, r#"["far:7111"]"#]);
    assert!(files["backup/backup.env"].contains("\nHOLDFAST_ADMIN=https://a:7111,https://c:7111,https://[::1]:7111\n"));
    assert!(files["backup/backup.env"].contains("=b.2.") && files["webhook/webhook.env"].contains("=w.3."));
}
