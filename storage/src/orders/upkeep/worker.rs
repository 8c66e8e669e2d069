//! Starts the threads that write and seal an order log. A simulation starts a task instead.
//!
//! Both have the normal priority. `apply` waits for the writer, the writer waits for the sealer's rotations, and sled's threads inherit the
//! priority of the thread that opens a database. The sealer only copies pages [in the background](crate::in_background).

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::start_order_workers;

#[cfg(not(feature = "simulation"))]
pub(crate) use threaded::start_order_workers;

#[cfg(not(feature = "simulation"))]
mod threaded {
    use std::sync::Arc;
    use std::thread::{Builder, JoinHandle};
    use std::{io, time::Duration};

    use crate::limits::{SEAL_LOOK_MS, SEAL_RETRY_MS};
    use crate::orders::shared::core::OrderCore;
    use crate::orders::shared::page_writer::run_until_closed;

    /// Starts the writer and the sealer, and returns their handles. The simulated version returns no handles, because it has no threads.
    pub(crate) fn start_order_workers(core: &Arc<OrderCore>) -> io::Result<Vec<JoinHandle<()>>> {
        let start = |name: &str, run: fn(&OrderCore)| {
            let core = Arc::clone(core);
            Builder::new().name(name.into()).spawn(move || {
                run(&core);
                core.memtable().workers -= 1;
                core.progress.notify_all();
            })
        };
        core.memtable().workers = 2;
        let mut workers = vec![start("order-writer", run_until_closed)?, start("order-sealer", seal_until_closed)?];
        let journals: Vec<_> = core.layers().journals().map(|(journal, _)| Arc::clone(journal)).collect();
        if !journals.is_empty() {
            // An error reaches the next read, which loads the journal again.
            let load = move || journals.iter().for_each(|journal| drop(journal.load()));
            workers.push(Builder::new().name("order-loader".into()).spawn(load)?);
        }
        Ok(workers)
    }

    fn seal_until_closed(core: &OrderCore) {
        let mut pause_ms = SEAL_LOOK_MS;
        while !core.memtable().is_closed {
            core.form.pause_sealer(Duration::from_millis(pause_ms));
            if core.memtable().is_closed {
                return;
            }
            pause_ms = core.seal().map_or(SEAL_RETRY_MS, |has_worked| if has_worked { 0 } else { SEAL_LOOK_MS });
            if pause_ms > 0 {
                core.patrol();
            }
        }
    }
}
