//! Processes beside a cluster: copies of its nodes, and a node of another cluster.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use toml::{Table, Value};

use super::Cluster;
use crate::files::copy_dir;
use crate::limits::STOPPED_WITHIN;
use crate::options::change;
use crate::process::Process;
use crate::{ports, proc, wait};

/// Copies listen at this address, on the ports of their originals.
const COPY_HOST: &str = "127.0.0.3";

const LISTENERS: [&str; 3] = ["api", "admin", "peer"];

/// Which addresses are changed in the configuration of a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewAddresses {
    /// None, as on a cloned machine. Nobody can dial it.
    None,
    /// Its own, as for a member that moves.
    Own,
    /// Those of all members, as in a test cluster.
    All,
}

impl Cluster {
    /// Copies the directory of node `id` while its process is paused, as an image of its machine would. Returns the copy.
    pub async fn image(&mut self, id: u64) -> Result<PathBuf> {
        let (process, image) = (self.process(id)?.id(), self.dir().join(format!("copy-{id}")));
        self.pause(id)?;
        let is_paused = async || proc::listed(process, "task").into_iter().all(|thread| proc::state(thread) == Some('T')).then_some(());
        let copied = wait::until("the pause", STOPPED_WITHIN, is_paused).await.and_then(|()| copy_dir(&self.data(id), &image));
        self.resume(id)?;
        copied.map(|()| image)
    }

    /// Starts node `id` on the directory `data`, beside its original. Its log is that path with the extension `log`.
    pub fn start_copy(&self, id: u64, data: &Path, new: NewAddresses) -> Result<Process> {
        self.start_beside(id, data, &[], |config, members| {
            change(config, "cluster", "bind_host", Some(COPY_HOST.into()));
            for member in members.iter_mut().filter(|member| new == NewAddresses::All || new == NewAddresses::Own && is_node(member, id)) {
                for listener in LISTENERS {
                    let (_, port) = member[listener].as_str().and_then(|address| address.rsplit_once(':')).context("no address")?;
                    member[listener] = format!("{COPY_HOST}:{port}").into();
                }
            }
            Ok(())
        })
    }

    /// Founds a cluster of one node with this cluster's name and secret, in the directory `data`. It has the id and the peer address of the
    /// stopped node `id`, and no buyer finds it.
    pub fn start_stranger(&self, id: u64, data: &Path) -> Result<Process> {
        self.start_beside(id, data, &["--bootstrap"], |_, members| {
            members.retain(|member| is_node(member, id));
            for (listener, address) in ["api", "admin"].into_iter().zip(ports::free(2)?) {
                members[0][listener] = address.to_string().into();
            }
            Ok(())
        })
    }

    fn start_beside(
        &self,
        id: u64,
        data: &Path,
        more: &[&str],
        edit: impl FnOnce(&mut Table, &mut Vec<Value>) -> Result<()>,
    ) -> Result<Process> {
        let mut config: Table = std::fs::read_to_string(self.config_of(id))?.parse()?;
        let mut members: Vec<Value> = config.remove("members").context("no members")?.try_into()?;
        edit(&mut config, &mut members)?;
        config.insert("members".into(), members.into());
        let file = data.with_extension("toml");
        std::fs::write(&file, config.to_string())?;
        let mut command = self.serve_on(id, &file, data);
        command.arg("--stop-on-stdin-close").args(more);
        self.surround(id, &mut command);
        Process::start(command, &data.with_extension("log"))
    }
}

fn is_node(member: &Value, id: u64) -> bool {
    member["id"].as_integer() == i64::try_from(id).ok()
}
