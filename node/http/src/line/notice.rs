//! `PUT` and `DELETE /v1/skus/{sku}/line/notice`: a merchant's notice. It is on the board, which every waiting page reads anyway.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::MAX_NOTICE_CHARS;
use holdfast_api::{LineQuery, SetNotice};
use holdfast_inventory::{PhaseChange, is_notice_text};

use super::board::{self, with_line};
use super::operate::command_for;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;
use crate::request::params::{PathParam, QueryOf};
use crate::request::{body, json};
use crate::skus::command;

const _: () = assert!(MAX_NOTICE_CHARS == holdfast_inventory::MAX_NOTICE_CHARS);

/// Posts a notice.
pub(crate) async fn set<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>, request: Request) -> Response {
    let outcome = async {
        let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let query = query.get()?;
        let SetNotice { text, .. } = json::parse(&bytes)?;
        if !is_notice_text(&text) || text.bytes().all(|byte| byte == b' ') {
            let detail = format!(
                "A notice must not be blank, and may have {MAX_NOTICE_CHARS} characters, without line breaks or other control characters."
            );
            return Err(Reply::malformed_at("/text", detail));
        }
        run(&caller, &name, query, Some(text.into())).await
    };
    caller.respond(outcome.await)
}

/// Clears the notice.
pub(crate) async fn clear<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>) -> Response {
    let outcome = async { run(&caller, &name, query.get()?, None).await };
    caller.respond(outcome.await)
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, query: LineQuery, text: Option<Box<str>>) -> Result<Response, Reply> {
    let name = name.text()?;
    let presale = query.presale.as_deref();
    let line = with_line(caller, name, presale).await?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    // Clearing nothing writes no audit entry.
    if text.is_some() || board::read(caller, line)?.notice.is_some() {
        let change = command_for(caller, name, (line.sku, presale), PhaseChange::Notice(text)).await?;
        command::run(caller, name, caller.audited(change)).await?;
    }
    Ok(board::answer(&board::read(caller, line)?))
}
