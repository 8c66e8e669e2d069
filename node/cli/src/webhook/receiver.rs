//! One attempt: posts a signed event and checks the answer. Redirects are not followed.

use std::error::Error;
use std::path::Path;
use std::time::{Duration, SystemTime};

use holdfast_api::FeedEvent;
use http::header::{CONTENT_TYPE, RETRY_AFTER, USER_AGENT};
use http::{HeaderMap, Request, StatusCode, Uri};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::client::proxy::matcher::Intercept;
use tokio::time::{Instant, timeout_at};

use super::limits::{ANSWER_WITHIN, MAX_ANSWER_BYTES, MAX_ASKED_PAUSE};
use super::signer::Signer;
use crate::outbound::{Connections, TlsError, causes};

/// The address of the receiver cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("--url must be like https://shop.example/hooks, without a user or password: put those into --header-file")]
pub(super) struct BadUrl;

/// The server that gets the events.
pub(super) struct Receiver {
    url: Uri,
    signer: Signer,
    headers: HeaderMap,
    connections: Connections,
}

/// How to reach a receiver, besides its address.
#[derive(Default)]
pub(super) struct Route<'a> {
    /// File of the certificates to trust. Default: those of the system.
    pub(super) authorities: Option<&'a Path>,
    pub(super) proxy: Option<Intercept>,
    /// Sent with every event.
    pub(super) headers: HeaderMap,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Accepted,
    /// The receiver wants no more events.
    Gone,
    Failed {
        cause: String,
        asked_pause: Duration,
        fault: Fault,
    },
}

/// What a failed attempt says about the receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The receiver refused this event.
    Refused,
    /// The receiver did not answer, or is out of service.
    Down,
    /// The receiver gets too many requests (429). The event itself is not at fault.
    RateLimited,
    /// The receiver or its gateway cannot keep up.
    Overloaded,
}

/// The body of an event's request.
pub(super) fn payload(event: &FeedEvent) -> serde_json::Value {
    serde_json::json!({ "type": event.name(), "timestamp": event.at(), "data": event })
}

/// Parses the receiver's URL. An error never quotes the URL, because its path may be a secret.
pub(super) fn read_url(text: &str) -> Result<Uri, BadUrl> {
    let url = text.trim().parse::<Uri>().ok().filter(|url| matches!(url.scheme_str(), Some("http" | "https")));
    // Refuse a URL with a password or an invalid port, because the HTTP client would silently ignore them.
    let is_plain = |url: &Uri| {
        let port = url.port().map_or_default(|port| format!(":{port}"));
        url.authority().is_some_and(|all| !all.host().is_empty() && all.as_str() == format!("{}{port}", all.host()))
    };
    url.filter(is_plain).ok_or(BadUrl)
}

impl Receiver {
    pub(super) fn new(url: Uri, signer: Signer, Route { authorities, proxy, headers }: Route<'_>) -> Result<Self, TlsError> {
        let connections = Connections::new(&url, authorities, proxy)?;
        Ok(Self { url, signer, headers, connections })
    }

    pub(super) async fn post(&self, event: &FeedEvent) -> Answer {
        self.exchange(event).await.unwrap_or_else(|error| Answer::Failed {
            cause: causes(&*error),
            asked_pause: Duration::ZERO,
            fault: Fault::Down,
        })
    }

    async fn exchange(&self, event: &FeedEvent) -> Result<Answer, Box<dyn Error + Send + Sync>> {
        let body = payload(event).to_string();
        // The receiver may have had a repeated event before the restore, and then knows it by its first id.
        let repeats = if let FeedEvent::Change(change) = event { change.repeats.clone() } else { None };
        // Sign with the current time, not the event's, because receivers refuse old signatures.
        let (id, seconds) = (repeats.unwrap_or_else(|| event.id().to_string()), SystemTime::UNIX_EPOCH.elapsed()?.as_secs());
        let mut request = Request::post(&self.url)
            .header(CONTENT_TYPE, "application/json")
            .header(USER_AGENT, concat!("holdfast/", env!("CARGO_PKG_VERSION")))
            .header("webhook-id", &id)
            .header("webhook-timestamp", seconds)
            .header("webhook-signature", self.signer.sign(&id, seconds, body.as_bytes()))
            .body(Full::from(body))?;
        request.headers_mut().extend(self.headers.clone());
        let deadline = Instant::now() + ANSWER_WITHIN;
        let answer = timeout_at(deadline, self.connections.request(request)).await;
        let (head, body) = answer.map_err(|_| format!("no answer within {ANSWER_WITHIN:?}"))??.into_parts();
        // Only the status counts. Reading the body frees the connection for the next event.
        let mut body = Limited::new(body, MAX_ANSWER_BYTES);
        let _is_late = timeout_at(deadline, async { while let Some(Ok(_)) = body.frame().await {} }).await;
        Ok(classify_answer(head.status, &head.headers))
    }
}

fn classify_answer(status: StatusCode, headers: &HeaderMap) -> Answer {
    match status {
        _ if status.is_success() => Answer::Accepted,
        StatusCode::GONE => Answer::Gone,
        _ => {
            let advice = if status.is_redirection() { "; redirects are not followed, so correct --url" } else { "" };
            let asked = asked_pause(headers);
            let fault = match status {
                StatusCode::TOO_MANY_REQUESTS => Fault::RateLimited,
                StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT => Fault::Overloaded,
                StatusCode::SERVICE_UNAVAILABLE if asked.is_some() => Fault::Overloaded,
                StatusCode::SERVICE_UNAVAILABLE | StatusCode::REQUEST_TIMEOUT => Fault::Down,
                _ => Fault::Refused,
            };
            let asked_pause = asked.unwrap_or_default().min(MAX_ASKED_PAUSE);
            Answer::Failed { cause: format!("the receiver answered {status}{advice}"), asked_pause, fault }
        }
    }
}

fn asked_pause(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    text.parse().ok().map(Duration::from_secs).or_else(|| httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_used_whole_or_refused() {
        for good in ["https://shop.example", "http://127.0.0.1:8000/a?b=c", "http://[::1]:8000/"] {
            assert!(read_url(good).is_ok(), "{good}");
        }
        for bad in ["", "shop.example", "ftp://shop.example", "https://a:b@shop.example", "http://shop.example:99999", "http://:80/"] {
            assert!(read_url(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_receiver_may_ask_for_a_pause_within_a_bound() {
        for (asked, seconds) in [("7", 7), ("999999999", 3600), ("Fri, 01 Jan 2100 00:00:00 GMT", 3600), ("soon", 0)] {
            let answer = classify_answer(StatusCode::TOO_MANY_REQUESTS, &HeaderMap::from_iter([(RETRY_AFTER, asked.parse().unwrap())]));
            assert!(matches!(answer, Answer::Failed { asked_pause, .. } if asked_pause.as_secs() == seconds), "{asked}");
        }
    }
}
