//! What `init` and `enroll` write, and that a refusal writes nothing. `tests/system/init.rs` runs such a cluster.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use clap::Parser;
use holdfast_api::{MemberList, MemberSeat, Standing};
use holdfast_inventory::{Addresses, DiskId, MemberRecord, Stay};
use holdfast_node_listen::Tls;
use holdfast_node_server::config::Config;
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};

use super::sync::Synced;
use super::top::Top;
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
        Typed::Enroll(args) => enroll::write(&args).map(drop),
    }
}

pub(crate) fn written(line: &str) -> (tempfile::TempDir, PathBuf) {
    let room = tempfile::tempdir().unwrap();
    let top = room.path().join("it's mine");
    typed(&top, line).unwrap();
    (room, top)
}

/// A voter that sells.
pub(crate) fn seat(id: u64, host: &str) -> MemberSeat {
    let Member { api, admin, peer, weight, .. } = host.parse::<Host>().unwrap().member(NodeId(id));
    let (standing, replaces, behind, silent_ms) = (Standing::Member, None, None, None);
    MemberSeat {
        id,
        standing,
        votes: true,
        shall_vote: true,
        drained: false,
        sells: true,
        weight,
        replaces,
        api,
        admin,
        peer,
        behind,
        silent_ms,
    }
}

pub(crate) fn standby(id: u64, host: &str) -> MemberSeat {
    MemberSeat { votes: false, shall_vote: false, drained: true, sells: false, ..seat(id, host) }
}

fn gone(id: u64) -> MemberSeat {
    MemberSeat { standing: Standing::Gone, api: String::new(), admin: String::new(), peer: String::new(), ..standby(id, "none") }
}

/// Syncs `top` with a cluster of these members.
pub(crate) fn synced(top: &Path, members: Vec<MemberSeat>) -> Result<Synced, Failure> {
    let Typed::Init(InitArgs { life, .. }) = Typed::parse_from(["holdfast", "init", "a"]) else { panic!("no init") };
    sync::follow(&Top::read(top)?, MemberList { leader: Some(1), members, changes: Vec::new() }, life)
}

