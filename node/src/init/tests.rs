//! What `init` and `enroll` write, and that a refusal writes nothing. `tests/tests/init.rs` runs such a cluster.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use clap::Parser;
use holdfast_node_listen::Tls;
use holdfast_node_server::config::Config;
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};

use super::*;

#[derive(Parser)]
enum Typed {
    Init(InitArgs),
    Enroll(enroll::EnrollArgs),
}

/// Types a line for the operator's folder `top`.
fn typed(top: &Path, line: &str) -> Result<(), Failure> {
    let option = if line.starts_with("init") { "--out" } else { "--dir" };
    match Typed::parse_from(["holdfast"].into_iter().chain(line.split(' ')).chain([option, top.to_str().unwrap()])) {
        Typed::Init(args) => run(&args),
        Typed::Enroll(args) => enroll::run(&args),
    }
}

fn written(line: &str) -> (tempfile::TempDir, PathBuf) {
    let room = tempfile::tempdir().unwrap();
    let top = room.path().join("it's mine");
    typed(&top, line).unwrap();
    (room, top)
}

/// Every file under `folder` with its content.
fn tree(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { tree(&path) } else { [(path.clone(), fs::read(path).unwrap())].into() }).collect()
}

/// Whether a client with the authority accepts the node's certificate for `name`, in so many days.
fn is_trusted(top: &Path, node: u64, name: &str, days: u64) -> bool {
    let read = |file: &str| CertificateDer::from_pem_slice(&fs::read(top.join(file)).unwrap()).unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(read("ca.pem")).unwrap();
    #[allow(deprecated, reason = "as in the listeners")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build().unwrap();
    let at = UnixTime::since_unix_epoch(UNIX_EPOCH.elapsed().unwrap() + Duration::from_hours(24 * days));
    verifier.verify_server_cert(&read(&format!("node-{node}/cert.pem")), &[], &ServerName::try_from(name).unwrap(), &[], at).is_ok()
}

/// The configuration of a node, whose certificate and key belong together.
fn loaded(top: &Path, node: u64) -> Config {
    let config = Config::load(&top.join(format!("node-{node}/cluster.toml"))).unwrap();
    assert!(Tls::open(&config.tls).unwrap().is_some() && config.tls.only && config.access.required);
    assert_eq!(config.warnings(), Vec::<&str>::new());
    config
}

#[test]
fn each_node_gets_its_own_certificate_and_only_the_owner_reads_secrets() {
    let (_room, top) = written("init 10.0.0.1 N2.internal:8000 2001:db8::3 --also stock.internal");
    for (node, name) in [(1, "10.0.0.1"), (2, "n2.internal"), (3, "2001:db8::3")] {
        assert_eq!(loaded(&top, node).cluster.secret, loaded(&top, 1).cluster.secret);
        assert!(is_trusted(&top, node, name, 364) && is_trusted(&top, node, "stock.internal", 0));
        assert!(!is_trusted(&top, node, name, 366) && !is_trusted(&top, node % 3 + 1, name, 0));
    }
    let (files, mode) = (tree(&top), |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o077);
    assert_eq!(files.len(), 6 + 3 * 5);
    assert_eq!(files.values().filter(|content| **content == files[&top.join("ca.key")]).count(), 1, "no node has the authority's key");
    assert_ne!(files[&top.join("cluster.secret")], files[&top.join("access.secret")]);
    for path in files.keys() {
        let is_public = ["cluster.toml", "cert.pem", "ca.pem", "operator.sh"].iter().any(|name| path.ends_with(name));
        assert!(mode(path.parent().unwrap()) == 0 && (is_public || mode(path) == 0), "{}", path.display());
    }
}

