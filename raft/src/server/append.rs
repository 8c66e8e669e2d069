//! Receives a leader's stream of log entries, and responds in the order of the requests.

use futures_util::{SinkExt, StreamExt};
use openraft::raft::AppendEntriesRequest;
use tokio_util::sync::CancellationToken;

use crate::adapter::types::TypeConfig;
use crate::limits;
use crate::store::machine::Consensus;
use crate::wire::{Append, Appended, Connection, WireError, pack, unpack};

/// Passes the leader's append requests to openraft and sends the responses, until one of these happens:
///
/// * the leader closes its half of the connection;
/// * the node stops, and the requests that had arrived have their responses;
/// * a response is not a success;
/// * a frame is damaged: the leader misses a response and starts a new stream.
pub(crate) async fn serve(connection: Connection, consensus: &Consensus, stopping: &CancellationToken) -> Result<(), WireError> {
    let (mut sink, stream) = connection.split();
    let requests = stream.map(|frame| unpack::<Append>(&frame?).map(AppendEntriesRequest::<TypeConfig>::from)).scan(
        (),
        |(), request: Result<_, WireError>| {
            if let Err(error) = &request {
                tracing::warn!(%error, "a stream of log entries from the leader broke");
            }
            std::future::ready(request.ok())
        },
    );
    let requests = requests.take_until(stopping.clone().cancelled_owned());
    let responses = std::pin::pin!(consensus.stream_append(requests));
    let mut chunks = responses.ready_chunks(limits::COALESCED_FRAMES);
    while let Some(responses) = chunks.next().await {
        for response in responses {
            let Ok(response) = response else { return Err(WireError::Closed) };
            sink.feed(pack(&Appended::from(&response))).await?;
        }
        sink.flush().await?;
    }
    Ok(sink.close().await?)
}
