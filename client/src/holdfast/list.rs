//! Goes through all pages of a list.

use std::fmt;
use std::pin::Pin;

use holdfast_api::HistoryGap;

use crate::ClientError;

/// The entries of a page, and the cursor of the next one.
type Page<T> = Result<(Vec<T>, Option<String>), ClientError>;

type Read<'a, T> = dyn Fn(Option<String>) -> Pin<Box<dyn Future<Output = Page<T>> + Send + 'a>> + Send + Sync + 'a;

/// The entries of all pages of a list. It reads a page when the one before is used up.
pub struct List<'a, T> {
    read: Box<Read<'a, T>>,
    ready: std::vec::IntoIter<T>,
    cursor: Option<String>,
    has_ended: bool,
}

impl<'a, T> List<'a, T> {
    pub(super) fn new<F>(cursor: Option<String>, read: impl Fn(Option<String>) -> F + Send + Sync + 'a) -> Self
    where
        F: Future<Output = Page<T>> + Send + 'a,
    {
        Self { read: Box::new(move |cursor| Box::pin(read(cursor))), ready: Vec::new().into_iter(), cursor, has_ended: false }
    }

    /// The next entry, or `None` at the end. After an error or a dropped call it reads the same page again.
    pub async fn next(&mut self) -> Result<Option<T>, ClientError> {
        while self.ready.len() == 0 && !self.has_ended {
            let (entries, next) = (self.read)(self.cursor.clone()).await?;
            (self.ready, self.has_ended, self.cursor) = (entries.into_iter(), next.is_none(), next);
        }
        Ok(self.ready.next())
    }

    /// All remaining entries.
    pub async fn collect(mut self) -> Result<Vec<T>, ClientError> {
        let mut all = Vec::new();
        while let Some(entry) = self.next().await? {
            all.push(entry);
        }
        Ok(all)
    }
}

/// The page, unless lost history may have taken entries from it.
pub(super) fn complete<T>(entries: Vec<T>, next: Option<String>, gaps: &[HistoryGap]) -> Page<T> {
    if gaps.is_empty() {
        return Ok((entries, next));
    }
    Err(ClientError::Usage { detail: "the list is incomplete, because a part of history is lost: `page` reads it as it is".into() })
}

impl<T> fmt::Debug for List<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("List").field("cursor", &self.cursor).finish_non_exhaustive()
    }
}
