//! Starts of nodes that are no founders, and of nodes that must be refused.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Result;
use tokio::process::Command;

use super::Cluster;
use crate::limits::REFUSED_WITHIN;
use crate::options::{ClusterOptions, Member};
use crate::ports;
use crate::process::Process;

/// Node `id` at its host, with the ports of these addresses.
pub(super) fn member(options: &ClusterOptions, id: u64, local: &[SocketAddr]) -> Member {
    let at = |place: usize| options.host(id).map_or(local[place], |host| (host.address, local[place].port()).into());
    Member { id, api: at(0), admin: at(1), peer: at(2), weight: options.weight(id) }
}

impl Cluster {
    /// Prepares one more node, which is to join. Only its own `cluster.toml` names it. Returns its id.
    pub fn add(&mut self) -> Result<u64> {
        let id = self.members.iter().map(|member| member.id).max().unwrap_or(0) + 1;
        self.members.push(member(&self.options, id, &ports::free(3)?));
        self.running.push(None);
        self.show_members(id, &self.members)?;
        Ok(id)
    }

    /// The same, with a parent of its own for the data directory, as every other node must have.
    pub fn add_under(&mut self, data_root: PathBuf) -> Result<u64> {
        self.options.data_roots.push(data_root);
        self.add()
    }

    /// Starts a prepared node with `--join` and these arguments, without waiting. All its later starts have them too.
    pub fn join(&mut self, id: u64, more: &[&str]) -> Result<()> {
        self.joins.insert(id, ["--join"].iter().chain(more).map(ToString::to_string).collect());
        self.spawn(id)
    }

    /// Starts node `id` without `--bootstrap` on a directory that it must refuse, and returns its exit code.
    pub async fn refused(&self, id: u64) -> Result<Option<i32>> {
        self.exit_code(id, self.serve_without_bootstrap(id)).await
    }

    /// The same with `--bootstrap`.
    pub async fn refused_bootstrap(&self, id: u64) -> Result<Option<i32>> {
        self.exit_code(id, self.serve_command(id)).await
    }

    async fn exit_code(&self, id: u64, mut command: Command) -> Result<Option<i32>> {
        self.surround(id, &mut command);
        let mut process = Process::start(command, &self.log(id))?;
        Ok(process.wait(REFUSED_WITHIN).await?.code())
    }

    /// `serve` for node `id`, with `--bootstrap` unless it joins.
    pub(super) fn command(&self, id: u64) -> Command {
        let Some(join) = self.joins.get(&id) else { return self.serve_command(id) };
        let mut command = self.serve_without_bootstrap(id);
        command.args(join);
        command
    }
}