#[test]
fn a_refusal_changes_nothing_and_leaves_nothing() {
    let (room, top) = written("init a b c");
    let (_other_room, other) = written("init a b c");
    let refused = |folder: &Path, line: &str, why: &str| {
        let before = tree(room.path());
        let error = typed(folder, line).unwrap_err().to_string();
        assert!(error.contains(why), "{line}: {error}");
        assert!(tree(room.path()) == before && fs::read_dir(room.path()).unwrap().count() == 1, "{line}");
    };
    let new = room.path().join("new");
    refused(&top, "init a b c", "exists already");
    refused(&new, "init a b A:7112", "nodes 1 and 3 would share a port");
    refused(&new, "init a --name größe", "cluster.name");
    refused(&new.join("deeper"), "init a", "cannot write");
    refused(&new, "enroll d", "has no ca.key");
    refused(&top, "enroll d --node 2", "take 4");
    for line in ["enroll b", "enroll B:7111", "enroll b --replace 1"] {
        refused(&top, line, "add --replace 2");
    }
    refused(&top, "enroll d --replace 2", "node 2 does not have these addresses");
    refused(&top, "enroll --renew 4", "has no node 4");
    // The first secret is copied by then.
    fs::remove_file(top.join("access.secret")).unwrap();
    refused(&top, "enroll d", "access.secret");
    fs::copy(other.join("ca.pem"), top.join("ca.pem")).unwrap();
    refused(&top, "enroll --renew 1", "lacks the authority");
}

#[test]
fn a_later_node_gets_the_operators_settings_and_knows_the_others() {
    let (_room, top) = written("init a b c");
    let edited = fs::read_to_string(top.join(CONFIG)).unwrap() + "\n[raft]\nheartbeat_ms = 60\n";
    fs::write(top.join(CONFIG), edited).unwrap();
    let before = tree(&top);
    for line in ["enroll d", "enroll b --node 9 --replace 2", "enroll ::1"] {
        typed(&top, line).unwrap();
    }
    let config = loaded(&top, 10);
    assert_eq!(config.members.iter().map(|member| member.id.0).collect::<Vec<_>>(), [1, 3, 4, 9, 10], "node 9 has the place of node 2");
    assert_eq!((config.raft.heartbeat_ms.0, config.cluster.secret), (60, loaded(&top, 1).cluster.secret));
    assert!(is_trusted(&top, 10, "::1", 0) && is_trusted(&top, 9, "b", 0));
    let after = tree(&top);
    assert!(before.iter().all(|(path, content)| after[path] == *content));
}

#[test]
fn a_node_that_is_left_out_is_named_and_deleting_a_folder_undoes_an_enroll() {
    let (_room, top) = written("init a b c");
    typed(&top, "enroll b --replace 2").unwrap();
    assert!(typed(&top, "enroll b").unwrap_err().to_string().contains("add --replace 4"));
    let Typed::Enroll(args) = Typed::parse_from(["holdfast", "enroll", "d", "--dir", top.to_str().unwrap()]) else { panic!("no enroll") };
    let said = enroll::write(&args).unwrap();
    assert!(said.contains("leaves out node 2, because node 4") && said.contains("delete the folder"), "{said}");
    for node in ["node-4", "node-5"] {
        fs::remove_dir_all(top.join(node)).unwrap();
    }
    assert!(!enroll::write(&args).unwrap().contains("leaves out"));
    assert_eq!(loaded(&top, 4).members.iter().map(|member| member.id.0).collect::<Vec<_>>(), [1, 2, 3, 4]);
}

#[test]
fn a_renewal_replaces_one_certificate_and_nothing_else() {
    let (_room, top) = written("init a b c --days 2 --also stock.internal");
    let before = tree(&top);
    typed(&top, "enroll --renew 2").unwrap();
    let changed: Vec<PathBuf> = tree(&top).into_iter().filter(|(path, now)| before.get(path) != Some(now)).map(|(path, _)| path).collect();
    assert_eq!(changed, [top.join("node-2/cert.pem")]);
    loaded(&top, 2);
    assert!(is_trusted(&top, 2, "b", 300) && is_trusted(&top, 2, "stock.internal", 300) && !is_trusted(&top, 1, "a", 3));
}

#[test]
fn no_certificate_outlives_its_authority() {
    let (_room, top) = written("init a");
    let (authority, member) = (Authority::open(&top).unwrap(), "a".parse::<Host>().unwrap().member(NodeId(1)));
    let (end, day) = (SystemTime::now() + crate::limits::AUTHORITY_LIFE, Duration::from_hours(24));
    let last = authority.new_pair(&member, &[], end + day, end - day).unwrap();
    assert!(UNIX_EPOCH + Duration::from_millis(last.ends_at.0) <= end);
    assert!(authority.new_pair(&member, &[], end + 2 * day, end + day).is_err());
}
