//! Stops a node that the others have outvoted, and writes down the orders that only it may have.
//!
//! 1. Write the file that forbids a start. A restart may get the right state by replay, but would keep the wrong history that it wrote.
//! 2. List the orders since the last agreement. After step 3 the process has too little time for a long list.
//! 3. Raise the fault.
//! 4. When the listeners have stopped, list the orders that have come meanwhile.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use holdfast_inventory::{LogIndex, NodeId};
use holdfast_node_http::Acknowledged;
use holdfast_node_process::locks::read;
use holdfast_raft::RaftNode;
use tokio::time::timeout;

use super::{Runtime, limits};

/// The file that has the reason of the stop.
const OUTVOTED: &str = "outvoted";
const ORDERS: &str = "outvoted-orders.csv";

/// Why a node must not start from this data directory, if it was outvoted.
pub(crate) fn outvoted(data: &Path) -> Option<String> {
    let path = data.join(OUTVOTED);
    fs::read_to_string(&path).ok().map(|reason| format!("{} forbids a start: {reason}", path.display()))
}

impl Runtime {
    /// Takes steps 1 to 3. The node stops even if its disk fails or hangs.
    pub(super) async fn stop_outvoted(&self, raft: &RaftNode, index: LogIndex, against: &[NodeId]) {
        if self.outvoted_listed.get().is_some() {
            return;
        }
        let (agreed, names) = (raft.trail().last_agreed(against), against.iter().map(ToString::to_string).collect::<Vec<_>>());
        let reason = format!(
            "this node's state at log index {index} differs from that of nodes {}, which agree. Keep its data directory: {ORDERS} in it \
             lists what it has acknowledged after index {agreed}. Replace the node: docs/operating/failures.md#nodes-differ",
            names.join(", ")
        );
        let (data, text) = (self.config.data.clone(), reason.clone());
        let mark = move || {
            fs::write(data.join(OUTVOTED), text)?;
            fs::write(data.join(ORDERS), Acknowledged::headings())?;
            [data.join(OUTVOTED), data].iter().try_for_each(|path| File::open(path)?.sync_all())
        };
        drop(timeout(limits::COMPARE_TIMEOUT, holdfast_raft::blocking(mark)).await);
        let listed = self.list_orders(raft, agreed).await;
        self.outvoted_listed.get_or_init(|| listed);
        raft.fail(reason);
    }

    /// Takes step 4, if this node was outvoted.
    pub(crate) async fn finish_outvoted(&self, raft: &RaftNode) {
        if let Some(listed) = self.outvoted_listed.get() {
            self.list_orders(raft, *listed).await;
        }
    }

    /// Appends the entries after `after` to the list, and returns the last one. Also syncs their history, for `backup --data`.
    async fn list_orders(&self, raft: &RaftNode, after: LogIndex) -> LogIndex {
        let (path, node, orders) = (self.config.data.join(ORDERS), self.config.node, raft.orders().clone());
        let (last, state) = (orders.appended_index().unwrap_or_default(), read(raft.inventory()).clone());
        let write = move || -> io::Result<()> {
            let (mut file, acknowledged) =
                (BufWriter::new(File::options().append(true).open(path)?), Acknowledged { node, state: &state, orders: &orders });
            orders.sync_through(last)?;
            (after.0 + 1..=last.0).try_for_each(|index| file.write_all(acknowledged.rows(LogIndex(index))?.as_bytes()))?;
            file.into_inner()?.sync_all()
        };
        if !matches!(timeout(limits::COMPARE_TIMEOUT, holdfast_raft::blocking(write)).await, Ok(Ok(Ok(())))) {
            tracing::error!("{ORDERS} may be incomplete: `holdfast backup --data` lists the paid orders that a replay would lose");
        }
        last
    }
}
