//! Runs `holdfast install` as root on the machine of a node: directly if that is this one, and otherwise through `ssh`.
//!
//! The files go to its standard input, so no secret is on a command line. Its errors and those of `ssh` go to the operator as they are.

use std::io::Write as _;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;

use crate::init::folder::node_folder;
use crate::init::host;
use crate::init::install::{BACKUP_ENVIRONMENT, Files};
use crate::init::top::Top;
use crate::limits::SETUP_SSH_CONNECT_SECONDS;

/// The exit code of `ssh` for its own failures.
const SSH_FAILED: i32 = 255;

pub(super) struct Machine<'a> {
    node: NodeId,
    host: &'a str,
    folder: PathBuf,
    /// The user for `ssh`, or `None` for this machine.
    login: Option<&'a str>,
}

impl<'a> Machine<'a> {
    pub(super) fn new(top: &Top<'_>, node: &'a Member, user: &'a str) -> Self {
        let is_here = node.peer.to_socket_addrs().is_ok_and(|mut found| found.any(is_own));
        Self { node: node.id, host: host::of_address(&node.peer), folder: top.folder(node.id), login: (!is_here).then_some(user) }
    }

    /// Fails if [`install`](Self::install) would refuse. Changes nothing.
    pub(super) fn check(&self, flags: &str) -> Result<(), Failure> {
        self.run(&format!("{flags} --check"), &Files::read(&self.folder)?, "No machine was changed")
    }

    /// Installs and starts the node. `flags` are those of its first start.
    pub(super) fn install(&self, flags: &str) -> Result<(), Failure> {
        self.run(flags, &Files::read(&self.folder)?, "Repeat this command when that is mended")?;
        output::line(&format!("{0}: node {1} runs as holdfast@{1}", self.host, self.node))
    }

    /// Starts the continuous backup beside the installed node.
    pub(super) fn add_backup(&self, flags: &str, environment: String) -> Result<(), Failure> {
        let mut files = Files::read(&self.folder)?;
        files.0.insert(BACKUP_ENVIRONMENT.into(), environment.into_bytes());
        self.run(flags, &files, "The cluster sells without a backup: repeat this command when that is mended")
    }

    fn run(&self, flags: &str, files: &Files, then: &str) -> Result<(), Failure> {
        let failed = |why: String| Failure::Failed(format!("{}: {why}. {then}", self.host));
        let mut command = self.program()?;
        command.args(["install", "--stdin", &node_folder(self.node)]).args(flags.split(' ')).stdin(Stdio::piped()).stdout(Stdio::null());
        let mut child = command.spawn().map_err(|error| failed(format!("cannot run {}: {error}", command.get_program().display())))?;
        let json = serde_json::to_vec(files).map_err(std::io::Error::from)?;
        // If it has ended without reading, its exit code says more.
        drop(child.stdin.take().map(|mut input| input.write_all(&json)));
        match (child.wait()?.code(), self.login) {
            (Some(0), _) => Ok(()),
            (Some(SSH_FAILED), Some(user)) => Err(failed(format!("`ssh {user}@{}` does not work", self.host))),
            _ => Err(failed("`holdfast install` has failed there, for the reason above".into())),
        }
    }

    /// The command that runs `holdfast` as root there.
    fn program(&self) -> Result<Command, Failure> {
        let Some(user) = self.login else {
            let program = std::env::current_exe()?;
            if rustix::process::geteuid().is_root() {
                return Ok(Command::new(program));
            }
            let mut sudo = Command::new("sudo");
            sudo.arg(program);
            return Ok(sudo);
        };
        let mut ssh = Command::new("ssh");
        ssh.args(["-T", "-o", &format!("ConnectTimeout={SETUP_SSH_CONNECT_SECONDS}"), "-l", user, "--", self.host]);
        ssh.args(if user == "root" { &["holdfast"][..] } else { &["sudo", "-n", "holdfast"] });
        Ok(ssh)
    }
}

/// Whether packets to `address` would also come from it. Sends none. A trial of `bind` would pass for any address with `ip_nonlocal_bind`.
fn is_own(address: SocketAddr) -> bool {
    let any = if address.is_ipv4() { UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)) } else { UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)) };
    let source = any.and_then(|socket| socket.connect(address).and_then(|()| socket.local_addr()));
    address.ip().is_loopback() || source.is_ok_and(|source| source.ip() == address.ip())
}