fn ids(members: &[Member]) -> Vec<u64> {
    members.iter().map(|member| member.id.0).collect()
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
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&fs::read(top.join("ca.pem")).unwrap()).map(Result::unwrap));
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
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
    assert_eq!(files.len(), 9 + 3 * 6);
    assert_eq!(files.values().filter(|content| **content == files[&top.join("ca.key")]).count(), 1, "no node has the authority's key");
    assert_ne!(files[&top.join("cluster.secret")], files[&top.join("access.secret")]);
    for path in files.keys() {
        let is_public =
            ["cluster.toml", "cert.pem", "ca.pem", "operator.sh", ".gitignore", "unused"].iter().any(|name| path.ends_with(name));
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

/// Gives a node a key as release 0.8.0 made it, with a certificate for ten days.
pub(crate) fn give_short_key(top: &Path, node: u64, host: &str) {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let member = host.parse::<Host>().unwrap().member(NodeId(node));
    let now = SystemTime::now();
    let pair = Authority::open(top).unwrap().sign(&key, &member, &[], now + Duration::from_hours(240), now).unwrap();
    fs::write(top.join(format!("node-{node}/key.pem")), pair.key).unwrap();
    fs::write(top.join(format!("node-{node}/cert.pem")), pair.certificate).unwrap();
}

/// Whether a node's folder has a P-384 key and its certificate.
pub(crate) fn has_long_pair(folder: &Path) -> bool {
    let key = authority::read_key(&folder.join("key.pem")).unwrap();
    key.algorithm() == &rcgen::PKCS_ECDSA_P384_SHA384 && authority::certifies(&fs::read(folder.join("cert.pem")).unwrap(), &key)
}

#[test]
fn new_keys_are_p384_and_enroll_replaces_an_older_one_only_on_request() {
    let (_room, top) = written("init a b c");
    assert!(has_long_pair(&top.join("node-1")));
    assert_eq!(authority::read_key(&top.join(authority::KEY)).unwrap().algorithm(), &rcgen::PKCS_ECDSA_P384_SHA384);
    give_short_key(&top, 2, "b");
    let short = fs::read(top.join("node-2/key.pem")).unwrap();
    typed(&top, "enroll --renew 2").unwrap();
    assert!(fs::read(top.join("node-2/key.pem")).unwrap() == short);
    typed(&top, "enroll --renew 2 --new-key").unwrap();
    loaded(&top, 2);
    assert!(has_long_pair(&top.join("node-2")) && is_trusted(&top, 2, "b", 300));
    assert_eq!(fs::metadata(top.join("node-2/key.pem")).unwrap().permissions().mode() & 0o077, 0);
}

#[test]
fn callers_trust_the_running_nodes_and_the_new_files_after_a_change_of_the_authority() {
    let (_room, top) = written("init a b c");
    typed(&top, "enroll b --replace 2").unwrap();
    let (running, key) = (fs::read(top.join("node-1/cert.pem")).unwrap(), fs::read(top.join(authority::KEY)).unwrap());
    typed(&top, "enroll --new-authority").unwrap();
    let new = Authority::open(&top).unwrap();
    assert!(fs::read(top.join(authority::KEY)).unwrap() != key && !new.has_issued(&running));
    assert_eq!(fs::metadata(top.join(authority::KEY)).unwrap().permissions().mode() & 0o077, 0);
    for (node, host) in [(1, "a"), (3, "c"), (4, "b")] {
        let folder = top.join(format!("node-{node}"));
        assert!(new.has_issued(&fs::read(folder.join("cert.pem")).unwrap()) && has_long_pair(&folder) && is_trusted(&top, node, host, 300));
        assert_eq!(fs::read(folder.join("ca.pem")).unwrap(), fs::read(top.join("ca.pem")).unwrap());
    }
    fs::write(top.join("node-1/cert.pem"), running).unwrap();
    assert!(is_trusted(&top, 1, "a", 300));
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

#[test]
fn a_sync_follows_the_members_and_keeps_the_operators_edits() {
    let (_room, top) = written("init a b c");
    let append = |file: &str, text: &str| fs::write(top.join(file), fs::read_to_string(top.join(file)).unwrap() + text).unwrap();
    append(CONFIG, "\n# Our network is slow.\n[raft]\nheartbeat_ms = 60 # measured\n");
    append(shell::FILE, "export OURS=1\n");
    typed(&top, "enroll d").unwrap();
    let members = vec![MemberSeat { weight: 2, ..seat(1, "a") }, gone(2), seat(3, "moved"), seat(4, "d"), standby(9, "far"), gone(10)];
    let said = synced(&top, members.clone()).unwrap().lines.join("\n");
    assert!(said.contains("Node 3 has moved") && said.contains("node-9 is written") && said.ends_with("1, 3, 4."), "{said}");

    let (config, text) = (Config::load(&top.join(CONFIG)).unwrap(), |file: &str| fs::read_to_string(top.join(file)).unwrap());
    assert_eq!((ids(&config.members), config.members[0].weight), (vec![1, 3, 4], 2));
    assert!(text(CONFIG).contains("# Our network is slow.\n[raft]\nheartbeat_ms = 60 # measured\n"));
    assert!(text(shell::FILE).contains("=https://a:7111,https://moved:7111,https://d:7111\n") && text(shell::FILE).contains("OURS"));
    let before = tree(&top);
    synced(&top, members).unwrap();
    assert!(synced(&top, vec![gone(1)]).is_err() && tree(&top) == before);

    assert!(typed(&top, "enroll --renew 2").unwrap_err().to_string().contains("has left the cluster"));
    for line in ["enroll --renew 3", "enroll --renew 9", "enroll b"] {
        typed(&top, line).unwrap();
    }
    assert!(is_trusted(&top, 3, "moved", 0) && is_trusted(&top, 9, "far", 0));
    assert_eq!(ids(&loaded(&top, 11).members), [1, 3, 4, 9, 11]);
}

#[test]
fn a_replaced_node_gets_no_certificate() {
    let (_room, top) = written("init a b c");
    typed(&top, "enroll b --replace 2").unwrap();
    assert!(typed(&top, "enroll --renew 2").unwrap_err().to_string().contains("--renew 4"));
    typed(&top, "enroll --renew 4").unwrap();
}

#[test]
fn a_restore_takes_the_successors_unless_the_operator_has_chosen_others() {
    let (_room, top) = written("init a b c");
    for line in ["enroll b --replace 2", "enroll b --replace 4", "enroll d", "enroll d --replace 6", "enroll learner"] {
        typed(&top, line).unwrap();
    }
    let record = |(id, stay, host): (u64, Stay, Option<&str>)| {
        let addresses = host.map(|host| Addresses { peer: format!("{host}:7112").into(), ..Addresses::default() });
        MemberRecord { node: NodeId(id), disk: DiskId(0), addresses, weight: 1, vote: id != 8, drained: false, stay, replaces: None }
    };
    let restored = |hosts: &[&str], records: &[(u64, Stay, Option<&str>)]| {
        let mut members = members(&hosts.iter().map(|host| host.parse().unwrap()).collect::<Vec<_>>()).unwrap();
        let records: Vec<MemberRecord> = records.iter().copied().map(record).collect();
        let notes = successors::correct(&Top::read(&top).unwrap(), &mut members, &records.iter().collect::<Vec<_>>());
        (ids(&members), notes.len())
    };
    assert_eq!(restored(&["a", "b", "c"], &[]), (vec![1, 3, 5], 1));
    // Node 6 has replaced node 3 on another machine, and has lost its disk after the backup.
    let mut records = vec![(1, Stay::Here, None), (3, Stay::Gone, None), (6, Stay::Here, Some("d")), (8, Stay::Here, Some("learner"))];
    assert_eq!(restored(&["a", "b", "c"], &records), (vec![1, 5, 7], 2));
    assert_eq!(restored(&["a"], &records), (vec![1], 0));
    assert_eq!(restored(&["x", "y", "z"], &records).0, [1, 2, 3]);
    records[2].2 = Some("of-another-cluster");
    assert_eq!(restored(&["a", "b", "c"], &records), (vec![1, 3, 5], 1));
    assert_eq!(restored(&["a", "b", "c"], &[(1, Stay::Here, None), (3, Stay::Gone, None)]), (vec![1, 3, 5], 2), "node 3 is named");
}

#[test]
fn a_folder_for_new_hosts_keeps_secrets_settings_and_authority() {
    let (room, old) = written("init a b c --name shop --also stock.internal");
    let (new, from) = (room.path().join("new"), room.path().join("old"));
    fs::rename(old, &from).unwrap();
    typed(&new, &format!("init x y z --from {}", from.display())).unwrap();
    for file in ["ca.pem", "ca.key", "access.secret", "cluster.secret"] {
        assert_eq!(fs::read(new.join(file)).unwrap(), fs::read(from.join(file)).unwrap(), "{file}");
    }
    assert_eq!((loaded(&new, 2).cluster.name.as_str(), loaded(&new, 2).members[1].api.as_str()), ("shop", "y:7110"));
    assert!(is_trusted(&new, 2, "y", 0) && is_trusted(&new, 2, "stock.internal", 0) && !is_trusted(&new, 2, "b", 0));
}

#[test]
fn a_nodes_folder_replaces_a_lost_one_and_callers_trust_both_authorities() {
    let (room, old) = written("init a b c");
    let (new, from) = (room.path().join("new"), room.path().join("salvaged"));
    fs::rename(old.join("node-3"), &from).unwrap();
    let line = format!("init --from {}", from.display());
    // Release 0.3.0 gave a node no copy.
    fs::remove_file(from.join("ca.pem")).unwrap();
    assert!(typed(&new, &line).unwrap_err().to_string().contains("from any caller") && !new.exists());
    fs::copy(old.join("ca.pem"), from.join("ca.pem")).unwrap();
    typed(&new, &line).unwrap();
    assert!(fs::read(new.join("ca.pem")).unwrap().ends_with(&fs::read(old.join("ca.pem")).unwrap()));
    synced(&new, vec![gone(1), gone(2), gone(3), seat(4, "a"), seat(9, "b"), seat(10, "c")]).unwrap();
    for line in ["enroll --renew 9", "enroll d"] {
        typed(&new, line).unwrap();
    }
    assert!(is_trusted(&new, 9, "b", 0));
    assert_eq!((ids(&loaded(&new, 11).members), loaded(&new, 11).cluster.secret), (vec![4, 9, 10, 11], loaded(&old, 1).cluster.secret));
}

#[test]
fn certificates_without_a_shared_name_are_named() {
    let (_room, top) = written("init 10.0.0.1 10.0.0.2 --also 10.0.0.9");
    let name = || {
        let top = Top::read(&top).unwrap();
        top.shared_name(&top.config.members).map(str::to_owned).map_err(|failure| failure.to_string())
    };
    assert_eq!(name().unwrap(), authority::SHARED_NAME);
    assert!(is_trusted(&top, 1, authority::SHARED_NAME, 0));
    // Like those of release 0.3.0, it lacks that name.
    fs::copy(top.join("ca.pem"), top.join("node-2/cert.pem")).unwrap();
    assert!(name().unwrap_err().contains("run `holdfast enroll --renew 2`, copy"));
    typed(&top, "enroll --renew 2").unwrap();
    assert!(name().is_ok());
}
