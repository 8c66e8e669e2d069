//! The cron job that runs `holdfast setup` each month, which renews the certificates of a cluster of several machines.
//!
//! The job needs the operator's folder and her logins. So it is only written where root runs `setup` on a machine of the cluster: any
//! other computer may be a laptop that is switched off on that day.

use std::path::Path;

use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output::word;

use super::SetupArgs;
use super::node::Node;
use crate::init::folder::{PUBLIC, replace};

const FOLDER: &str = "/etc/cron.d";
const FILE: &str = "holdfast-setup";
/// Debian has the folder also without the program that reads it.
const DAEMONS: [&str; 2] = ["/usr/sbin/cron", "/usr/sbin/crond"];

/// Writes the job unless there is one, which the operator may have edited.
pub(super) fn keep(args: &SetupArgs, nodes: &[Node<'_>]) -> Result<(), Failure> {
    let (file, here) = (Path::new(FOLDER).join(FILE), nodes.iter().find(|node| node.machine.is_here()));
    let has_cron = DAEMONS.iter().any(|daemon| Path::new(daemon).exists());
    let Some(here) = here.filter(|_| has_cron && rustix::process::geteuid().is_root() && !file.exists()) else { return Ok(()) };
    replace(&file, job(&std::env::current_exe()?, &args.dir.canonicalize()?, &args.user), PUBLIC)?;
    here.machine.say(&format!("{} runs `holdfast setup` each month, which renews the certificates", file.display()))
}

fn job(program: &Path, folder: &Path, user: &str) -> String {
    let (program, folder) = (program.to_string_lossy(), folder.to_string_lossy());
    // To cron, a percent sign ends the command.
    format!("0 4 1 * * root {} setup --dir {} --user {}\n", word(&program), word(&folder), word(user)).replace('%', "\\%")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_job_names_a_folder_with_a_space_and_a_percent_sign() {
        let job = job(Path::new("/usr/bin/holdfast"), Path::new("/srv/50% off"), "root");
        assert_eq!(job, "0 4 1 * * root /usr/bin/holdfast setup --dir '/srv/50\\% off' --user root\n");
    }
}
