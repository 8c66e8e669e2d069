//! Explains that a majority of the voters is down, and names the ways out.

use holdfast_client::Client;
use holdfast_client::api::{ClusterHealth, MemberList};
use tokio::time::sleep;

use crate::limits::MAJORITY_ASKED_EVERY;

/// What to tell the operator, if the asked node reaches no majority.
pub(super) fn lack(list: &MemberList, health: &ClusterHealth) -> Option<String> {
    let voters = list.members.iter().filter(|seat| seat.votes).map(|seat| seat.id);
    let (reached, silent): (Vec<u64>, Vec<u64>) = voters.partition(|id| answers(health, *id));
    let (reached, voters) = (reached.len(), reached.len() + silent.len());
    (reached <= voters / 2 && !silent.is_empty()).then(|| {
        let silent: Vec<String> = silent.iter().map(|id| format!("node {id}")).collect();
        format!(
            "node {} reaches {reached} of {voters} voters and needs {}. Without a majority nothing sells, and no member can be added or \
             removed. Start or reconnect {}. If their disks are lost, restore the cluster: docs/operating/restore.md#a-majority-is-lost-for-good",
            health.node,
            voters / 2 + 1,
            silent.join(" or ")
        )
    })
}

/// Asks a node, and returns [`lack`].
pub(super) async fn ask(client: &Client) -> Option<String> {
    let (list, health) = tokio::join!(client.members(), client.health());
    lack(&list.ok()?, &health.ok()?)
}

/// Returns [`lack`] when it has lasted, so that a command need not use up its retries. Never returns while there is a majority.
pub(super) async fn lost(client: &Client) -> String {
    let mut was_lost = false;
    loop {
        sleep(MAJORITY_ASKED_EVERY).await;
        match ask(client).await {
            Some(lack) if was_lost => return lack,
            lack => was_lost = lack.is_some(),
        }
    }
}

pub(super) fn answers(health: &ClusterHealth, node: u64) -> bool {
    health.member(node).is_some_and(|member| member.answered)
}
