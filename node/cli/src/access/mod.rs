//! `holdfast access`: turns authentication on or off, and blocks buyers.

mod status;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use holdfast_client::api::{AccessInfo, AccessMode, AccessRole, PatchAccess};
use holdfast_node_access::Root;

use crate::endpoints::{Endpoints, KEY_VARIABLE, credential};
use crate::failure::Failure;
use crate::output;

/// Turn authentication on or off, and block buyers.
///
/// Only a cluster on loopback can run without authentication, as that of `holdfast dev` does. To turn it on: create the access
/// secret and copy it to all nodes, create a key for each shop and operator, use `observe` to find callers without a key, and then run
/// `keys`.
#[derive(Debug, Args)]
pub(crate) struct AccessArgs {
    #[command(subcommand)]
    command: AccessCommand,
}

#[derive(Debug, Subcommand)]
enum AccessCommand {
    /// Write a new access secret, from which all keys are made. Copy the file to every node.
    Init(InitArgs),
    /// Show the access mode, and how many requests each node would refuse in mode `keys`.
    Status(Endpoints),
    /// Turn authentication off in a cluster on loopback: anybody who reaches a node may make its calls.
    Open(Endpoints),
    /// Refuse nobody, but count the requests that `keys` would refuse.
    Observe(Endpoints),
    /// Refuse each request without a key or token that allows it.
    Keys(Endpoints),
    /// Refuse the tokens of a buyer.
    Refuse(OneBuyer),
    /// Accept the tokens of a buyer again.
    Accept(OneBuyer),
    /// Switch the cluster to the contacted node's access secret. All keys and tokens become invalid, and no node accepts the old secret
    /// again.
    NewSecret(Endpoints),
}

#[derive(Debug, Args)]
struct InitArgs {
    /// The file. It must not exist yet.
    #[arg(value_name = "FILE", default_value = "access.secret")]
    file: PathBuf,
}

#[derive(Debug, Args)]
struct OneBuyer {
    /// Id of the buyer.
    buyer: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl AccessArgs {
    pub(crate) fn json(&self) -> bool {
        match &self.command {
            AccessCommand::Init(_) => false,
            AccessCommand::Status(endpoints)
            | AccessCommand::Open(endpoints)
            | AccessCommand::Observe(endpoints)
            | AccessCommand::Keys(endpoints)
            | AccessCommand::NewSecret(endpoints) => endpoints.json,
            AccessCommand::Refuse(one) | AccessCommand::Accept(one) => one.endpoints.json,
        }
    }
}

pub(crate) async fn run(args: AccessArgs) -> Result<(), Failure> {
    let patch = PatchAccess::default();
    let mode = |mode| PatchAccess { mode: Some(mode), ..PatchAccess::default() };
    match args.command {
        AccessCommand::Init(init) => self::init(&init),
        AccessCommand::Status(endpoints) => status::run(&endpoints).await,
        AccessCommand::Open(endpoints) => change(&endpoints, mode(AccessMode::Open)).await,
        AccessCommand::Observe(endpoints) => change(&endpoints, mode(AccessMode::Observe)).await,
        AccessCommand::Keys(_) if credential().is_none() => Err(Failure::Usage(format!(
            "this makes the cluster refuse every caller without a key, and you have none: put that of `holdfast key root` into \
             {KEY_VARIABLE} first. `holdfast key list` lists the keys"
        ))),
        AccessCommand::Keys(endpoints) => change(&endpoints, mode(AccessMode::Keys)).await,
        AccessCommand::Refuse(one) => change(&one.endpoints, PatchAccess { refuse_buyers: vec![one.buyer], ..patch }).await,
        AccessCommand::Accept(one) => change(&one.endpoints, PatchAccess { accept_buyers: vec![one.buyer], ..patch }).await,
        AccessCommand::NewSecret(endpoints) => change(&endpoints, PatchAccess { new_secret: true, ..patch }).await,
    }
}

fn init(args: &InitArgs) -> Result<(), Failure> {
    Root::create(&args.file).map_err(|error| Failure::Failed(error.to_string()))?;
    let file = args.file.display();
    output::line(&format!(
        "{file} is written. Copy it to every node, name it there in `access.secret_file`, and restart the nodes one by one."
    ))
}

async fn change(endpoints: &Endpoints, patch: PatchAccess) -> Result<(), Failure> {
    let access = endpoints.patient_client()?.patch_access_info(&patch).await?;
    if endpoints.json { output::json(&access) } else { output::line(&describe(&patch, &access)) }
}

/// Describes the result of a change, and what the operator should do next.
fn describe(patch: &PatchAccess, access: &AccessInfo) -> String {
    if let Some(buyer) = patch.refuse_buyers.first() {
        return format!("the tokens of {buyer} are refused; shops may still order for this buyer");
    }
    if let Some(buyer) = patch.accept_buyers.first() {
        return format!("the tokens of {buyer} are accepted");
    }
    // Switching to a new access secret revokes all API keys. So if keys remain, the contacted node still has the old secret.
    if patch.new_secret && !access.keys.is_empty() {
        return format!(
            "no key has ended: node {} has the cluster's secret. Restart a node with the new one, and name it in --admin",
            access.node
        );
    }
    if patch.new_secret {
        return format!("the cluster has the access secret of node {}: give it to the other nodes, and make new keys", access.node);
    }
    let has_shop = access.keys.iter().any(|key| key.role == AccessRole::Shop && !key.revoked);
    match access.mode {
        AccessMode::Open => "open: everybody who reaches a node may make its calls".to_owned(),
        AccessMode::Observe => "observe: nobody is refused; `holdfast access status` counts who would be".to_owned(),
        AccessMode::Keys if has_shop => "keys: requests without a valid key are refused".to_owned(),
        AccessMode::Keys => {
            "keys: requests without a valid key are refused, and no shop has one: `holdfast key create` makes it".to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operator_who_locks_the_shops_out_is_told() {
        let describe = |mode| {
            let mut access = AccessInfo::default();
            access.mode = mode;
            describe(&PatchAccess { mode: Some(mode), ..PatchAccess::default() }, &access)
        };
        assert!(describe(AccessMode::Keys).contains("no shop has one"));
        assert!(describe(AccessMode::Open).starts_with("open: "));
    }

    #[test]
    fn a_secret_is_written_once() {
        let folder = tempfile::tempdir().unwrap();
        let args = InitArgs { file: folder.path().join("access.secret") };
        init(&args).unwrap();
        assert!(init(&args).unwrap_err().to_string().contains("exists already"));
    }
}
