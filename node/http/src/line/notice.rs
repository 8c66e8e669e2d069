//! `PUT` and `DELETE /v1/skus/{sku}/line/notice`: a merchant's notice. It is on the board, which every waiting page reads anyway.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::SetNotice;
use holdfast_api::limits::MAX_NOTICE_CHARS;
use holdfast_inventory::{OperatorCommand, is_notice_text};

use super::board::{self, with_line};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;
use crate::request::params::PathParam;
use crate::request::{body, json};
use crate::skus::command;

const _: () = assert!(MAX_NOTICE_CHARS == holdfast_inventory::MAX_NOTICE_CHARS);

/// Posts a notice.
pub(crate) async fn set<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = async {
        let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let SetNotice { text, .. } = json::parse(&bytes)?;
        if !is_notice_text(&text) || text.bytes().all(|byte| byte == b' ') {
            let detail = format!(
                "A notice must not be blank, and may have {MAX_NOTICE_CHARS} characters, without line breaks or other control characters."
            );
            return Err(Reply::malformed_at("/text", detail));
        }
        run(&caller, &name, Some(text.into())).await
    };
    caller.respond(outcome.await)
}

/// Clears the notice.
pub(crate) async fn clear<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = run(&caller, &name, None).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, text: Option<Box<str>>) -> Result<Response, Reply> {
    let sku = with_line(caller, name.text()?).await?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    // Clearing nothing writes no audit entry.
    if text.is_some() || board::read(caller, sku)?.notice.is_some() {
        command::run(caller, name.text()?, caller.audited(OperatorCommand::SetNotice { sku, text })).await?;
    }
    Ok(board::answer(&board::read(caller, sku)?))
}
