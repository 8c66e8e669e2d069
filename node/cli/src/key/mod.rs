//! `holdfast key`: creates, lists, rotates and revokes API keys.

mod root;

use std::time::Duration;

use clap::{Args, Subcommand};
use holdfast_client::api::{AccessMode, AccessRole, GivenKeyInfo, KeyInfo, NewKey, RotateKey};

use self::root::RootArgs;
pub use self::root::made_from;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::values::{read_duration, read_word};

/// Create, list, rotate and revoke the API keys of shops, merchants, door staff, backups and operators.
///
/// Commands send the key that the environment variable `HOLDFAST_KEY` has. A key is printed alone on its line, for `export HOLDFAST_KEY=$(…)`.
#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    #[command(subcommand)]
    command: KeyCommand,
}

#[derive(Debug, Subcommand)]
enum KeyCommand {
    /// Print an operator's key made from the access secret. It contacts no node, so you cannot be locked out while you have that file.
    Root(RootArgs),
    /// Make a key and print it. If the holder already has this key, it is printed again.
    Create(CreateArgs),
    /// List the keys, without their secrets.
    List(Endpoints),
    /// Replace a key, and print the new one. Tokens signed with the old key are valid only as long as that key.
    Rotate(RotateArgs),
    /// Revoke all keys of a holder, or one of them. No node accepts them when the command returns.
    Revoke(RevokeArgs),
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// Name of the holder: small letters, digits, hyphens and underscores.
    name: String,
    /// What the key allows: shop (all calls about orders), viewer (all that only read), merchant (sales, queues, reading and
    /// cancelling orders), door (sells at the box office, finds an order), backup (takes backups, nothing else) or operator (everything).
    #[arg(long, value_parser = read_word::<AccessRole>)]
    role: AccessRole,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct RotateArgs {
    /// Name of the holder.
    name: String,
    /// How long the old key stays valid, such as 24h. Default: not at all.
    #[arg(long, value_name = "TIME", value_parser = read_duration)]
    grace: Option<Duration>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct RevokeArgs {
    /// Name of the holder, such as shop-web; or of one key, such as shop-web.1.
    name: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl KeyArgs {
    pub(crate) fn json(&self) -> bool {
        match &self.command {
            KeyCommand::Root(_) => false,
            KeyCommand::Create(args) => args.endpoints.json,
            KeyCommand::List(endpoints) => endpoints.json,
            KeyCommand::Rotate(args) => args.endpoints.json,
            KeyCommand::Revoke(args) => args.endpoints.json,
        }
    }
}

pub(crate) async fn run(args: KeyArgs) -> Result<(), Failure> {
    match args.command {
        KeyCommand::Root(args) => root::run(&args),
        KeyCommand::Create(args) => create(args).await,
        KeyCommand::List(endpoints) => list(&endpoints).await,
        KeyCommand::Rotate(args) => rotate(args).await,
        KeyCommand::Revoke(RevokeArgs { name, endpoints }) => {
            let access = endpoints.patient_client()?.revoke_key_info(&name).await?;
            if endpoints.json { output::json(&access) } else { output::line(&format!("{name} is revoked")) }
        }
    }
}

async fn create(CreateArgs { name, role, endpoints }: CreateArgs) -> Result<(), Failure> {
    // Services get their keys before the cluster asks for them. Staff get one to be kept from harm.
    let is_for_staff = matches!(role, AccessRole::Viewer | AccessRole::Merchant | AccessRole::Door);
    let given = endpoints.patient_client()?.create_key_info(&NewKey::new(name, role)).await?;
    show(&given, &endpoints)?;
    if is_for_staff && endpoints.client()?.access_info().await.is_ok_and(|access| access.mode != AccessMode::Keys) {
        output::warning("warning: the cluster does not require keys, so this role limits nothing until you run `holdfast access keys`");
    }
    Ok(())
}

/// Rotates an API key. The request names the number of the key to replace, so that a retry does not rotate the new key as well.
async fn rotate(args: RotateArgs) -> Result<(), Failure> {
    let client = args.endpoints.patient_client()?;
    let access = client.access_info().await?;
    let number = access.keys.iter().filter(|key| key.name == args.name && is_newest(key)).map(|key| key.number).max();
    let grace_ms = args.grace.map(|grace| u64::try_from(grace.as_millis()).unwrap_or(u64::MAX));
    show(&client.rotate_key_info(&args.name, &RotateKey { number, grace_ms }).await?, &args.endpoints)
}

async fn list(endpoints: &Endpoints) -> Result<(), Failure> {
    let access = endpoints.client()?.access_info().await?;
    if endpoints.json {
        return output::json(&access.keys);
    }
    let rows: Vec<_> = access.keys.iter().map(row).collect();
    output::table(["KEY", "ROLE", "CREATED", "GIVEN OUT", "STATE"], &rows)
}

fn show(given: &GivenKeyInfo, endpoints: &Endpoints) -> Result<(), Failure> {
    if endpoints.json { output::json(given) } else { output::line(given.key.reveal()) }
}

fn is_newest(key: &KeyInfo) -> bool {
    !key.revoked && key.ends_at.is_none()
}

fn row(key: &KeyInfo) -> [String; 5] {
    let state = match key.ends_at {
        _ if key.revoked => "revoked".to_owned(),
        Some(ends) => format!("replaced, ends {ends}"),
        None => "valid".to_owned(),
    };
    [format!("{}.{}", key.name, key.number), key.role.to_string(), key.created_at.to_string(), key.given_at.to_string(), state]
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Time;

    use super::*;

    #[test]
    fn a_list_says_how_each_key_stands() {
        let key = KeyInfo::new("anna".into(), 1, AccessRole::Merchant, Time(0));
        let state = |key: &KeyInfo| row(key)[4].clone();
        let mut replaced = key.clone();
        replaced.ends_at = Some(Time(0));
        let mut revoked = replaced.clone();
        revoked.revoked = true;
        assert_eq!(row(&key)[1], "merchant");
        assert_eq!(state(&key), "valid");
        assert_eq!(state(&replaced), "replaced, ends 1970-01-01T00:00:00.000Z");
        assert_eq!(state(&revoked), "revoked");
        assert!(is_newest(&key) && !is_newest(&replaced));
    }
}
