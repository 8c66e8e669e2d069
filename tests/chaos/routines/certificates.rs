//! F29: the listeners take only TLS, and their certificate is renewed. Every node must come to present the new one.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use rustls::pki_types::CertificateDer;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use super::Routines;
use crate::chaos::authority::Authority;
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_CERTIFICATES, INSISTED_FOR};
use crate::http;
use crate::limits::{ATTEMPT_WITHIN, POLL_EVERY};

pub(super) async fn renew(routines: &Routines) -> Result<Vec<Made>> {
    let (authority, crowd) = (routines.authority.as_deref().context("the round has no authority")?, &routines.crowd);
    let mut made = Vec::new();
    while routines.crowd.turn(BETWEEN_CERTIFICATES).await {
        let (serial, began, from_us) = (made.len() as u64 + 2, Instant::now(), crowd.recorder.now_us());
        let certificate = authority.issue(serial)?;
        let mut renewed = BTreeSet::new();
        loop {
            let listeners = crowd.nodes.all().into_iter().flat_map(|node| [node.api, node.admin]);
            let missing: Vec<SocketAddr> = listeners.filter(|listener| !renewed.contains(listener)).collect();
            if missing.is_empty() {
                break;
            }
            ensure!(began.elapsed() < INSISTED_FOR, "{missing:?} do not present certificate {serial} after {INSISTED_FOR:?}");
            for listener in missing {
                if presented(listener, authority).await.as_ref() == Some(&certificate) && refuses_plain(listener).await? {
                    renewed.insert(listener);
                }
            }
            sleep(10 * POLL_EVERY).await;
        }
        let sold = crowd.recorder.orders_since(from_us, None).acknowledged;
        let told =
            format!("{} listeners present certificate {serial} after {:.1?}; {sold} orders meanwhile", renewed.len(), began.elapsed());
        made.push(if sold > 0 { Made::fired("", told) } else { Made::not_run(told) });
    }
    Ok(made)
}

/// The certificate of a new connection; `None` if there is none.
async fn presented(listener: SocketAddr, authority: &Authority) -> Option<CertificateDer<'static>> {
    let connected = async { http::secure(TcpStream::connect(listener).await?, &authority.trust).await };
    let stream = timeout(ATTEMPT_WITHIN, connected).await.ok()?.ok()?;
    stream.get_ref().1.peer_certificates()?.first().cloned()
}

/// Whether a plain request is answered 400. False if the node gives no answer or is overloaded. Fails on any other answer.
async fn refuses_plain(listener: SocketAddr) -> Result<bool> {
    let mut line = *b"HTTP/1.1 000";
    let asked = async {
        let mut stream = TcpStream::connect(listener).await?;
        stream.write_all(b"GET /v1/time HTTP/1.1\r\nhost: localhost\r\n\r\n").await?;
        stream.read_exact(&mut line).await
    };
    if !matches!(timeout(ATTEMPT_WITHIN, asked).await, Ok(Ok(_))) || line.ends_with(b"503") {
        return Ok(false);
    }
    ensure!(line.ends_with(b"400"), "{listener} answers a plain request with {}", String::from_utf8_lossy(&line));
    Ok(true)
}
