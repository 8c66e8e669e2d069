//! Which addresses get the key, and which of them the program uses.

use serde_json::json;
use tempfile::TempDir;

use super::*;

const OWN: &str = "own";

fn task(given: &[&str], room: &TempDir) -> Task {
    let config = ClientConfig::default().and_admin(given.iter().copied());
    let addresses = given.iter().map(|url| Address::new(url, true, &config).unwrap()).collect();
    let named = Some(Named { cluster: OWN.into(), admin: Vec::new() });
    Task { config, file: room.path().join("members"), warn: |text| panic!("{text}"), named, saved: None, has_warned: false, addresses }
}

fn status(cluster: &str, leader: Option<u64>, members: &[&str]) -> ClusterStatus {
    let members: Vec<_> = members.iter().map(|admin| json!({ "id": 1, "role": "voter", "api": "", "admin": admin, "peer": "" })).collect();
    let status = json!({
        "cluster_id": cluster, "node": 1, "leader": leader, "term": 1, "applied": 9, "committed": 9, "members": members,
        "digest": { "index": 9, "value": "" }, "disk": { "used_bytes": 0, "free_bytes": 0 },
    });
    serde_json::from_value(status).unwrap()
}

/// Lets only these hosts answer, and returns the addresses that the program then uses.
fn answer(task: &mut Task, hosts: &[&str], status: &ClusterStatus) -> Vec<String> {
    for address in &mut task.addresses {
        address.status = hosts.contains(&authority(&address.url)).then(|| status.clone());
    }
    task.learn();
    task.choose(&[])
}

fn asked(task: &Task) -> Vec<&str> {
    task.addresses.iter().map(|address| address.url.as_str()).collect()
}

#[tokio::test]
async fn only_a_node_of_the_own_cluster_with_a_leader_names_addresses_and_they_keep_tls() {
    let room = TempDir::new().unwrap();
    let mut task = task(&["https://a:1", "http://b:1"], &room);
    answer(&mut task, &["a:1"], &status("other", Some(1), &["c:1"]));
    answer(&mut task, &["a:1"], &status(OWN, None, &["c:1"]));
    assert_eq!((asked(&task), task.file.exists()), (vec!["https://a:1", "http://b:1"], false));
    answer(&mut task, &["b:1"], &status(OWN, Some(1), &["a:1", "c:1", "http://d:1", "u@e:1", "f:1/path"]));
    assert_eq!(asked(&task), ["https://a:1", "http://b:1", "https://c:1"]);
    answer(&mut task, &["a:1"], &status(OWN, Some(1), &["a:1"]));
    assert_eq!(asked(&task), ["https://a:1", "http://b:1"], "a node that has left gets no key");
}

#[tokio::test]
async fn a_named_address_is_used_only_while_it_answers() {
    let (room, all) = (TempDir::new().unwrap(), status(OWN, Some(1), &["a:1", "b:1"]));
    let mut task = task(&["http://proxy:1"], &room);
    assert_eq!(answer(&mut task, &["proxy:1"], &all), ["http://proxy:1"]);
    assert_eq!(answer(&mut task, &[], &all), ["http://proxy:1"]);
    assert_eq!(answer(&mut task, &["b:1", "proxy:1"], &all), ["http://proxy:1", "http://b:1"]);
    assert_eq!(answer(&mut task, &["b:1"], &all), ["http://b:1"]);
}

#[tokio::test]
async fn a_node_that_returns_is_no_better_than_one_that_has_stayed() {
    let (room, all) = (TempDir::new().unwrap(), status(OWN, Some(1), &["a:1", "b:1"]));
    let mut task = task(&["http://x:1", "http://y:1"], &room);
    for (hosts, first, sound) in [(&["y:1"][..], "y:1", 1), (&["x:1", "y:1"][..], "x:1", 2), (&["x:1"][..], "x:1", 1), (&[][..], "x:1", 2)]
    {
        let urls = answer(&mut task, hosts, &all);
        assert_eq!((authority(&urls[0]), task.count_sound(&urls)), (first, sound), "{hosts:?}");
    }
}

#[tokio::test]
async fn another_cluster_at_a_given_address_is_not_passed_over() {
    let (room, own) = (TempDir::new().unwrap(), status(OWN, Some(1), &["a:1", "b:1"]));
    let mut task = task(&["http://a:1"], &room);
    answer(&mut task, &["a:1"], &own);
    assert_eq!(answer(&mut task, &["b:1"], &own), ["http://b:1", "http://a:1"]);
    task.addresses[0].status = Some(status("restored", Some(1), &["a:1"]));
    assert_eq!(task.choose(&[]), ["http://a:1"]);
}

#[tokio::test]
async fn a_key_goes_in_clear_to_another_machine_only_if_a_given_address_does() {
    let (room, own) = (TempDir::new().unwrap(), status(OWN, Some(1), &["127.0.0.1:2", "b:1"]));
    for (given, named) in [
        ("http://127.0.0.1:1", ["http://127.0.0.1:2", "https://b:1"]),
        ("a:1", ["https://127.0.0.1:2", "https://b:1"]),
        ("http://a:1", ["http://127.0.0.1:2", "http://b:1"]),
    ] {
        let mut task = task(&[given], &room);
        answer(&mut task, &[authority(given)], &own);
        assert_eq!(asked(&task)[1..], named, "{given}");
    }
}
