//! Options shared by all subcommands that call a cluster.

use std::convert::Infallible;
use std::env;
use std::ffi::{OsStr, OsString};

use clap::Args;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_client::api::Credential;
use holdfast_client::{Client, ClientConfig, ClientError};
use thiserror::Error;

use crate::ca::Ca;
use crate::limits::{MEMBER_ATTEMPT, MEMBER_RETRY_FOR, STATUS_ATTEMPT, STATUS_RETRY_FOR};
use crate::list::{self, List};

/// A list of addresses is empty.
#[derive(Debug, Error)]
#[error("{0}: name a node, like http://127.0.0.1:7110, or unset the environment variable")]
pub struct NoAddresses(list::ListError<Infallible>);

/// Addresses of the nodes, and the output format.
#[derive(Clone, Debug, Args)]
pub struct Endpoints {
    /// API addresses of the nodes, separated by commas. The first node that answers is used. Without a scheme, an address means
    /// HTTPS, or plain HTTP on loopback.
    #[arg(long, env = "HOLDFAST_API", value_name = "URL", default_value = DEV_API, value_parser = addresses)]
    api: Vec<List<String>>,
    /// Admin addresses of the nodes, separated by commas.
    #[arg(long, env = "HOLDFAST_ADMIN", value_name = "URL", default_value = DEV_ADMIN, value_parser = addresses)]
    admin: Vec<List<String>>,
    #[command(flatten)]
    ca: Ca,
    /// Print JSON.
    #[arg(long)]
    pub json: bool,
}

/// The default addresses of `holdfast dev`.
pub const DEV_API: &str = "http://127.0.0.1:7110,http://127.0.0.1:7120,http://127.0.0.1:7130";
const DEV_ADMIN: &str = "http://127.0.0.1:7111,http://127.0.0.1:7121,http://127.0.0.1:7131";

impl Endpoints {
    /// A client for these nodes.
    pub fn client(&self) -> Result<Client, ClientError> {
        Client::new(self.config())
    }

    /// A client that sends every call to the `--admin` addresses, even calls that normally go to `--api`. Operators' commands use it,
    /// because `--api` may be unset, or may point at a cache with stale responses.
    pub(crate) fn admin_client(&self) -> Result<Client, ClientError> {
        let config = self.config();
        Client::new(ClientConfig { api: config.admin.clone(), ..config })
    }

    /// The configuration for calls that both listeners serve. They all go to the admin listener, unless only `--api` names other nodes: the
    /// default of `--admin` is then another cluster.
    pub(crate) fn either_config(&self) -> ClientConfig {
        let config = self.config();
        let is_foreign = config.admin.join(",") == DEV_ADMIN && config.api.iter().any(|api| !DEV_API.split(',').any(|dev| dev == api));
        if is_foreign { ClientConfig { admin: Vec::new(), ..config } } else { ClientConfig { api: config.admin.clone(), ..config } }
    }

    /// A client for a look-up that only adds to a command's output, and must not hold the command up.
    pub(crate) fn glancing_client(&self) -> Result<Client, ClientError> {
        Client::new(ClientConfig { attempt_timeout: STATUS_ATTEMPT, retry_for: STATUS_RETRY_FOR, ..self.either_config() })
    }

    /// A client with short timeouts, so that `status` answers soon even if nodes hang.
    pub(crate) fn impatient_client(&self) -> Result<Client, ClientError> {
        Client::new(ClientConfig { attempt_timeout: STATUS_ATTEMPT, retry_for: STATUS_RETRY_FOR, ..self.config() })
    }

    /// Like [`impatient_client`](Self::impatient_client), but with enough time for a health request, in which the contacted node asks every
    /// member and waits for their answers.
    pub(crate) fn health_client(&self) -> Result<Client, ClientError> {
        Client::new(self.health_config())
    }

    /// One [`health_client`](Self::health_client) for each admin address.
    pub(crate) fn health_client_of_each(&self) -> Result<Vec<Client>, ClientError> {
        let config = self.health_config();
        let only = |admin: &String| Client::new(ClientConfig { api: vec![admin.clone()], admin: vec![admin.clone()], ..config.clone() });
        config.admin.iter().map(only).collect()
    }

