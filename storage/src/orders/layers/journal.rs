//! Reads the [journal](crate::orders::format::journal_file) of a closed database. The sealer makes volumes of it.
//!
//! After a crash the database is not opened, and the journal serves reads until it is sealed. Its index and its keys are built in memory at
//! their first use, so a start does not wait for them. A read that needs them waits meanwhile.

use std::io;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use crate::disk::frame::damaged;
use crate::orders::engine::Slice;
use crate::orders::format::journal_file::JournalFile;
use crate::orders::format::key_set::KeyList;
use crate::orders::format::keys::{ALL_PAGES, Put, is_open, may_be_in, page_key};
use crate::orders::format::log_position::{Span, add_span, within, without};
use crate::orders::format::pages::{Page, keys_of};

/// A journal that is no longer written.
pub(crate) struct Journal {
    pub(crate) file: Arc<JournalFile>,
    /// Length of the file.
    pub(crate) bytes: u64,
    /// The history that the journal must have, in order. Its other records are ignored.
    spans: Vec<Span>,
    index: Lazy<Index>,
    keys: Lazy<KeyList>,
}

/// A range of history that one record holds.
pub(crate) struct Part {
    pub(crate) span: Span,
    /// The offset of that record; none if it is damaged.
    record: Option<u64>,
}

struct Index {
    /// They cover the journal's spans, in order.
    parts: Vec<Part>,
    /// The ranges that no readable record holds.
    holes: Vec<Span>,
}

/// A value that is computed at its first use. A failed attempt is repeated at the next use.
struct Lazy<T>(OnceLock<T>, Mutex<()>);

impl<T> Lazy<T> {
    fn new() -> Self {
        Self(OnceLock::new(), Mutex::new(()))
    }

    fn get(&self, compute: impl FnOnce() -> io::Result<T>) -> io::Result<&T> {
        let _alone = self.0.get().is_none().then(|| self.1.lock().unwrap_or_else(PoisonError::into_inner));
        self.0.get().map_or_else(|| compute().map(|value| self.0.get_or_init(|| value)), Ok)
    }
}

impl Journal {
    pub(crate) fn of(file: Arc<JournalFile>, spans: Vec<Span>) -> io::Result<Self> {
        Ok(Self { bytes: file.bytes()?, file, spans, index: Lazy::new(), keys: Lazy::new() })
    }

    /// The ranges of the journal's history that it has lost.
    pub(crate) fn holes(&self) -> io::Result<&[Span]> {
        Ok(&self.index()?.holes)
    }

    /// Whether the file has no hole now. A record may have gone bad since the index was built.
    pub(crate) fn is_whole(&self) -> io::Result<bool> {
        Ok(Self::of(Arc::clone(&self.file), self.spans.clone())?.holes()?.is_empty())
    }

    /// Builds all that reads need.
    pub(crate) fn load(&self) -> io::Result<()> {
        self.keys().map(drop)
    }

    /// The parts that may have a page with a key in `from..to`, in order.
    pub(crate) fn parts(&self, from: &[u8], to: &[u8]) -> io::Result<&[Part]> {
        if !self.spans.iter().any(|span| may_be_in(span, from, to, || true)) {
            return Ok(&[]);
        }
        let parts = &self.index()?.parts;
        let parts = &parts[parts.partition_point(|part| *page_key(part.span.end) <= *from)..];
        Ok(&parts[..parts.partition_point(|part| *page_key(part.span.start) < *to)])
    }

    /// The pages of `part` whose keys are in `from..to`, in order.
    pub(crate) fn pages(&self, part: &Part, from: &[u8], to: &[u8]) -> io::Result<Vec<Put>> {
        let record = self.file.record_at(part.record.ok_or_else(lost)?)?;
        let pages = record.pages()?.into_iter().filter(|(first, _)| part.span.contains(first));
        let pages = pages.map(|(first, value)| (page_key(first), value)).filter(|(key, _)| *from <= **key && **key < *to);
        Ok(pages.map(|(key, value)| (key, value.into())).collect())
    }

    /// The items in `from..to`, ascending. All keys of the range must begin with the same letter.
    pub(crate) fn items<'a>(
        &'a self,
        from: &'a [u8],
        to: &'a [u8],
    ) -> io::Result<impl DoubleEndedIterator<Item = io::Result<Put>> + use<'a>> {
        let may_have = |spans: &[Span]| spans.iter().any(|span| may_be_in(span, from, to, || true));
        let parts = if from.starts_with(ALL_PAGES.0) { self.parts(from, to)? } else { &[] };
        let has_keys = is_open(from) && may_have(&self.spans);
        // The keys of lost pages are absent too, so the answer could lack a cancel.
        if has_keys && may_have(self.holes()?) {
            return Err(lost());
        }
        let keys = if has_keys { self.keys()?.range(from, to) } else { &[] };
        let pages = parts.iter().flat_map(move |part| match self.pages(part, from, to) {
            Ok(pages) => pages.into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        });
        Ok(pages.chain(keys.iter().map(|key| Ok((key.to_vec(), Slice::default())))))
    }

    fn index(&self) -> io::Result<&Index> {
        self.index.get(|| {
            let (mut parts, mut covered) = (Vec::new(), Vec::new());
            for (span, at) in self.file.scan()?.into_iter().rev() {
                let new = within(&without(span.clone(), covered.iter().cloned()), &self.spans);
                parts.extend(new.into_iter().map(|span| Part { span, record: Some(at) }));
                add_span(&mut covered, span);
            }
            let holes: Vec<Span> = self.spans.iter().flat_map(|span| without(span.clone(), covered.iter().cloned())).collect();
            parts.extend(holes.iter().map(|span| Part { span: span.clone(), record: None }));
            parts.sort_unstable_by_key(|part| part.span.start);
            Ok(Index { parts, holes })
        })
    }

    fn keys(&self) -> io::Result<&KeyList> {
        self.keys.get(|| {
            let mut keys = Vec::new();
            for part in self.index()?.parts.iter().filter(|part| part.record.is_some()) {
                for (key, value) in self.pages(part, ALL_PAGES.0, ALL_PAGES.1)? {
                    keys.extend(keys_of(&Page::read_raw(&key, &value)?));
                }
            }
            Ok(KeyList::of(keys))
        })
    }
}

fn lost() -> io::Error {
    damaged("a record of the journal cannot be read")
}
