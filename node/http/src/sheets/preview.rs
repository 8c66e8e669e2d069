//! `POST /v1/previews/…`: parses uploaded files in a child process, one at a time.
//!
//! The node pipes the body to `holdfast read-upload`, and returns its output. So a malicious file costs the node only the memory for the
//! request and the response.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::ProblemType;
use holdfast_node_process::confined::{self, Ended};
use holdfast_node_process::exit::Exit;
use http::StatusCode;
use tokio::time::timeout;

use crate::gate::Caller;
use crate::limits::UPLOAD_WAIT;
use crate::port::Port;
use crate::reply::{Reply, json_bytes};
use crate::request::body;

const BUSY: &str = "This node is reading another file. Repeat the request in a moment.";

/// Parses an uploaded list of SKUs, and returns a preview.
pub(crate) async fn items<P: Port>(caller: Caller<P>, request: Request) -> Response {
    caller.respond(run(&caller, request, "items", "sku import").await)
}

/// Parses an uploaded seating plan, and returns a preview.
pub(crate) async fn plan<P: Port>(caller: Caller<P>, request: Request) -> Response {
    caller.respond(run(&caller, request, "plan", "plan import").await)
}

/// Parses an upload. `command` is the command line that the error recommends if the file is too large.
async fn run<P: Port>(caller: &Caller<P>, request: Request, kind: &str, command: &str) -> Result<Response, Reply> {
    let too_large = |what: &str| format!("This file {what}. Import it on the command line, with `holdfast {command}`.");
    // Queue before reading the body, so that waiting uploads take no memory.
    let Ok(_turn) = timeout(UPLOAD_WAIT, caller.uploads.lock()).await else {
        body::discard(request.into_body(), caller.limits.max_upload_bytes()).await;
        return Err(Reply::new(ProblemType::Overloaded, BUSY));
    };
    let (_, bytes) = body::receive(request, caller.limits.max_upload_bytes()).await.map_err(|reply| match reply.kind {
        kind if kind == ProblemType::TooLarge => reply.with(|problem| problem.detail = too_large("is too large for an upload").into()),
        _ => reply,
    })?;
    let ended = async { confined::run(&caller.port.program()?, &["read-upload", kind], &bytes).await };
    match ended.await {
        Ok(Some(Ended { code: 0, output })) => Ok(json_bytes(StatusCode::OK, output)),
        Ok(Some(Ended { code, output })) if Exit::from_code(code) == Exit::Usage => {
            Err(Reply::malformed_at("", String::from_utf8_lossy(&output).trim_end().to_owned()))
        }
        Ok(Some(Ended { code, .. })) => {
            tracing::warn!(code, "the process that reads an upload has failed");
            Err(Reply::malformed_at(
                "/file",
                format!("The file cannot be read. Save it again, or see what `holdfast {command}` says of it."),
            ))
        }
        Ok(None) => Err(Reply::new(ProblemType::TooLarge, too_large("needs more memory or time than an upload gets"))),
        Err(error) => {
            tracing::error!(%error, "cannot start the process that reads an upload");
            Err(Reply::internal())
        }
    }
}
