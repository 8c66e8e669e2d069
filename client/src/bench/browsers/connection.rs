//! The one connection of a browser, which is opened again when it is lost. It speaks HTTP/1.1 through hyper, because a front may chunk.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT_ENCODING, CONNECTION, HOST};
use http::{HeaderValue, Request, StatusCode};
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpSocket;
use tokio::task::AbortHandle;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use super::site::Site;
use super::tls;
use crate::bench::answer::Answer;
use crate::bench::limits::KEPT_BODY_BYTES;
use crate::bench::target::Target;
use crate::trust::explained;
use crate::{ClientError, Trust};

pub(super) type Body = Full<Bytes>;

/// An address that serves the shop page.
pub(super) struct Front {
    target: Target,
    host: HeaderValue,
    /// Its scheme and host, which a browser sends with each write.
    pub(super) origin: String,
}

impl Front {
    pub(super) async fn resolve(url: &str, trust: &Trust) -> Result<Self, ClientError> {
        let origin = url.trim_end_matches('/');
        let wrong = || ClientError::Usage { detail: format!("{url} is no address of a front: write https://host or http://host:port") };
        let (scheme, host) = origin.split_once("://").filter(|(_, host)| !host.contains(['/', '@', '?', '#'])).ok_or_else(wrong)?;
        let has_port = host.rsplit(']').next().is_some_and(|end| end.contains(':'));
        let port = match scheme {
            "http" | "https" if has_port => "",
            "http" => ":80",
            "https" => ":443",
            _ => return Err(wrong()),
        };
        let mut target = Target::resolve(&format!("{origin}{port}"), trust).await?;
        if let Some((settings, _)) = &mut target.tls {
            *settings = tls::settings(trust)?;
        }
        Ok(Self { target, host: host.try_into().map_err(|_| wrong())?, origin: origin.to_owned() })
    }
}

/// Why a request got no response.
#[derive(Debug, Error)]
pub(super) enum Unanswered {
    #[error("no connection: {0}")]
    NoConnection(io::Error),
    #[error("the connection was closed")]
    Closed,
    #[error("no response in time")]
    Timeout,
}

impl Unanswered {
    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::NoConnection(_) => "no-connection",
            Self::Closed => "closed",
            Self::Timeout => "timeout",
        }
    }
}

/// A response. It has no body if that may be compressed, or is long.
pub(super) struct Reply {
    pub(super) status: StatusCode,
    body: Vec<u8>,
}

impl Reply {
    pub(super) fn answer(&self) -> Answer<'_> {
        Answer { status: self.status.as_u16(), replayed: false, closes: false, body: &self.body }
    }

    /// The problem type, or else the status, as a proxy's own errors have it.
    pub(super) fn problem(&self) -> &str {
        self.answer().problem().map_or(self.status.as_str(), |kind| kind.name())
    }
}

struct Link {
    sender: SendRequest<Body>,
    task: AbortHandle,
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

pub(super) struct Connection<'a> {
    site: &'a Site,
    pub(super) front: &'a Front,
    link: Option<Link>,
}

impl<'a> Connection<'a> {
    pub(super) fn new(site: &'a Site, front: &'a Front) -> Self {
        Self { site, front, link: None }
    }

    /// Sends a request. Like a browser, it repeats it once on a new connection if a reused one breaks, and hangs up after `patience`.
    pub(super) async fn send(&mut self, request: impl Fn() -> Request<Body>, patience: Duration) -> Result<Reply, Unanswered> {
        let attempts = async {
            if let Some(link) = self.link.take() {
                match self.exchange(link, request()).await {
                    Ok(reply) => return Ok(reply),
                    Err(_) => self.site.tally().counts.lost_connections += 1,
                }
            }
            self.site.tally().counts.connections += 1;
            let link = Box::pin(connect(&self.front.target)).await.map_err(Unanswered::NoConnection)?;
            self.exchange(link, request()).await.map_err(|_| Unanswered::Closed)
        };
        timeout(patience, attempts).await.unwrap_or(Err(Unanswered::Timeout))
    }

    async fn exchange(&mut self, mut link: Link, mut request: Request<Body>) -> hyper::Result<Reply> {
        request.headers_mut().insert(HOST, self.front.host.clone());
        let may_be_compressed = request.headers().contains_key(ACCEPT_ENCODING);
        link.sender.ready().await?;
        let (head, mut frames) = link.sender.send_request(request).await?.into_parts();
        let keeps_body = !(may_be_compressed && head.status.is_success());
        let mut body = Vec::new();
        while let Some(frame) = frames.frame().await {
            if let Some(data) = frame?.data_ref().filter(|_| keeps_body && body.len() < KEPT_BODY_BYTES) {
                body.extend_from_slice(data);
            }
        }
        if !head.headers.get(CONNECTION).is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"close")) {
            self.link = Some(link);
        }
        Ok(Reply { status: head.status, body })
    }
}

async fn connect(target: &Target) -> io::Result<Link> {
    let socket = if target.address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_nodelay(true)?;
    // A socket in TIME_WAIT would keep its port for a minute.
    socket.set_zero_linger()?;
    if target.address.is_ipv4() && target.address.ip().is_loopback() {
        // Browsers have many addresses, and one has too few ports. Only Linux has the whole of 127.0.0.0/8.
        socket.bind(SocketAddr::from((Ipv4Addr::new(127, 1, rand::random(), rand::random_range(1..255)), 0))).ok();
    }
    let stream = socket.connect(target.address).await?;
    let Some((settings, name)) = &target.tls else { return speak(stream).await };
    let handshake = TlsConnector::from(Arc::clone(settings)).connect(name.clone(), stream);
    speak(handshake.await.map_err(|error| io::Error::other(explained(&error)))?).await
}

async fn speak(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) -> io::Result<Link> {
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    Ok(Link { sender, task: tokio::spawn(connection).abort_handle() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_front_is_an_origin_whose_port_may_be_left_out() {
        let trust = Trust::nobody();
        for (url, address, host) in [("http://127.0.0.1/", "127.0.0.1:80", "127.0.0.1"), ("http://[::1]:81", "[::1]:81", "[::1]:81")] {
            let front = Front::resolve(url, &trust).await.unwrap();
            assert_eq!((front.target.address.to_string().as_str(), front.host.to_str().unwrap()), (address, host));
        }
        for url in ["127.0.0.1:80", "ftp://127.0.0.1:21", "http://127.0.0.1/shop/tee", "http://ann@127.0.0.1"] {
            assert!(matches!(Front::resolve(url, &trust).await, Err(ClientError::Usage { .. })), "{url}");
        }
    }
}
