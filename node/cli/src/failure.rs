//! How a subcommand reports an error.

use std::borrow::Cow;
use std::fmt::Display;
use std::io;

use holdfast_client::api::{Problem, ProblemType, RefundRecord};
use holdfast_client::{ClientError, ConfirmError};
use holdfast_node_process::exit::Exit;
use serde::Serialize;
use thiserror::Error;

use crate::advice;
use crate::endpoints::{KEY_VARIABLE, credential};
use crate::output::counted;

/// Advice for a `not-found` response. An operator's call gets that response if it is sent to the api port by mistake.
const CHECK_ADMIN: &str = "Check that --admin or HOLDFAST_ADMIN names the admin port, not the api port.";
/// Advice for a call that could connect to no node.
const CHECK_ADDRESSES: &str =
    "Check that the nodes run, and that --api and --admin (or HOLDFAST_API and HOLDFAST_ADMIN) have their addresses.";
/// Advice for a call whose outcome is unknown.
const SEE_STATUS: &str = "`holdfast status` shows whether a majority of the nodes is up.";

/// Why a subcommand failed.
#[derive(Debug, Error)]
pub enum Failure {
    /// A call failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// A payment was refused, and its refund is due.
    #[error("{0}")]
    RefundDue(Box<Failure>, Box<RefundRecord>),
    /// A file or a stream failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// Anything else.
    #[error("{0}")]
    Failed(String),
    /// A check found a fault in the data.
    #[error("{0}")]
    Unsound(String),
    /// The command line is wrong.
    #[error("{0}")]
    Usage(String),
    /// The user interrupted the command. Work that the cluster has started continues.
    #[error("{0}")]
    Interrupted(String),
    /// A node has failed, or its data cannot be used. The node ran in this process or in a child process.
    #[error("{sentence}")]
    Node {
        /// What happened.
        sentence: String,
        /// The exit code to pass on.
        exit: Exit,
    },
}

/// A problem as a node sends it.
#[derive(Serialize)]
struct WithRefund<'a> {
    #[serde(flatten)]
    problem: &'a Problem,
    #[serde(skip_serializing_if = "Option::is_none")]
    refund: Option<&'a RefundRecord>,
}

impl From<ConfirmError> for Failure {
    fn from(ConfirmError { error, refund, .. }: ConfirmError) -> Self {
        match refund {
            Some(refund) => Self::RefundDue(Box::new(error.into()), refund),
            None => error.into(),
        }
    }
}

impl Failure {
    /// Wraps the message of `error` as a general failure.
    pub(crate) fn failed(error: impl Display) -> Self {
        Self::Failed(error.to_string())
    }

    /// Wraps the message of `error` as a mistake in the command line.
    pub(crate) fn usage(error: impl Display) -> Self {
        Self::Usage(error.to_string())
    }

    /// The error of a command that refuses to end a waiting line, because `waiting` buyers would lose their places. `with_flag` is the end
    /// of the message, and says what the command would do with `--drop-waiting`.
    pub(crate) fn would_drop(waiting: u32, with_flag: &str) -> Self {
        let buyers = counted(waiting.into(), "buyer");
        Self::Failed(format!("{buyers} would lose a place for ever, so nothing was changed: --drop-waiting {with_flag}"))
    }

    /// Converts the error of a change. If its outcome is unknown, appends the advice `way_out` to the message.
    pub(crate) fn of_change(mut error: ClientError, way_out: &str) -> Self {
        if let ClientError::Unknown { detail, .. } = &mut error {
            *detail = format!("{}. {way_out}", detail.trim_end_matches('.'));
        }
        error.into()
    }

