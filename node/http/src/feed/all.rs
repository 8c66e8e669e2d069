//! The stream of all events, for operators. Each such stream reads history itself, one chunk at a time.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::response::sse::Event as Frame;
use holdfast_storage::LogPosition;

use super::history::{self, Rest};
use super::item;
use super::new_entries::NewEntries;
use crate::app::{App, OpenStream};
use crate::port::Port;

/// A stream of all events.
pub(crate) struct All<P> {
    app: Arc<App<P>>,
    next: LogPosition,
    ready: VecDeque<Frame>,
    new_entries: NewEntries,
    _open: OpenStream,
}

impl<P: Port> All<P> {
    pub(crate) fn new(app: &Arc<App<P>>, next: LogPosition, open: OpenStream) -> Self {
        Self { app: Arc::clone(app), next, ready: VecDeque::new(), new_entries: NewEntries::new(app), _open: open }
    }

    /// The next frame; `None` when the stream ends.
    pub(crate) async fn frame(&mut self) -> Option<Frame> {
        while self.ready.is_empty() {
            self.new_entries.mark_seen();
            let rest = self.read().await?;
            if rest != Rest::More && self.ready.is_empty() {
                self.new_entries.wait(rest).await?;
            }
        }
        self.ready.pop_front()
    }

    /// Reads the next chunk of history into `ready`, and returns whether more follows. `None` if the order log cannot be read.
    async fn read(&mut self) -> Option<Rest> {
        let _turn = self.app.feeds.reads.acquire().await.ok()?;
        let (app, next) = (Arc::clone(&self.app), self.next);
        let read = move || {
            let chunk = history::read(&app, next)?;
            let frames: Vec<_> = chunk.events.iter().filter_map(|event| item::frame(&app, event)).collect();
            Ok((frames, chunk.next, chunk.rest))
        };
        let (frames, next, rest) = history::blocking(read).await?;
        self.ready.extend(frames.into_iter().map(|(frame, _)| frame));
        self.next = next;
        Some(rest)
    }
}
