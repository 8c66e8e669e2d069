//! Compares the reference file with the types, and checks that every refusal names file, key and reason.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use holdfast_inventory::{NodeId, Params};

use super::reference::{REFERENCE_FILE, rows};
use super::*;

fn parse(text: &str) -> Result<Config, ConfigError> {
    Config::parse(Path::new("cluster.toml"), text)
}

/// The text of the reference `cluster.toml`, with the first occurrence of `piece` replaced.
fn with(piece: &str, by: &str) -> String {
    assert!(REFERENCE_FILE.contains(piece), "{piece:?} is not in the reference file");
    REFERENCE_FILE.replacen(piece, by, 1)
}

#[test]
fn the_reference_file_says_the_defaults() {
    let config = parse(REFERENCE_FILE).unwrap();
    assert_eq!(config.members.len(), 3);
    assert_eq!(config, Config { members: config.members.clone(), ..Config::default() });
}

#[test]
fn a_cluster_begins_with_the_core_s_own_defaults() {
    assert_eq!(Config::default().params(), Params::default());
}

#[test]
fn the_reference_file_explains_every_key_and_no_other() {
    let mut config = parse(REFERENCE_FILE).unwrap();
    config.members.truncate(1);
    config.cluster.secret = Some(ClusterSecret::new("at least sixteen bytes"));
    config.cluster.secret_file = Some("cluster.secret".into());
    config.cluster.other_secret_file = Some("other.secret".into());
    (config.tls.certificate, config.tls.key) = (Some("cert.pem".into()), Some("key.pem".into()));
    config.cluster.bind_host = Some([0, 0, 0, 0].into());
    config.cluster.ignore_successor = Some("cd75f394ddee7cbd30530ec8a3fe9144".into());
    config.cluster.hold_upgrade = true;
    config.access.secret_file = Some("access.secret".into());
    let known: BTreeSet<_> = keys_of(&toml::Table::try_from(&config).unwrap());
    let explained: BTreeSet<_> = rows().into_iter().filter(|row| !row.meaning.is_empty()).map(|row| row.key).collect();
    assert_eq!(explained, known);
}

fn keys_of(table: &toml::Table) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for (section, value) in table {
        let (name, inner) = match value {
            toml::Value::Array(members) => (format!("{section}[0]"), members[0].as_table().unwrap()),
            other => (section.clone(), other.as_table().unwrap()),
        };
        keys.extend(inner.keys().map(|key| format!("{name}.{key}")));
    }
    keys
}

#[test]
fn the_optional_keys_are_examples_that_parse() {
    let text = with("#secret = ", "secret = ").replacen("#bind_host", "bind_host", 1);
    let config = parse(&text).unwrap();
    assert_eq!(config.cluster.secret.unwrap().reveal(), "at least sixteen bytes");
    assert!(config.cluster.bind_host.is_some());
}

