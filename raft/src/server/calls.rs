//! Handles the calls of another node concurrently, and responds as they finish.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt, StreamExt};
use holdfast_inventory::{LogIndex, NodeId, codec};
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;

use super::Host;
use crate::limits;
use crate::system::blocking::blocking;
use crate::wire::{CallBody, CallRequest, CallResponse, Connection, WireError, pack, unpack};

/// Handles calls until the peer closes the connection. Unfinished calls are dropped then.
pub(crate) async fn serve(connection: Connection, from: NodeId, host: &Arc<Host>) -> Result<(), WireError> {
    let (sink, stream) = connection.split();
    let (responses, done) = mpsc::channel(limits::CALLS_HANDLED);
    // Reading and writing never wait for each other: two nodes that both wait to write would deadlock.
    tokio::select! {
        ended = read(stream, from, host, responses) => ended,
        ended = write(sink, done) => ended,
    }
}

async fn read(
    mut stream: SplitStream<Connection>,
    from: NodeId,
    host: &Arc<Host>,
    responses: mpsc::Sender<CallResponse>,
) -> Result<(), WireError> {
    let permits = Arc::new(Semaphore::new(limits::CALLS_HANDLED));
    let mut handled = JoinSet::new();
    while let Some(frame) = stream.next().await {
        let request: CallRequest = unpack(&frame?)?;
        while handled.try_join_next().is_some() {}
        let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return Ok(()) };
        let (host, responses) = (Arc::clone(host), responses.clone());
        handled.spawn(async move {
            let response = CallResponse { id: request.id, body: handle(&host, from, request.body).await };
            // The channel is closed if the connection has ended, which the caller notices itself.
            drop(responses.send(response).await);
            drop(permit);
        });
    }
    Ok(())
}

async fn write(mut sink: SplitSink<Connection, Bytes>, mut done: mpsc::Receiver<CallResponse>) -> Result<(), WireError> {
    while let Some(first) = done.recv().await {
        let mut next = Some(first);
        while let Some(response) = next {
            sink.feed(pack(&response)).await?;
            next = done.try_recv().ok();
        }
        sink.flush().await?;
    }
    Ok(())
}

async fn handle(host: &Arc<Host>, from: NodeId, body: CallBody) -> Option<Bytes> {
    match body {
        CallBody::Service(body) => Some(host.service.handle(from, body).await),
        CallBody::Members(request) => Some(codec::encode(&host.members.get()?.lead(request).await).into()),
        CallBody::Pages { from, through, max_bytes } => {
            let orders = host.orders.clone();
            let max = max_bytes.min(limits::BACKFILL_BYTES) as usize;
            let place = (LogIndex(from.0), from.1);
            let pages = blocking(move || orders.pages(place, LogIndex(through), max)).await.ok()?;
            match pages {
                Ok(block) => block.map(|block| Bytes::from(codec::encode(&block))),
                // Respond with no pages, so that the peer asks another node.
                Err(error) if holdfast_storage::is_damage(&error) => None,
                Err(error) => {
                    host.alarm.fault(format!("cannot read the order log: {error}"));
                    None
                }
            }
        }
    }
}
