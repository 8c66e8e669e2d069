//! `holdfast member list`.

use holdfast_client::api::{ClusterHealth, MemberList, MemberSeat, Standing};

use super::majority;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::SHOWN_SILENCE_MS;
use crate::output::{self, or_dash};

/// Prints every member that the cluster ever had, and its pending changes.
pub(super) async fn run(endpoints: &Endpoints) -> Result<(), Failure> {
    let list = endpoints.client()?.members().await?;
    if endpoints.json {
        return output::json(&list);
    }
    // Only a leader knows for how long a member has been silent.
    let health = if list.leader.is_none() { endpoints.health_client()?.health().await.ok() } else { None };
    let rows: Vec<_> = list.members.iter().map(|record| row(record, list.leader, health.as_ref())).collect();
    output::table(["NODE", "ROLE", "STATE", "SELLS", "WEIGHT", "BEHIND", "API", "ADMIN"], &rows)?;
    output::line("")?;
    output::line(&health.and_then(|health| majority::lack(&list, &health)).unwrap_or_else(|| summary(&list)))
}

fn summary(list: &MemberList) -> String {
    match (list.leader, &list.changes[..]) {
        (None, _) => "no leader answers: this is what the asked node knows".to_owned(),
        (_, []) => "no changes are under way".to_owned(),
        (_, changes) => changes.iter().map(|change| change.detail.as_str()).collect::<Vec<_>>().join("\n"),
    }
}

fn row(record: &MemberSeat, leader: Option<u64>, health: Option<&ClusterHealth>) -> [String; 8] {
    if record.standing == Standing::Gone {
        return [record.id.to_string(), "-".into(), "gone".into(), "-".into(), "-".into(), "-".into(), "-".into(), "-".into()];
    }
    let role = match record.votes {
        _ if leader == Some(record.id) => "leader",
        true => "voter",
        false => "learner",
    };
    let state = if record.drained && record.standing == Standing::Member { "drained".to_owned() } else { record.standing.to_string() };
    let silent = record.silent_ms.filter(|silent| *silent >= SHOWN_SILENCE_MS);
    let state = match silent {
        Some(silent) => format!("{state}, silent for {} s", silent / 1_000),
        None if health.is_some_and(|health| !majority::answers(health, record.id)) => format!("{state}, silent"),
        None => state,
    };
    let sells = if record.sells { "yes" } else { "no" }.to_owned();
    let (weight, behind) = (record.weight.to_string(), or_dash(record.behind));
    [record.id.to_string(), role.into(), state, sells, weight, behind, record.api.clone(), record.admin.clone()]
}
