//! A client of Redis over a few connections: what is asked at the same time is sent together, and answered in order.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, oneshot};

use super::replies::{Reply, take};
use crate::compare::limits::{REDIS_CONNECTIONS, REDIS_QUEUED};

struct Asked {
    command: Vec<u8>,
    answer: oneshot::Sender<Reply>,
}

/// Who waits for answers on one connection, in order.
type Waiting = Arc<Mutex<VecDeque<oneshot::Sender<Reply>>>>;

/// A few connections to one Redis.
#[derive(Debug)]
pub struct Resp {
    connections: Vec<mpsc::Sender<Asked>>,
    next: AtomicUsize,
}

impl Resp {
    /// Connects. If `is_durable`, commands that are sent together share one `WAITAOF`, and are answered when a replica has synced them too.
    pub async fn connect(to: SocketAddr, is_durable: bool) -> Result<Resp> {
        let mut connections = Vec::new();
        for _ in 0..REDIS_CONNECTIONS {
            let stream = TcpStream::connect(to).await?;
            stream.set_nodelay(true)?;
            let (sender, asked) = mpsc::channel(REDIS_QUEUED);
            // Each task ends with the connection; who still waits then hears that nobody answers.
            if is_durable {
                tokio::spawn(serve_durably(stream, asked));
            } else {
                let ((reader, writer), waiting) = (stream.into_split(), Waiting::default());
                tokio::spawn(write(writer, asked, Arc::clone(&waiting)));
                tokio::spawn(read(reader, waiting));
            }
            connections.push(sender);
        }
        Ok(Resp { connections, next: AtomicUsize::new(0) })
    }

    /// Sends a command and waits for its answer.
    pub async fn ask(&self, words: &[&[u8]]) -> Result<Reply> {
        let (sender, answer) = oneshot::channel();
        let turn = self.next.fetch_add(1, Ordering::Relaxed) % self.connections.len();
        let asked = Asked { command: encode(words), answer: sender };
        self.connections[turn].send(asked).await.ok().context("the connection is gone")?;
        answer.await.context("the connection is lost")
    }
}

fn encode(words: &[&[u8]]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        bytes.extend(format!("${}\r\n", word.len()).into_bytes());
        bytes.extend(*word);
        bytes.extend(b"\r\n");
    }
    bytes
}

async fn write(mut to: OwnedWriteHalf, mut asked: mpsc::Receiver<Asked>, waiting: Waiting) -> io::Result<()> {
    let (mut together, mut bytes) = (Vec::new(), Vec::new());
    while asked.recv_many(&mut together, REDIS_QUEUED).await > 0 {
        {
            // In the order in which they are sent, and before they are.
            let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
            for one in together.drain(..) {
                bytes.extend(one.command);
                waiting.push_back(one.answer);
            }
        }
        to.write_all(&bytes).await?;
        bytes.clear();
    }
    Ok(())
}

async fn read(mut from: OwnedReadHalf, waiting: Waiting) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    while from.read_buf(&mut buffer).await? > 0 {
        let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some(reply) = take(&mut buffer) {
            // Whoever asked may have hung up.
            drop(waiting.pop_front().map(|answer| answer.send(reply)));
        }
    }
    waiting.lock().unwrap_or_else(PoisonError::into_inner).clear();
    Ok(())
}

/// Sends one group of commands at a time, so that all that arrive meanwhile share the next sync.
async fn serve_durably(mut stream: TcpStream, mut asked: mpsc::Receiver<Asked>) -> io::Result<()> {
    // A replica reports its sync only when it is asked, or once a second. It answers the first question before it syncs, so `WAITAOF` alone
    // would often take that second.
    let waits = [encode(&[b"WAIT", b"1", b"0"]), encode(&[b"WAITAOF", b"1", b"1", b"0"])];
    let (mut together, mut buffer) = (Vec::new(), BytesMut::new());
    while asked.recv_many(&mut together, REDIS_QUEUED).await > 0 {
        let commands: Vec<&[u8]> = together.iter().map(|one| &one.command).chain(&waits).map(Vec::as_slice).collect();
        stream.write_all(&commands.concat()).await?;
        let mut replies = Vec::new();
        while replies.len() < commands.len() {
            match take(&mut buffer) {
                Some(reply) => replies.push(reply),
                None if stream.read_buf(&mut buffer).await? == 0 => return Ok(()),
                None => {}
            }
        }
        let failure = replies.pop().filter(|synced| *synced != Reply::Numbers);
        for (one, own) in together.drain(..).zip(replies) {
            drop(one.answer.send(failure.clone().unwrap_or(own)));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_a_list_of_counted_words() {
        assert_eq!(encode(&[b"GET", b"a b"]), b"*2\r\n$3\r\nGET\r\n$3\r\na b\r\n");
    }
}
