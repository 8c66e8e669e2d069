//! Runs `holdfast` as root on the machine of a node: directly if that is this one, and otherwise through `ssh`.
//!
//! The files go to its standard input, so no secret is on a command line. Its errors and those of `ssh` go to the operator as they are.

use std::io::{self, Write as _};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::Path;
use std::process::{Command, Stdio};

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::init::folder::node_folder;
use crate::init::host;
use crate::init::install::step::{Installed, Step};
use crate::init::install::{Files, data};
use crate::init::top::Top;
use crate::limits::SETUP_SSH_CONNECT_SECONDS;

/// The exit code of `ssh` for its own failures.
const SSH_FAILED: i32 = 255;
/// That of a release which does not know a command.
const UNKNOWN_COMMAND: i32 = 2;

const STEP: &str = "setup-step";
const REPEAT: &str = "Repeat this command when that is mended";

pub(super) struct Machine<'a> {
    pub(super) host: String,
    /// The user for `ssh`, or `None` for this machine.
    login: Option<&'a str>,
}

impl<'a> Machine<'a> {
    pub(super) fn new(node: &Member, user: &'a str) -> Self {
        let is_here = node.peer.to_socket_addrs().is_ok_and(|mut found| found.any(is_own));
        Self { host: host::of_address(&node.peer).to_owned(), login: (!is_here).then_some(user) }
    }

    pub(super) fn is_here(&self) -> bool {
        self.login.is_none()
    }

    /// Fails if [`install`](Self::install) would refuse, or if the machine knows no steps. Changes nothing.
    pub(super) fn check(&self, top: &Top<'_>, node: NodeId, flags: &str) -> Result<(), Failure> {
        let words = format!("install --stdin {} {flags} --check", node_folder(node));
        self.run(&words, &Files::read(&top.folder(node))?, None, "No machine was changed")?;
        self.inspect().map(drop)
    }

    /// Installs and starts the node. `flags` are those of its first start.
    pub(super) fn install(&self, top: &Top<'_>, node: NodeId, flags: &str) -> Result<(), Failure> {
        self.run(&format!("install --stdin {} {flags}", node_folder(node)), &Files::read(&top.folder(node))?, None, REPEAT).map(drop)
    }

    /// Installs the node with the data in `directory`, and does not start it.
    pub(super) fn deliver(&self, top: &Top<'_>, node: NodeId, directory: &Path) -> Result<(), Failure> {
        let entries = data::list(directory)?;
        let step = Step::Receive { node, files: Files::read(&top.folder(node))?, data: Some(entries.clone()) };
        self.run(STEP, &step, Some((directory, &entries)), REPEAT).map(drop)
    }

    pub(super) fn inspect(&self) -> Result<Option<Installed>, Failure> {
        self.ask(&Step::Inspect)
    }

    pub(super) fn take(&self, step: &Step) -> Result<(), Failure> {
        self.ask(step)
    }

    pub(super) fn ask<T: DeserializeOwned>(&self, step: &Step) -> Result<T, Failure> {
        let printed = self.run(STEP, step, None, REPEAT)?;
        let answer = serde_json::from_str(printed.lines().next_back().unwrap_or_default());
        answer.map_err(|_| Failure::Failed(format!("{}: its answer cannot be read: install this release's package there", self.host)))
    }

    pub(super) fn say(&self, text: &str) -> Result<(), Failure> {
        output::line(&format!("{}: {text}", self.host))
    }

    fn run(&self, words: &str, input: &impl Serialize, data: Option<(&Path, &[data::Entry])>, then: &str) -> Result<String, Failure> {
        let failed = |why: String| Failure::Failed(format!("{}: {why}. {then}", self.host));
        let (mut command, json) = (self.program()?, serde_json::to_string(input).map_err(io::Error::from)?);
        command.args(words.split(' ')).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().map_err(|error| failed(format!("cannot run {}: {error}", command.get_program().display())))?;
        let sent = child.stdin.take().map_or(Ok(()), |mut pipe| {
            writeln!(pipe, "{json}")?;
            data.map_or(Ok(()), |(directory, entries)| data::send(directory, entries, &mut pipe))
        });
        let done = child.wait_with_output()?;
        // If it has ended without reading, its exit code says more.
        if let Some(error) = sent.err().filter(|error| error.kind() != io::ErrorKind::BrokenPipe) {
            return Err(failed(format!("cannot send the data: {error}")));
        }
        match (done.status.code(), self.login) {
            (Some(0), _) => Ok(String::from_utf8_lossy(&done.stdout).into_owned()),
            (Some(SSH_FAILED), Some(user)) => Err(failed(format!("`ssh {user}@{}` does not work", self.host))),
            (Some(UNKNOWN_COMMAND), Some(_)) => Err(failed("it needs the package of this release".into())),
            _ => Err(failed("`holdfast` has failed there, for the reason above".into())),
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
        ssh.args(["-T", "-o", &format!("ConnectTimeout={SETUP_SSH_CONNECT_SECONDS}"), "-l", user, "--", &self.host]);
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