    /// The exit code of this process.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Node { exit, .. } => *exit,
            Self::Usage(_) | Self::Client(ClientError::Usage { .. }) => Exit::Usage,
            Self::Client(_) | Self::RefundDue(..) | Self::Io(_) | Self::Failed(_) | Self::Unsound(_) | Self::Interrupted(_) => Exit::Failed,
        }
    }

    /// The text for standard error: one sentence, or with `json` a problem as JSON. A problem that a node has sent is passed on.
    pub fn message(&self, json: bool) -> String {
        let (failure, refund) = if let Self::RefundDue(refused, refund) = self { (&**refused, Some(&**refund)) } else { (self, None) };
        match json.then(|| serde_json::to_string(&WithRefund { problem: failure.problem().unwrap_or(&self.own_problem()), refund })) {
            Some(Ok(problem)) => problem,
            _ => self.sentence(),
        }
    }

    /// The cause of the failure, without the remark on whether the call may have taken effect.
    pub fn detail(&self) -> String {
        match self {
            Self::Client(ClientError::Unavailable { detail, .. } | ClientError::Unknown { detail, .. }) => detail.clone(),
            _ => self.to_string(),
        }
    }

    fn sentence(&self) -> String {
        match (self, self.problem()) {
            (Self::RefundDue(refused, refund), _) => {
                format!("{} Refund {}", refused.sentence(), holdfast_node_export::refunds::in_words(refund))
            }
            (Self::Client(ClientError::Refused(_)), Some(problem)) => {
                let name = problem.urn.rsplit(':').next().unwrap_or_default();
                // The node's message does not say how to give the command line a key, so add that.
                let way_out = if problem.kind() == Some(ProblemType::Unauthorized) && credential().is_none() {
                    format!(
                        " Put a key into the environment variable {KEY_VARIABLE}; `holdfast key root` makes one from the access secret."
                    )
                } else if problem.kind() == Some(ProblemType::Unauthorized) {
                    format!(" The command sent the text of the environment variable {KEY_VARIABLE} as its key.")
                } else if problem.kind() == Some(ProblemType::NotFound) {
                    format!(" {CHECK_ADMIN}")
                } else {
                    advice::of(problem).map_or_default(|advice| format!(" {advice}"))
                };
                format!("refused, {name}: {}{way_out}", problem.detail)
            }
            (Self::Client(ClientError::Unknown { key: Some(key), .. }), problem) => {
                // `key-in-progress` means that this command's own first attempt is still running.
                let is_waiting = problem.is_some_and(|problem| problem.kind() == Some(ProblemType::KeyInProgress));
                let cause = if is_waiting { "the cluster has not answered yet".into() } else { self.detail() };
                let way_out = format!("run the command again with --key {key}: it takes effect only once");
                format!("error: the outcome is unknown: {}; to find out, {way_out}. {SEE_STATUS}", cause.trim_end_matches('.'))
            }
            (Self::Client(ClientError::Unknown { .. }), _) => format!("error: {}. {SEE_STATUS}", self.to_string().trim_end_matches('.')),
            (Self::Interrupted(text), _) => text.clone(),
            (Self::Client(ClientError::Unavailable { detail, .. }), None) if reached_no_node(detail) => {
                format!("error: no node can be reached, so nothing was done. {CHECK_ADDRESSES} Details: {detail}")
            }
            (Self::Client(ClientError::Unavailable { detail, .. }), _) => {
                format!("error: {}; nothing was done", detail.trim_end_matches('.'))
            }
            _ => format!("error: {self}"),
        }
    }

    fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Client(error) => error.problem(),
            _ => None,
        }
    }

    /// A problem for an error that no node reported. Its type is `about:blank` unless a type of the API has the same meaning.
    fn own_problem(&self) -> Problem {
        let sentence = self.sentence();
        let detail = sentence.strip_prefix("error: ").unwrap_or(&sentence).to_owned();
        match self {
            Self::Client(ClientError::Unknown { .. }) => Problem::new(ProblemType::OutcomeUnknown, detail),
            _ => Problem { urn: Cow::Borrowed("about:blank"), title: self.title().into(), detail: detail.into(), ..Problem::default() },
        }
    }

    /// The `title` of the JSON error. Users' scripts tell failures apart by these texts, so do not change them.
    fn title(&self) -> &'static str {
        match self.exit() {
            _ if matches!(self, Self::Unsound(_)) => "What was checked is not sound",
            _ if matches!(self, Self::Interrupted(_)) => "Interrupted",
            Exit::Usage => "The command line makes no sense",
            Exit::Disk => "The disk or its data is at fault",
            Exit::DataDirectory => "The data directory was refused",
            Exit::Done | Exit::Failed => "It failed",
        }
    }
}

/// Whether every node's failure in `detail` is a failure to connect. The client reports the causes only as text.
fn reached_no_node(detail: &str) -> bool {
    detail.split("; ").all(|failure| failure.contains("cannot be reached"))
}
