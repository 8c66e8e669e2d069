//! `holdfast deploy nginx`: writes nginx's list of upstream servers, with the nodes that sell.

use std::fs::{self, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::api::{MemberList, MemberSeat, Standing};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::whole_file::WholeFile;

/// Permissions of a new file. It holds no secret.
const READABLE_BY_ALL: u32 = 0o644;

/// nginx gets two `server` lines for each node, with these parameters. The first line makes nginx skip a failed node for 30 s, because each
/// request to a hanging node delays a buyer by 5 s. The second, a `backup` line, lets nginx still try the node when all nodes are being
/// skipped.
const ROLES: [&str; 2] = ["max_fails=1 fail_timeout=30s", "max_fails=0 backup"];

/// Print nginx's list of upstream servers, which deploy/nginx/holdfast.conf includes. Run it again when members have changed.
#[derive(Debug, Args)]
pub struct NginxArgs {
    /// Replace this file atomically instead of printing. After a failure the file is as it was.
    #[arg(long, value_name = "FILE", conflicts_with = "json")]
    out: Option<PathBuf>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl NginxArgs {
    /// Whether `--json` was given, so that errors must be printed as JSON.
    pub fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// Asks the cluster for its members, and prints or writes those that sell.
pub async fn run(NginxArgs { out, endpoints }: NginxArgs) -> Result<(), Failure> {
    let list = endpoints.client()?.members().await?;
    let sellers: Vec<&MemberSeat> = list.members.iter().filter(|record| shall_sell(record)).collect();
    if sellers.is_empty() {
        return Err(Failure::Failed("no member sells: nginx needs at least one server".into()));
    }
    match out {
        Some(file) => replace(&file, &servers(&list)).map_err(|error| Failure::Failed(format!("cannot write {}: {error}", file.display()))),
        None if endpoints.json => output::json(&sellers),
        None => output::line(&servers(&list)),
    }
}

/// Replaces the file at `path` atomically, and keeps its permissions.
fn replace(path: &Path, text: &str) -> io::Result<()> {
    let mut whole = WholeFile::create(path)?;
    let permissions = fs::metadata(path).map_or_else(|_| Permissions::from_mode(READABLE_BY_ALL), |old| old.permissions());
    whole.file().set_permissions(permissions)?;
    writeln!(whole.file(), "{text}")?;
    whole.finish()
}

/// Whether nginx should send buyers to this member. A member that is down stays listed, because nginx fails over to the next one.
fn shall_sell(record: &MemberSeat) -> bool {
    record.standing == Standing::Member && !record.drained
}

/// The text of `holdfast-servers.conf`, without its last line break.
fn servers(list: &MemberList) -> String {
    let mut lines =
        vec!["# Written by `holdfast deploy nginx`. holdfast.conf includes it, and explains why each node is listed twice.".to_owned()];
    let sellers = list.members.iter().filter(|record| shall_sell(record));
    lines.extend(sellers.flat_map(|record| ROLES.map(|role| format!("server {} weight={} {role};", record.api, record.weight))));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(id: u64, standing: Standing, drained: bool) -> MemberSeat {
        MemberSeat {
            id,
            standing,
            votes: true,
            shall_vote: true,
            drained,
            sells: false,
            weight: 2,
            replaces: None,
            api: format!("10.0.0.{id}:7110"),
            admin: String::new(),
            peer: String::new(),
            behind: None,
            silent_ms: None,
        }
    }

    #[test]
    fn a_file_is_replaced_whole_and_keeps_its_permissions() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("servers.conf");
        let mode = || fs::metadata(&path).unwrap().permissions().mode() & 0o777;
        replace(&path, "old").unwrap();
        assert_eq!(mode(), 0o644);

        fs::set_permissions(&path, Permissions::from_mode(0o640)).unwrap();
        let reader = fs::File::open(&path).unwrap();
        replace(&path, "new").unwrap();
        assert_eq!((fs::read_to_string(&path).unwrap().as_str(), mode()), ("new\n", 0o640));
        assert_eq!(io::read_to_string(reader).unwrap(), "old\n", "the old file was written to");
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    /// Tests which members nginx's list includes, and that the repository's `holdfast-servers.conf` equals the list for three new nodes.
    #[test]
    fn buyers_go_to_the_members_that_shall_sell() {
        let members = vec![
            record(1, Standing::Member, false),
            record(2, Standing::Member, true),
            record(3, Standing::Leaving, false),
            record(4, Standing::Joining, false),
            record(5, Standing::Gone, false),
        ];
        let text = servers(&MemberList { leader: None, members, changes: Vec::new() });
        assert_eq!(text.lines().skip(1).collect::<Vec<_>>(), ROLES.map(|role| format!("server 10.0.0.1:7110 weight=2 {role};")));

        let members = [1, 2, 3].map(|id| MemberSeat { weight: 1, ..record(id, Standing::Member, false) }).into();
        let text = servers(&MemberList { leader: None, members, changes: Vec::new() });
        assert_eq!(text + "\n", include_str!("../../../deploy/nginx/holdfast-servers.conf"));
    }
}
