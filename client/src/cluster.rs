//! Calls about the cluster itself.

use holdfast_api::{
    ClusterHealth, ClusterStatus, FillHistory, GapList, HistoryFilled, Leader, MemberChanged, MemberList, PatchMember, RemovalQuery,
    ServerTime, TransferLeader, paths,
};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// The cluster's state as one node sees it.
    pub async fn cluster(&self) -> Result<ClusterStatus, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::CLUSTER.to_owned())).await
    }

    /// What each member says about itself: whether it is ready, and which history it lacks.
    pub async fn health(&self) -> Result<ClusterHealth, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::HEALTH.to_owned())).await
    }

    /// Accepts the loss of the history that no member has, and returns all accepted gaps. Every member must answer. A repeated call has
    /// no further effect.
    pub async fn accept_gaps(&self) -> Result<GapList, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::GAPS.to_owned())).await
    }

    /// Gives one node a block of history from a backup. It keeps what it lacks, so a repeated call has no further effect.
    pub async fn fill_history(&self, request: &FillHistory) -> Result<HistoryFilled, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::HISTORY_FILL.to_owned()).with_body(request)?).await
    }

    /// The members, with the changes that are not complete.
    pub async fn members(&self) -> Result<MemberList, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::MEMBERS.to_owned())).await
    }

    /// Changes a member's desired state. The cluster then carries it out by itself: [`members`](Self::members) shows the progress. A
    /// repeated call has no further effect. A node may take 15 s to answer: set [`attempt_timeout`](crate::ClientConfig::attempt_timeout)
    /// accordingly.
    pub async fn patch_member(&self, member: u64, patch: &PatchMember) -> Result<MemberChanged, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, member_path(member)).with_body(patch)?;
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }

    /// Removes a member for ever, even if it is down. Progress, repetition and timeout are as for [`patch_member`](Self::patch_member).
    pub async fn remove_member(&self, member: u64, query: RemovalQuery) -> Result<MemberChanged, ClientError> {
        let target = member_path(member) + if query.no_spare { "?no_spare=true" } else { "" };
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, target);
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }

    /// Transfers the leadership, and returns the new leader. If `transfer.to` is not set, repeating the call transfers it again.
    pub async fn transfer_leader(&self, transfer: &TransferLeader) -> Result<Leader, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::LEADER.to_owned()).with_body(transfer)?).await
    }

    /// Cluster time.
    pub async fn time(&self) -> Result<ServerTime, ClientError> {
        let listener = if self.shared.endpoints(Listener::Api).current().is_some() { Listener::Api } else { Listener::Admin };
        self.answer(&Call::read(listener, paths::TIME.to_owned())).await
    }
}

fn member_path(member: u64) -> String {
    paths::fill(paths::MEMBER, &member.to_string())
}
