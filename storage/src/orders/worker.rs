//! Starts the thread that writes an order log. A simulation starts a task instead.

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::start_page_writer;

#[cfg(not(feature = "simulation"))]
pub(crate) use threaded::start_page_writer;

#[cfg(not(feature = "simulation"))]
mod threaded {
    use std::{io, sync::Arc, thread::JoinHandle};

    use crate::orders::core::OrderCore;
    use crate::orders::page_writer::run_until_closed;

    /// The handle is optional because a simulation has no thread to join.
    pub(crate) fn start_page_writer(core: &Arc<OrderCore>) -> io::Result<Option<JoinHandle<()>>> {
        let core = Arc::clone(core);
        std::thread::Builder::new().name("order-writer".into()).spawn(move || run_until_closed(&core)).map(Some)
    }
}
