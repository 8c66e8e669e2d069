//! Sends a single request to one node, outside the measured load.

use std::io;

use tokio::io::AsyncReadExt as _;
use tokio::time::timeout;

use super::answer::{Parsed, parse};
use super::limits::LOOK_WITHIN;
use super::link::connect;
use super::request;
use super::target::Target;

/// Sends `GET path`, and returns the status and body of the response. Fails after [`LOOK_WITHIN`].
pub(super) async fn get(target: &Target, path: &str) -> io::Result<(u16, Vec<u8>)> {
    timeout(LOOK_WITHIN, ask(target, path)).await?
}

async fn ask(target: &Target, path: &str) -> io::Result<(u16, Vec<u8>)> {
    let (mut read, write) = connect(target).await?;
    let mut bytes = Vec::new();
    request::bare(&mut bytes, &target.head.0, "GET", path);
    write.write_all(&bytes).await?;
    bytes.clear();
    loop {
        if read.read_buf(&mut bytes).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        match parse(&bytes) {
            Parsed::Complete(answer) => return Ok((answer.status, answer.body.to_vec())),
            Parsed::Partial(_) => {}
            Parsed::Invalid => return Err(io::ErrorKind::InvalidData.into()),
        }
    }
}
