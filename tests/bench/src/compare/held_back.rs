//! A bound on the processor time of some processes, by pauses.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use holdfast_harness::process::{Signal, send};

use super::limits::SLICE_MS;

/// Stops these processes for a part of each slice of time, until the result is dropped. This takes the same part of their
/// rate on any machine.
pub fn slow_down(processes: Vec<u32>, per_cent: u32) -> Sender<()> {
    let ((lasts, ended), hundredth) = (channel(), Duration::from_millis(SLICE_MS.into()) / 100);
    let signal = move |signal| processes.iter().for_each(|id| _ = send(signal, *id));
    std::thread::spawn(move || {
        while ended.recv_timeout(hundredth * (100 - per_cent)) == Err(RecvTimeoutError::Timeout) {
            signal(Signal::STOP);
            std::thread::sleep(hundredth * per_cent);
            signal(Signal::CONT);
        }
    });
    lasts
}
