//! `GET /v1/cluster`: the cluster as this node sees it.

use axum::response::Response;
use holdfast_api::{ClusterStatus, Digest, Disk, Member, Role};
use holdfast_inventory::Level;
use http::StatusCode;

use super::members;
use crate::app::App;
use crate::gate::Caller;
use crate::port::{ClusterView, MemberView, Port};
use crate::reply::json_answer;

/// Returns the cluster's status. Works without a leader, because operators need it most then.
pub(crate) async fn cluster<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &read(&caller).await)
}

/// The cluster as this node sees it.
pub(crate) async fn read<P: Port>(app: &App<P>) -> ClusterStatus {
    let view = app.port.cluster().await;
    let (digest, level) = {
        let inventory = app.port.inventory();
        let digest = Digest { index: inventory.last_index().0, value: format!("{:032x}", inventory.digest()) };
        (digest, inventory.level())
    };
    status(view, app.port.node().0, digest, level)
}

fn status(view: ClusterView, node: u64, digest: Digest, level: Level) -> ClusterStatus {
    ClusterStatus {
        cluster_id: format!("{:032x}", view.cluster_id),
        node,
        leader: view.leader.map(|leader| leader.0),
        term: view.term,
        applied: view.applied.0,
        committed: view.committed.0,
        members: view.members.into_iter().map(member).collect(),
        digest,
        level: level.0,
        disk: Disk { used_bytes: view.used_bytes, free_bytes: view.free_bytes },
        space: view.space,
    }
}

fn member(view: MemberView) -> Member {
    Member {
        id: view.node.0,
        role: if view.is_voter { Role::Voter } else { Role::Learner },
        api: view.api,
        admin: view.admin,
        peer: view.peer,
        disk_id: view.disk.map(|disk| format!("{disk:032x}")),
        alive: view.is_alive,
        lag: view.lag,
        session: view.session.map(|session| session.0),
        clock_offset_ms: view.clock_offset_ms,
        version: view.version,
        standing: members::standing(view.standing),
        drained: view.is_drained,
    }
}