#[test]
fn every_refusal_names_file_key_and_reason() {
    let refusals = [
        (with("heartbeat_ms = 50", "hartbeat_ms = 50"), "raft.hartbeat_ms: unknown field"),
        (with("#certificate =", "certificate ="), "tls.key: must be set together"),
        (with("#key =", "key ="), "tls.certificate: must be set together"),
        (with("\nonly = false", "\nonly = true"), "tls.only: needs tls.certificate"),
        (with("\nrequired = false", "\nrequired = true"), "access.required: needs access.secret_file"),
        (with("memory_bytes = 268435456", "memory_bytes = 256"), "http.max_request_memory_bytes: must be at least the largest batch"),
        (with("[raft]", "[rafts]"), "rafts: unknown field"),
        (with("heartbeat_ms = 50", "heartbeat_ms = \"fast\""), "raft.heartbeat_ms: invalid type"),
        (with("heartbeat_ms = 50", "heartbeat_ms = -1"), "raft.heartbeat_ms: invalid value"),
        (
            with("heartbeat_ms = 50", "heartbeat_ms = 100"),
            "raft.election_timeout_min_ms: must be at least twice raft.heartbeat_ms (100); it is 150",
        ),
        (
            with("_max_ms = 300", "_max_ms = 150"),
            "raft.election_timeout_max_ms: must be greater than raft.election_timeout_min_ms (150); it is 150",
        ),
        (
            with("reclaim_after_ms = 2000", "reclaim_after_ms = 300"),
            "stock.reclaim_after_ms: must be greater than raft.election_timeout_max_ms (300); it is 300",
        ),
        (
            with("resend_after_ms = 500", "resend_after_ms = 299"),
            "stock.resend_after_ms: must be at least raft.election_timeout_max_ms (300); it is 299",
        ),
        (with("buffer_ratio = 0.1", "buffer_ratio = 0.95"), "stock.buffer_ratio: must be from 0 to 0.9; it is 0.95"),
        (with("buffer_ratio = 0.1", "buffer_ratio = nan"), "stock.buffer_ratio: must be from 0 to 0.9; it is NaN"),
        (with("refill_wait_ms = 200", "refill_wait_ms = 2001"), "stock.refill_wait_ms: must be at most orders.request_ttl_ms (2000)"),
        (with("request_ttl_ms = 2000", "request_ttl_ms = 0"), "orders.request_ttl_ms: must be 10 or more; it is 0"),
        (
            with("sliced_above_per_node = 256", "sliced_above_per_node = 64"),
            "stock.sliced_above_per_node: must be greater than stock.pooled_below_per_node (64)",
        ),
        (with("max_lines = 16", "max_lines = 17"), "orders.max_lines: must be 16 or less; it is 17"),
        (with("max_lines = 16", "max_lines = 0"), "orders.max_lines: must be 1 or more; it is 0"),
        (
            with("default_hold_ttl_ms = 600000", "default_hold_ttl_ms = 604800001"),
            "orders.default_hold_ttl_ms: must be at most orders.max_hold_ttl_ms (604800000)",
        ),
        (with("max_head_bytes = 16384", "max_head_bytes = 100"), "http.max_head_bytes: must be 8192 or more; it is 100"),
        (
            with("idle_timeout_ms = 75000", "idle_timeout_ms = 10"),
            "http.idle_timeout_ms: must be at least http.header_timeout_ms (5000); it is 10",
        ),
        (with("format = \"text\"", "format = \"xml\""), "log.format: unknown variant"),
        (with("filter = \"info,openraft=warn\"", "filter = \"info,=,\""), "log.filter: must be a filter"),
        (with("id = 2", "id = 1"), "members[1].id: 1 is already the id of members[0]: give each member its own id"),
        (with("id = 2", "id = 0"), "members[1].id: must be 1 or more"),
        (with("peer = \"127.0.0.1:7122\"\n", ""), "members[1]: missing field `peer`"),
        (with("127.0.0.1:7122", "127.0.0.1"), "members[1].peer: must be host:port"),
        (with("127.0.0.1:7122", "127.0.0.1:0"), "members[1].peer: must be host:port"),
        (with("127.0.0.1:7122", "127.0.0.1:7110"), "members[1].peer: 127.0.0.1:7110 is already used by members[0].api"),
        (with("weight = 1", "weight = 0"), "members[0].weight: must be 1 to 1000; it is 0"),
        (with("name = \"holdfast\"", "name = \"two words\""), "cluster.name: must be 1 to 64 visible ASCII"),
        (
            with("#secret", "secret").replacen("#secret_file", "secret_file", 1),
            "cluster.secret_file: cannot be used together with cluster.secret",
        ),
        (
            with("name = \"holdfast\"", "name = “holdfast”"),
            "cluster.name: string values must be quoted, expected literal string (line 12): write \" instead of “",
        ),
        (
            with("heartbeat_ms = 50", "heartbeat_ms\u{a0}= 50"),
            "raft.heartbeat_ms: invalid unquoted key, expected letters, numbers, `-`, `_` (line 60): write a plain space instead of the \
             character U+00A0",
        ),
        (String::new(), "members: must be 1 to 64 members; there are 0"),
        ("members = 3 3".into(), "members: "),
    ];
    for (text, wanted) in refusals {
        let message = parse(&text).unwrap_err().to_string();
        assert!(message.starts_with(&format!("cluster.toml: {wanted}")), "wanted {wanted:?}, got {message:?}");
        assert!(!message.contains('\n'), "one sentence: {message:?}");
    }
}

fn write_config(text: &str) -> (tempfile::TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cluster.toml");
    fs::write(&file, text).unwrap();
    (directory, file)
}

