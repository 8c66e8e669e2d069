//! `holdfast access status`: asks every node, because each counts its own requests.

use futures_util::future::join_all;
use holdfast_client::api::{AccessInfo, AccessSecret};
use holdfast_client::{Client, ClientConfig};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::{STATUS_ATTEMPT, STATUS_RETRY_FOR};
use crate::output::{self, or_dash};

/// Prints the cluster's access policy, and each node's own access status. Fails if no node answers.
pub(super) async fn run(endpoints: &Endpoints) -> Result<(), Failure> {
    let nodes = endpoints.config().admin;
    let answers = join_all(nodes.iter().map(|node| ask(endpoints, node))).await;
    let newest = answers.iter().flatten().max_by_key(|access| access.version).cloned();
    let Some(newest) = newest else {
        let error = answers.into_iter().find_map(Result::err);
        return Err(error.unwrap_or_else(|| Failure::Usage("no admin address is given".into())));
    };
    if endpoints.json {
        return output::json(&answers.iter().flatten().collect::<Vec<_>>());
    }
    output::fields(&summary(&newest))?;
    output::line("")?;
    let rows: Vec<_> = nodes.iter().zip(&answers).map(|(node, answer)| row(node, answer)).collect();
    output::table(["ADMIN", "SECRET", "WOULD REFUSE", "LAST"], &rows)?;
    let members = endpoints.impatient_client()?.cluster().await.map_or(0, |cluster| cluster.members.len());
    if members > nodes.len() {
        output::line(&format!("\nonly {} of {members} members asked: each counts its own requests, so name all in --admin", nodes.len()))?;
    }
    Ok(())
}

async fn ask(endpoints: &Endpoints, node: &str) -> Result<AccessInfo, Failure> {
    let config =
        ClientConfig { admin: vec![node.to_owned()], attempt_timeout: STATUS_ATTEMPT, retry_for: STATUS_RETRY_FOR, ..endpoints.config() };
    Client::new(config)?.access_info().await.map_err(Failure::from)
}

fn summary(access: &AccessInfo) -> [(&'static str, String); 4] {
    let buyers = (!access.refused_buyers.is_empty()).then(|| access.refused_buyers.join(", "));
    let valid = access.keys.iter().filter(|key| !key.revoked).count();
    let keys = format!("{valid}; `holdfast key list` shows them");
    [("mode", access.mode.to_string()), ("version", access.version.to_string()), ("keys", keys), ("refused buyers", or_dash(buyers))]
}

fn row(node: &str, answer: &Result<AccessInfo, Failure>) -> [String; 4] {
    let node = node.trim_start_matches("http://").trim_start_matches("https://").to_owned();
    match answer {
        Ok(access) => {
            let secret = match access.secret {
                AccessSecret::Absent => "absent",
                AccessSecret::Other => "another one",
                AccessSecret::Right => "right",
            };
            [node, secret.to_owned(), access.would_refuse.to_string(), or_dash(access.last_refused.as_ref())]
        }
        Err(failure) => [node, "-".to_owned(), "-".to_owned(), failure.detail()],
    }
}

#[cfg(test)]
mod tests {
    use holdfast_client::ClientError;

    use super::*;

    #[test]
    fn a_node_that_does_not_answer_has_a_row_with_the_reason() {
        let silent = Err(ClientError::Unavailable { problem: None, detail: "it is down".into() }.into());
        assert_eq!(row("http://a:1", &silent), ["a:1", "-", "-", "it is down"]);
        let mut access = AccessInfo::default();
        (access.secret, access.would_refuse, access.last_refused) = (AccessSecret::Right, 3, Some("GET /v1/skus".into()));
        assert_eq!(row("http://a:1", &Ok(access)), ["a:1", "right", "3", "GET /v1/skus"]);
    }
}
