//! Implements openraft's network traits.

use std::future::Future;
use std::time::Duration;

use futures_util::{Stream, StreamExt};
use holdfast_storage::Snapshots;
use openraft::OptionalSend;
use openraft::alias::SnapshotOf;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};

use super::append::End;
use super::notices::Waiting;
use super::pace::{Deadline, Newcomers, paced};
use super::snapshot::{self, SendError, Target};
use super::spares::Spares;
use super::transfers::Transfers;
use super::{append, control};
use crate::PeerNode;
use crate::adapter::mirror::SnapshotMetaV1;
use crate::adapter::types::{TypeConfig, Vote};
use crate::health::alarm::Alarm;
use crate::limits;
use crate::members::Purpose;
use crate::store::snapshot::SnapshotFile;
use crate::wire::{ControlRequest, ControlResponse};

type Rpc<T> = Result<T, RPCError<TypeConfig>>;

/// openraft's network factory: creates a client for each peer and purpose. It opens no connections itself.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    pub(crate) spares: Spares,
    pub(crate) snapshots: Snapshots,
    pub(crate) transfers: Transfers,
    pub(crate) waiting: Waiting,
    pub(crate) newcomers: Newcomers,
    pub(crate) alarm: Alarm,
}

/// Sends to one peer, for one purpose.
pub(crate) struct PeerClient {
    network: Network,
    to: u64,
    address: String,
    /// Whether `stream_append` sends one heartbeat on the control connection instead of opening a stream.
    heartbeat: bool,
    deadline: Deadline,
}

impl Network {
    fn client(&self, to: u64, node: &PeerNode, heartbeat: bool) -> PeerClient {
        PeerClient { network: self.clone(), to, address: node.peer.clone(), heartbeat, deadline: Deadline::default() }
    }

    /// Reports why a snapshot was not sent. Returns when openraft may try again.
    async fn not_sent(&self, peer: u64, error: &SendError, took: Duration) {
        if let SendError::Damaged(error) = error {
            self.alarm.fault(format!("cannot read this node's newest snapshot: {error}"));
        }
        if matches!(error, SendError::Unreachable(_)) {
            tracing::debug!(peer, %error, "cannot send a snapshot to a peer");
        } else {
            tracing::warn!(peer, %error, "cannot send a snapshot to a peer");
        }
        if matches!(error, SendError::Refused(_)) {
            let [least, most] = [limits::SNAPSHOT_REFUSED_PAUSE_LEAST_MS, limits::SNAPSHOT_REFUSED_PAUSE_MS].map(Duration::from_millis);
            tokio::time::sleep((took * limits::SNAPSHOT_REFUSED_PAUSE_FACTOR).clamp(least, most)).await;
        }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, node: &PeerNode) -> PeerClient {
        self.client(target, node, false)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &PeerNode) -> PeerClient {
        self.client(target, node, true)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &PeerNode) -> PeerClient {
        self.client(target, node, false)
    }
}

impl PeerClient {
    /// Sends a request on a control connection. Ignores openraft's time limit, which is too short for slow links and disks; openraft
    /// accepts a late response too.
    async fn request(&self, request: ControlRequest) -> Rpc<ControlResponse> {
        control::request(&self.network.spares, self.to, &self.address, &request).await.map_err(|error| append::unreachable(&error))
    }

    async fn append_once(&self, request: &AppendEntriesRequest<TypeConfig>) -> Rpc<AppendResult<TypeConfig>> {
        match self.request(ControlRequest::Append(request.into())).await? {
            ControlResponse::Appended(appended) => Ok(appended.into()),
            other => Err(unexpected(&other)),
        }
    }
}

fn unexpected(response: &ControlResponse) -> RPCError<TypeConfig> {
    let what = match response {
        ControlResponse::Stopped => "the node has stopped",
        _ => "the response belongs to another request",
    };
    Unreachable::new(&std::io::Error::other(what)).into()
}

impl RaftNetworkV2<TypeConfig> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(&mut self, request: AppendEntriesRequest<TypeConfig>, _option: RPCOption) -> Rpc<AppendResult<TypeConfig>> {
        self.append_once(&request).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Rpc<BoxStream<'s, Rpc<AppendResult<TypeConfig>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            if self.heartbeat {
                // openraft polls for the end of the stream right after the one response.
                let response = match input.next().await {
                    Some(request) => Some(Ok(self.append_once(&request).await?)),
                    None => None,
                };
                return Ok(Box::pin(futures_util::stream::iter(response)) as BoxStream<'s, _>);
            }
            let (spares, to) = (self.network.spares.clone(), self.to);
            let connection = spares.take(to, &self.address, Purpose::Append).await.map_err(|error| append::unreachable(&error))?;
            let ended = move |end| match end {
                End::Complete(connection) => spares.put(to, Purpose::Append, *connection),
                End::Broken(error) => {
                    spares.discard(to);
                    spares.dialer.report_failure(to, &error.into());
                }
            };
            let newcomers = self.network.newcomers.clone();
            let input = paced(input, self.deadline.clone(), move || newcomers.has(to));
            Ok(append::stream(connection, input, self.network.waiting.notices(to), ended))
        })
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(Duration::from_millis(limits::REDIAL_MS))))
    }

    async fn vote(&mut self, request: VoteRequest<TypeConfig>, _option: RPCOption) -> Rpc<VoteResponse<TypeConfig>> {
        match self.request(ControlRequest::Vote((&request).into())).await? {
            ControlResponse::Ballot(ballot) => Ok(ballot.into()),
            other => Err(unexpected(&other)),
        }
    }

    /// An unreachable peer is an error, never a grant. Otherwise an isolated node would start elections in ever higher terms.
    async fn pre_vote(&mut self, request: VoteRequest<TypeConfig>, _option: RPCOption) -> Rpc<VoteResponse<TypeConfig>> {
        #[cfg(feature = "simulation")]
        crate::system::simulated::note_pre_vote();
        match self.request(ControlRequest::PreVote((&request).into())).await? {
            ControlResponse::Ballot(ballot) => Ok(ballot.into()),
            other => Err(unexpected(&other)),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<TypeConfig, SnapshotFile>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let SnapshotFile::Stored(info) = snapshot.snapshot else {
            return Err(Unreachable::new(&std::io::Error::other("the snapshot is not complete")).into());
        };
        let Network { spares, transfers, snapshots, .. } = &self.network;
        let target = Target { dialer: &spares.dialer, transfers, to: self.to, address: &self.address };
        let meta = SnapshotMetaV1::from(&snapshot.meta);
        let sending = async {
            let began = tokio::time::Instant::now();
            let sent = snapshot::send(target, &vote, meta, info, snapshots.clone()).await;
            if let Err(error) = &sent {
                self.network.not_sent(self.to, error, began.elapsed()).await;
            }
            sent
        };
        tokio::select! {
            biased;
            closed = cancel => Err(StreamingError::Closed(closed)),
            result = sending => result.map_err(|error| Unreachable::new(&error).into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Rpc<TransferLeaderResponse<TypeConfig>> {
        match self.request(ControlRequest::Transfer((&request).into())).await? {
            ControlResponse::Transferred => Ok(Ok(())),
            ControlResponse::VoteChanged { expected, actual } => {
                Ok(Err(TransferLeaderError::VoteChanged { expected: expected.into(), actual: actual.into() }))
            }
            ControlResponse::LogNotFlushed { expected, actual } => {
                let (expected, actual) = (expected.map(Into::into), actual.map(Into::into));
                Ok(Err(TransferLeaderError::LogNotFlushed { expected, actual }))
            }
            other => Err(unexpected(&other)),
        }
    }
}
