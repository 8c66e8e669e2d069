//! A sparse array with one byte for each ticket of a waiting line. Most bytes are zero, so a page is allocated only when one is set.

use std::sync::Arc;

use crate::Ticket;
use crate::state::limits::PAGE_PLACES;

/// The bytes of [`PAGE_PLACES`] tickets. Clones of the state share it.
pub(super) type BytePage = Arc<Vec<u8>>;

#[derive(Clone, Default)]
pub(super) struct ByTicket {
    pages: Vec<Option<BytePage>>,
}

impl ByTicket {
    pub(super) fn get(&self, ticket: Ticket) -> u8 {
        let page = self.pages.get(ticket.0 as usize / PAGE_PLACES).and_then(Option::as_ref);
        page.map_or(0, |page| page[ticket.0 as usize % PAGE_PLACES])
    }

    pub(super) fn set(&mut self, ticket: Ticket, byte: u8) {
        let at = ticket.0 as usize / PAGE_PLACES;
        if self.pages.len() <= at {
            self.pages.resize(at + 1, None);
        }
        let page = self.pages[at].get_or_insert_with(|| Arc::new(vec![0; PAGE_PLACES]));
        Arc::make_mut(page)[ticket.0 as usize % PAGE_PLACES] = byte;
    }

    /// The pages that contain a non-zero byte, each with the ticket that its first byte belongs to.
    pub(super) fn pages(&self) -> impl Iterator<Item = (Ticket, &BytePage)> {
        let pages = (0..).step_by(PAGE_PLACES).map(Ticket).zip(&self.pages);
        pages.filter_map(|(first, page)| Some((first, page.as_ref().filter(|page| page.iter().any(|byte| *byte != 0))?)))
    }
}
