//! `holdfast key root`: an operator's key from the access secret, without asking a node.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::Args;
use holdfast_client::api::Credential;
use holdfast_node_access::limits::{MAX_ROOT_KEY_LIFE, ROOT_KEY_LIFE};
use holdfast_node_access::{KeyName, Root};

use crate::failure::Failure;
use crate::output;
use crate::values::read_duration;

#[derive(Debug, Args)]
pub(super) struct RootArgs {
    /// The file that `holdfast access init` wrote.
    #[arg(long, value_name = "FILE", default_value = "access.secret")]
    secret_file: PathBuf,
    /// How long the key is valid: at most 24h. Default: 1h.
    #[arg(long, value_name = "TIME", value_parser = read_duration)]
    valid: Option<Duration>,
}

pub(super) fn run(args: &RootArgs) -> Result<(), Failure> {
    output::line(made_from(&args.secret_file, SystemTime::now() + life(args.valid)?)?.reveal())
}

fn life(valid: Option<Duration>) -> Result<Duration, Failure> {
    let life = valid.unwrap_or(ROOT_KEY_LIFE);
    if life > MAX_ROOT_KEY_LIFE {
        return Err(Failure::Usage("--valid may be 24h at most: make another key later, or one with `holdfast key create`".into()));
    }
    Ok(life)
}

/// An operator's key that is valid until `end`, made from the access secret in `file`.
pub fn made_from(file: &Path, end: SystemTime) -> Result<Credential, Failure> {
    let root = Root::read(file).map_err(|error| Failure::Failed(error.to_string()))?;
    let until = end.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(root.key(&KeyName::root(until.as_secs())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_names_its_end() {
        let folder = tempfile::tempdir().unwrap();
        let secret_file = folder.path().join("access.secret");
        let end = UNIX_EPOCH + Duration::from_mins(1);
        assert!(made_from(&secret_file, end).unwrap_err().to_string().contains("cannot read the access secret"));
        Root::create(&secret_file).unwrap();
        assert!(made_from(&secret_file, end).unwrap().reveal().starts_with("root.60."));
        assert_eq!(life(None).unwrap(), ROOT_KEY_LIFE);
        assert!(life(Some(Duration::from_hours(24))).is_ok() && matches!(life(Some(Duration::from_hours(25))), Err(Failure::Usage(_))));
    }
}
