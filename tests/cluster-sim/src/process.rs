//! The process of a node that can be starved or paused.
//!
//! turmoil runs every host in every step. So such a process has a runtime of its own, which the world steps or leaves out. When the process
//! runs again, its clock first jumps over the steps that it missed, and its timers fire late. The host plays the kernel: it keeps accepting
//! connections and buffers their bytes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use holdfast_raft::simulated::{Socket, Stream};
use tokio::runtime::{Builder, Handle, RngSeed, Runtime, UnhandledPanic};
use tokio::task::LocalSet;
use tokio::time::{advance, sleep};
use tokio_util::task::AbortOnDropHandle;

use crate::limits::{SOCKET_BUFFER_BYTES, TICK};
use crate::network;

thread_local! {
    /// The runtimes of the hosts that play a kernel, by host name.
    static KERNELS: RefCell<BTreeMap<String, Handle>> = RefCell::default();
}

/// When a starved process runs: for `runs_ms` in every `period_ms`.
#[derive(Clone, Copy, Debug)]
#[allow(clippy::struct_field_names, reason = "units come last")]
pub(crate) struct Ration {
    pub(crate) runs_ms: u64,
    pub(crate) period_ms: u64,
    pub(crate) phase_ms: u64,
}

impl Ration {
    pub(crate) fn runs_at(self, now: Duration) -> bool {
        (now.as_millis() + u128::from(self.phase_ms)) % u128::from(self.period_ms) < u128::from(self.runs_ms)
    }
}

/// Dropping it kills the process.
pub(crate) struct Process {
    runtime: Runtime,
    local: LocalSet,
    /// How far its clock is behind.
    missed: Duration,
}

impl Process {
    /// `main` begins with the first step.
    pub(crate) fn new(main: impl Future<Output = ()> + 'static) -> Self {
        let seed = RngSeed::from_bytes(&holdfast_storage::simulated::random::<u64>().to_le_bytes());
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true).rng_seed(seed).unhandled_panic(UnhandledPanic::ShutdownRuntime);
        let (runtime, mut local) = (builder.build().expect("a runtime without IO needs no resource"), LocalSet::new());
        local.unhandled_panic(UnhandledPanic::ShutdownRuntime).spawn_local(main);
        Self { runtime, local, missed: Duration::ZERO }
    }

    /// Lets one step pass, in which the process `runs` or not.
    pub(crate) fn step(&mut self, runs: bool) {
        if !runs {
            self.missed += TICK;
            return;
        }
        let missed = std::mem::take(&mut self.missed);
        self.local.block_on(&self.runtime, async {
            advance(missed).await;
            sleep(TICK).await;
        });
    }
}

/// Forgets the kernels of an earlier run.
pub(crate) fn begin() {
    KERNELS.take();
}

/// Makes the current host the kernel of the process with this host name.
pub(crate) async fn run_kernel(name: String) {
    network::name_host(&name);
    KERNELS.with_borrow_mut(|kernels| kernels.insert(name, Handle::current()));
    std::future::pending::<()>().await;
}

fn kernel() -> Option<Handle> {
    KERNELS.with_borrow(|kernels| kernels.get(&network::own_name()).cloned())
}

/// Runs `call` on the current host. Only there do turmoil's sockets work.
pub(crate) async fn system_call<T: Send + 'static>(call: impl Future<Output = io::Result<T>> + Send + 'static) -> io::Result<T> {
    match kernel() {
        Some(kernel) => AbortOnDropHandle::new(kernel.spawn(call)).await?,
        None => call.await,
    }
}

/// The stream through which the process of the current host uses `socket`.
pub(crate) fn stream(mut socket: impl Socket + 'static) -> Stream {
    let Some(kernel) = kernel() else { return Box::new(socket) };
    let (stream, mut buffer) = tokio::io::duplex(SOCKET_BUFFER_BYTES);
    kernel.spawn(async move { tokio::io::copy_bidirectional(&mut socket, &mut buffer).await });
    Box::new(stream)
}
