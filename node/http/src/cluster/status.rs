//! `GET /v1/cluster`: the cluster as this node sees it.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{CatchUp, ClusterStatus, Digest, Disk, LaterEntries, Member, Role, Time, next_step_of_catch_up};
use holdfast_inventory::catch_up::Restore;
use holdfast_inventory::{Level, Restores};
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
    let (digest, level, restores) = {
        let inventory = app.port.inventory();
        let digest = Digest { index: inventory.last_index().0, value: format!("{:032x}", inventory.digest()) };
        (digest, inventory.level(), Arc::clone(inventory.restores()))
    };
    status(view, app.port.node().0, digest, level, &restores)
}

fn status(view: ClusterView, node: u64, digest: Digest, level: Level, restores: &Restores) -> ClusterStatus {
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
        catch_up: catch_up(restores),
        restored_from: restores.all().iter().map(|restore| format!("{:032x}", restore.cluster)).collect(),
    }
}

fn catch_up(restores: &Restores) -> Option<CatchUp> {
    let payments_since = Time(restores.catching_up_since()?.0);
    let entries = |&Restore { cluster, index, digest, through, .. }: &Restore| {
        Some(LaterEntries { cluster_id: format!("{cluster:032x}"), index: index.0, through: through?.0, digest: format!("{digest:032x}") })
    };
    let those =
        |is_repeated: bool| restores.unfinished().filter(|restore| restore.is_repeated == is_repeated).filter_map(entries).collect();
    Some(CatchUp {
        payments_since,
        pending: those(false),
        repeated: those(true),
        next: next_step_of_catch_up(payments_since, restores.has_pending()),
    })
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