#[test]
fn the_secret_may_be_in_a_file_of_its_own_and_has_a_least_length() {
    let (directory, file) = write_config(&with("#secret_file", "secret_file"));
    fs::write(directory.path().join("cluster.secret"), "0123456789abcdef\n").unwrap();
    assert_eq!(Config::load(&file).unwrap().cluster.secret.unwrap().reveal(), "0123456789abcdef");
    fs::write(directory.path().join("cluster.secret"), "short\n").unwrap();
    let message = Config::load(&file).unwrap_err().to_string();
    assert!(message.ends_with("cluster.secret: must be 16 bytes or longer; it has 5"), "{message}");
    fs::remove_file(directory.path().join("cluster.secret")).unwrap();
    assert!(Config::load(&file).unwrap_err().to_string().contains("cluster.secret: cannot be read"));
}

#[test]
fn the_other_secret_is_a_second_one_from_a_file() {
    let other = with("#other_secret_file", "other_secret_file");
    let load = |text: &str, secret: Option<&str>| {
        let (directory, file) = write_config(text);
        if let Some(secret) = secret {
            fs::write(directory.path().join("other.secret"), secret).unwrap();
        }
        Config::load(&file).map(|config| config.cluster.other_secret.unwrap()).map_err(|error| error.to_string())
    };
    let both = other.replacen("#secret =", "secret =", 1);
    assert_eq!(load(&both, Some("0123456789abcdef\n")).unwrap().reveal(), "0123456789abcdef");
    for (text, secret, reason) in [
        (&both, None, "other.secret cannot be read"),
        (&both, Some("\n"), "must be 16 bytes or longer; it has 0"),
        (&both, Some("at least sixteen bytes"), "has the cluster secret itself"),
        (&other, Some("0123456789abcdef"), "needs a cluster secret"),
    ] {
        let message = load(text, secret).unwrap_err();
        assert!(message.contains(&format!("cluster.other_secret_file: {reason}")), "{message}");
    }
    assert!(parse(&with("#other_secret_file", "other_secret")).is_err(), "the secret itself is no key");
}

#[test]
fn the_access_secret_is_a_file_beside_the_configuration() {
    let (directory, file) = write_config(&with("#secret_file = \"access.secret\"", "secret_file = \"access.secret\""));
    assert_eq!(Config::load(&file).unwrap().access.secret_file, Some(directory.path().join("access.secret")));
}

#[test]
fn a_configuration_is_read_as_windows_saves_it() {
    let windows = format!("\u{feff}{}", REFERENCE_FILE.replace('\n', "\r\n").replace(" = ", "\t=\t"));
    let (_directory, file) = write_config(&windows);
    let utf8 = Config::load(&file).unwrap();
    fs::write(&file, windows.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
    assert_eq!(
        (&Config::load(&file).unwrap(), &utf8),
        (&utf8, &Config { named_keys: utf8.named_keys.clone(), ..parse(REFERENCE_FILE).unwrap() })
    );
}

/// Nodes of version 0.1.0 read a byte order mark as part of the secret. An upgraded node that stripped it would be refused by the others.
#[test]
fn a_mark_before_the_secret_is_part_of_it_and_warned_of() {
    let (directory, file) = write_config(&with("#secret_file", "secret_file"));
    fs::write(directory.path().join("cluster.secret"), "\u{feff}0123456789abcdef\r\n").unwrap();
    let config = Config::load(&file).unwrap();
    assert_eq!(config.cluster.secret.as_ref().unwrap().reveal(), "\u{feff}0123456789abcdef");
    assert!(matches!(config.warnings()[..], [mark] if mark.contains("invisible character")), "{:?}", config.warnings());
}

#[test]
fn a_node_must_be_a_member() {
    let config = parse(REFERENCE_FILE).unwrap();
    config.require_member(Path::new("cluster.toml"), NodeId(3)).unwrap();
    let message = config.require_member(Path::new("cluster.toml"), NodeId(4)).unwrap_err().to_string();
    assert_eq!(
        message,
        "cluster.toml: members: node 4 is not a member (the members are 1, 2, 3): add it to the file, or start one of these"
    );
}

#[test]
fn two_members_are_warned_of() {
    let mut config = parse(REFERENCE_FILE).unwrap();
    assert_eq!(config.warnings(), [""; 0]);
    config.members.pop();
    assert!(matches!(config.warnings()[..], [two] if two.contains("majority of two is both")), "{:?}", config.warnings());
}

#[test]
fn the_secret_is_never_shown() {
    let config = Config {
        cluster: ClusterSection { secret: Some(ClusterSecret::new("0123456789abcdef")), ..Default::default() },
        ..Config::default()
    };
    assert!(!format!("{config:?}").contains("0123456789abcdef"));
}
