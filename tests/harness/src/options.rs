//! The options of a test cluster, and its `cluster.toml`.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use toml::{Table, Value};

use crate::disk::PowerCutDisk;
use crate::keys::SECRET_FILE;

/// Addresses of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its id, from 1.
    pub id: u64,
    /// Address of the API.
    pub api: SocketAddr,
    /// Address of the admin API.
    pub admin: SocketAddr,
    /// Address for the other nodes.
    pub peer: SocketAddr,
    /// Its share of the load, for slices.
    pub weight: u32,
}

/// Where a node runs.
#[derive(Clone, Debug)]
pub struct Host {
    /// Its address.
    pub address: IpAddr,
    /// A program that runs another one there, with its arguments.
    pub enter: Vec<String>,
}

/// The options of a test cluster.
#[derive(Clone, Debug)]
pub struct ClusterOptions {
    /// The program under test.
    pub program: PathBuf,
    /// How many nodes.
    pub nodes: u64,
    /// Weights of the nodes in order of id; 1 if missing.
    pub weights: Vec<u32>,
    /// Name of the cluster.
    pub name: String,
    /// Whether [`Cluster::hang_disk`](crate::cluster::Cluster::hang_disk) works, and a disk that hangs for 5 s is given up.
    pub disks_can_hang: bool,
    /// Whether nodes obey their [abort files](crate::cluster::Cluster::abort_file), which they then read a hundred times a second.
    pub can_abort: bool,
    /// Parent of node *n*'s data directory, at n − 1; absent: the cluster's own temporary directory.
    pub data_roots: Vec<PathBuf>,
    /// Host of node *n*, at n − 1; absent: this machine.
    pub hosts: Vec<Host>,
    pub(crate) settings: Table,
}

impl ClusterOptions {
    /// Three nodes with default settings, except that a node drains for a second at most: one that is cut off waits for as long.
    pub fn new(program: &str) -> Self {
        Self {
            program: program.into(),
            nodes: 3,
            weights: Vec::new(),
            name: "under-test".into(),
            disks_can_hang: false,
            can_abort: false,
            data_roots: Vec::new(),
            hosts: Vec::new(),
            settings: Table::new(),
        }
        .set("http", "drain_timeout_ms", 1_000)
        .set("cluster", "secret", "a secret for one test run only")
    }

    /// Removes the cluster secret, so that the traffic between the nodes is plain.
    #[must_use]
    pub fn without_secret(mut self) -> Self {
        change(&mut self.settings, "cluster", "secret", None);
        self
    }

    /// Adds what nodes on other [`hosts`](Self::hosts) need: keys, and a private network. The test writes the access secret.
    #[must_use]
    pub fn off_loopback(self) -> Self {
        self.set("access", "secret_file", SECRET_FILE).set("access", "required", true).set("tls", "private_network", true)
    }

    /// The cluster secret.
    pub fn secret(&self) -> Option<&str> {
        self.settings.get("cluster")?.get("secret")?.as_str()
    }

    /// Sets the number of nodes.
    #[must_use]
    pub fn nodes(mut self, nodes: u64) -> Self {
        self.nodes = nodes;
        self
    }

    /// Keeps the cluster at the level of the previous release.
    #[must_use]
    pub fn hold_upgrade(self) -> Self {
        self.set("cluster", "hold_upgrade", true)
    }

    /// Puts the data of node *n* on the disk at n − 1.
    #[must_use]
    pub fn on_disks(self, disks: &[PowerCutDisk]) -> Self {
        Self { data_roots: disks.iter().map(|disk| disk.path().to_owned()).collect(), ..self }
    }

    /// The weight of node `id`.
    pub(crate) fn weight(&self, id: u64) -> u32 {
        usize::try_from(id).ok().and_then(|id| self.weights.get(id - 1)).copied().unwrap_or(1)
    }

    /// The host of node `id`; none if it is this machine.
    pub(crate) fn host(&self, id: u64) -> Option<&Host> {
        self.hosts.get(usize::try_from(id).ok()?.checked_sub(1)?)
    }

    /// Sets `key` in `[section]` of `cluster.toml`. Other keys keep their defaults.
    #[must_use]
    pub fn set(mut self, section: &str, key: &str, value: impl Into<Value>) -> Self {
        change(&mut self.settings, section, key, Some(value.into()));
        self
    }

    /// The text of `cluster.toml` for these members.
    pub fn cluster_file(&self, members: &[Member]) -> String {
        let mut file = self.settings.clone();
        change(&mut file, "cluster", "name", Some(self.name.clone().into()));
        file.insert("members".into(), Value::Array(members.iter().map(|m| Value::Table(member_table(m))).collect()));
        file.to_string()
    }
}

/// Sets or removes a key of a configuration.
pub(crate) fn change(file: &mut Table, section: &str, key: &str, value: Option<Value>) {
    if let Value::Table(table) = file.entry(section).or_insert_with(|| Value::Table(Table::new())) {
        table.remove(key);
        table.extend(value.map(|value| (key.to_owned(), value)));
    }
}

fn member_table(member: &Member) -> Table {
    Table::from_iter([
        ("id".to_owned(), Value::Integer(i64::try_from(member.id).unwrap_or(i64::MAX))),
        ("api".to_owned(), member.api.to_string().into()),
        ("admin".to_owned(), member.admin.to_string().into()),
        ("peer".to_owned(), member.peer.to_string().into()),
        ("weight".to_owned(), Value::Integer(member.weight.into())),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cluster_file_names_every_member_and_every_setting() {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let members = [Member { id: 1, api: at(1), admin: at(2), peer: at(3), weight: 7 }];
        let text = ClusterOptions::new("x").set("raft", "heartbeat_ms", 40).cluster_file(&members);
        let read: Table = text.parse().unwrap();
        assert_eq!(read["raft"]["heartbeat_ms"].as_integer(), Some(40));
        assert_eq!(read["cluster"]["name"].as_str(), Some("under-test"));
        assert_eq!(read["members"][0]["peer"].as_str(), Some("127.0.0.1:3"));
        assert_eq!(read["members"][0]["weight"].as_integer(), Some(7));
    }
}