    fn health_config(&self) -> ClientConfig {
        let (attempt_timeout, retry_for) = (STATUS_ATTEMPT + HEALTH_TIMEOUT, STATUS_RETRY_FOR + 2 * HEALTH_TIMEOUT);
        ClientConfig { attempt_timeout, retry_for, ..self.config() }
    }

    /// A client with long timeouts, for membership changes and the like. The contacted node may have to wait long for the leader's answer.
    /// Timing out early and retrying would only start that wait again.
    pub(crate) fn patient_client(&self) -> Result<Client, ClientError> {
        Client::new(ClientConfig { attempt_timeout: MEMBER_ATTEMPT, retry_for: MEMBER_RETRY_FOR, ..self.config() })
    }

    /// The client configuration for these nodes.
    pub fn config(&self) -> ClientConfig {
        ClientConfig::with_api(list::all(&self.api))
            .and_admin(list::all(&self.admin))
            .and_credential(credential())
            .and_trust(self.ca.trust())
    }
}

/// Environment variable with the key or token that commands send. There is no option for it, because a command line is seen by others and
/// remembered by the shell.
pub(crate) const KEY_VARIABLE: &str = "HOLDFAST_KEY";

/// The key or token from the environment.
pub(crate) fn credential() -> Option<Credential> {
    credential_in(KEY_VARIABLE)
}

/// The key or token in this environment variable.
pub(crate) fn credential_in(variable: &str) -> Option<Credential> {
    env::var(variable).ok().filter(|key| !key.trim().is_empty()).map(|key| Credential::new(&key))
}

/// Reads a list of addresses. The client checks each of them.
pub fn addresses(text: &str) -> Result<List<String>, NoAddresses> {
    list::read(text, str::parse).map_err(NoAddresses)
}

/// Rejoins an address list that the shell has split at spaces, as in `--admin http://a:1 http://b:1`.
pub(crate) fn joined(args: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut joined: Vec<OsString> = Vec::new();
    // The index in `joined` of the address list that is being read.
    let mut value = None;
    for arg in args {
        let in_list = value.is_some_and(|value| joined.len() > value);
        if in_list && joined.last().is_some_and(|list| continues(list, &arg)) {
            if let Some(list) = joined.last_mut() {
                list.push(",");
                list.push(arg);
            }
            continue;
        }
        if in_list {
            value = None;
        }
        joined.push(arg);
        match joined.last().and_then(|arg| arg.to_str()) {
            Some("--api" | "--admin") => value = Some(joined.len()),
            Some(arg) if arg.starts_with("--api=") || arg.starts_with("--admin=") => value = Some(joined.len() - 1),
            _ => {}
        }
    }
    joined
}

/// Whether the argument `next` continues the address list `list`: it is a URL, or `list` ends with a comma and `next` is not an option.
fn continues(list: &OsStr, next: &OsStr) -> bool {
    let (Some(list), Some(next)) = (list.to_str(), next.to_str()) else { return false };
    next.starts_with("http://") || next.starts_with("https://") || (list.ends_with(',') && !next.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_that_the_shell_separated_are_one_list_again() {
        let read_again = |line: &str| joined(line.split(' ').map(OsString::from)).join(OsStr::new(" ")).into_string().unwrap();
        for (typed, read) in [
            ("status --admin http://a:1 http://b:1 --json", "status --admin http://a:1,http://b:1 --json"),
            ("status --admin http://a:1, http://b:1", "status --admin http://a:1,,http://b:1"),
            ("status --admin https://a:1 https://b:1", "status --admin https://a:1,https://b:1"),
            ("status --admin=a:1, b:1, c:1", "status --admin=a:1,,b:1,,c:1"),
            ("buy --api http://a:1 tee-m:2 --buyer b", "buy --api http://a:1 tee-m:2 --buyer b"),
            ("sku show tee-m --admin http://a:1, --json", "sku show tee-m --admin http://a:1, --json"),
            ("verify --from http://a:1 http://b:1", "verify --from http://a:1 http://b:1"),
        ] {
            assert_eq!(read_again(typed), read);
        }
    }
}
