//! Examines the files that a start finds in `orders/` and that the catalog does not name. None is removed if it may be the only copy of an
//! order.
//!
//! | the file | is |
//! |---|---|
//! | a volume of this cluster whose whole range is missing, or a journal of this node with missing history | used |
//! | known to have only history that the node has, or has dropped | a leftover |
//! | unreadable | a leftover, unless a layer of its number went missing, or it is a finished volume and history is missing |
//! | any other | set aside, from where the sealer copies what the node lacks |

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use super::newest::{Folder, unless_lost};
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::orders::format::form::Owner;
use crate::orders::format::journal_file::{FIRST_RECORD, JournalFile};
use crate::orders::format::keys::page_key;
use crate::orders::format::log_position::{END, LogPosition, Missing, Span, within, without};
use crate::orders::format::names::{LayerId, journal_path, layer_files, volume_path};
use crate::orders::layers::all::Layers;
use crate::orders::layers::closed::Closed;
use crate::orders::layers::journal::Journal;
use crate::orders::layers::volume::Volume;

/// What a start knows when it examines the files.
pub(crate) struct Search<'a> {
    pub(crate) folder: &'a Folder<'a>,
    /// None below level 13.
    pub(crate) owner: Option<Owner>,
    pub(crate) layers: &'a Layers,
    /// The history that no layer has, from `begin` to the end of time.
    pub(crate) lacking: Vec<Span>,
    pub(crate) begin: LogPosition,
    /// No file is used for history from here on, which the open database is going to get.
    pub(crate) end: LogPosition,
    pub(crate) is_catalog_lost: bool,
}

/// The files that are no leftovers.
#[derive(Default)]
pub(crate) struct Found {
    pub(crate) volumes: Vec<Volume>,
    pub(crate) journals: Vec<Closed>,
    /// Those that must be set aside, each with the reason.
    pub(crate) unknown: Vec<(LayerId, String)>,
}

enum Stray {
    Volume(Volume),
    /// With the ranges that it should have had too, if no other layer had them.
    Journal(Closed, Vec<Span>),
    Leftover,
    Unknown(&'static str),
}

const FOREIGN: &str = "another cluster wrote it";
const UNUSABLE: &str = "it may have history that this node lacks, but cannot be used whole";

impl Search<'_> {
    pub(crate) fn run(mut self) -> io::Result<Found> {
        let (catalog, mut found) = (self.layers.catalog(), Found::default());
        let (named, discarded, mut holes) = (catalog.named(), &catalog.layers.discarded, Vec::new());
        let is_stray = |layer: &LayerId| !named.contains(layer) && discarded.iter().all(|(number, _)| *number != layer.number());
        let strays: BTreeSet<LayerId> = layer_files(self.folder.dir)?.into_iter().map(|(layer, _)| layer).filter(is_stray).collect();
        // Volumes replace journals, and newer volumes replace older ones.
        for layer in strays.into_iter().rev() {
            let (id, stray) = self.examine(layer)?;
            let spans = match stray {
                Stray::Volume(volume) => vec![found.volumes.push_mut(volume).span.clone()],
                Stray::Journal(closed, own) => {
                    holes.push(own);
                    found.journals.push_mut(closed).spans.clone()
                }
                Stray::Leftover => continue,
                Stray::Unknown(why) => {
                    found.unknown.push((id, format!("{} is not part of the order log ({why})", id.name())));
                    continue;
                }
            };
            // An operator may have copied it a moment ago.
            files::File::open(self.folder.dir.with_file_name(id.name()))?.sync_all()?;
            tracing::warn!("{} has history that this node lacked, and is part of the order log from now on", id.name());
            self.lacking = self.lacking.iter().flat_map(|span| without(span.clone(), spans.iter().cloned())).collect();
        }
        // sled may have what such a journal has lost, so its files are set aside after sealing.
        for (closed, _) in found.journals.iter().zip(holes).filter(|(_, holes)| !within(holes, &self.lacking).is_empty()) {
            closed.health.mark(&damaged("its journal may have lost history"));
        }
        Ok(found)
    }

    fn examine(&self, layer: LayerId) -> io::Result<(LayerId, Stray)> {
        let number = layer.number();
        let (id, read) = match self.owner.filter(|_| files::exists(&journal_path(self.folder.dir, number))) {
            _ if layer == LayerId::Volume(number) => (layer, self.examine_volume(number)),
            Some(owner) => (LayerId::Journal(number), self.examine_journal(number, owner)),
            None => (layer, self.examine_database(number)),
        };
        if let Ok(stray) = unless_lost(read)? {
            return Ok((id, stray));
        }
        // It may be damaged only in its table, or have been put back under another number.
        let may_fill_gap = id == LayerId::Volume(number)
            && !within(&[self.begin..self.end], &self.lacking).is_empty()
            && Volume::was_finished(&volume_path(self.folder.dir, number)).unwrap_or(true);
        Ok((id, if may_fill_gap || self.went_missing(number) { Stray::Unknown(UNUSABLE) } else { Stray::Leftover }))
    }

    fn examine_volume(&self, number: u64) -> io::Result<Stray> {
        let mut volume = Volume::open(&volume_path(self.folder.dir, number), number)?;
        if volume.owner.is_some_and(|wrote| self.owner.is_none_or(|owner| !wrote.is_in_cluster_of(owner))) {
            return Ok(Stray::Unknown(FOREIGN));
        }
        let known = self.layers.absent_volume(number).filter(|(_, checksum)| *checksum == volume.checksum);
        if let Some((span, _)) = known {
            volume.span = span.clone();
        }
        let kept = [volume.span.start.max(self.begin)..volume.span.end];
        let (wanted, is_proven) = (within(&kept, &self.lacking), known.is_some() || volume.owner.is_some());
        Ok(match wanted {
            _ if wanted.is_empty() => Stray::Leftover,
            _ if wanted == kept && is_proven && volume.span.end <= self.end && self.layers.journal.is_some() => Stray::Volume(volume),
            _ => Stray::Unknown(UNUSABLE),
        })
    }

    fn examine_journal(&self, number: u64, owner: Owner) -> io::Result<Stray> {
        let file = Arc::new(JournalFile::open(&journal_path(self.folder.dir, number), number)?);
        let last = file.checkpoint()?;
        if !last.owner.is(owner) {
            return Ok(Stray::Unknown("another node wrote it"));
        }
        let wanted = within(&last.reach.spans(), &self.lacking);
        if wanted.is_empty() {
            return Ok(Stray::Leftover);
        }
        // Whole entries, because a peer may have split an entry into other pages.
        let holes: Vec<Span> =
            Journal::of(Arc::clone(&file), wanted.clone())?.holes()?.iter().map(|hole| Missing::around(hole).span()).collect();
        let spans: Vec<Span> = wanted.into_iter().flat_map(|span| without(span, holes.iter().cloned())).collect();
        Ok(match spans.last() {
            // Its own history may be what is damaged, and sled may still have that.
            None if self.went_missing(number) && last.bytes > FIRST_RECORD => Stray::Unknown(UNUSABLE),
            None => Stray::Leftover,
            Some(last) if last.end > self.end || self.layers.journal.is_none() => Stray::Unknown(UNUSABLE),
            Some(_) => Stray::Journal(Closed::of_journal(number, Journal::of(file, spans.clone())?, spans), holes),
        })
    }

    /// A database without a journal proves nothing, so it is never used.
    fn examine_database(&self, number: u64) -> io::Result<Stray> {
        let wanted = within(&[self.begin..self.end], &self.lacking);
        if wanted.is_empty() {
            return Ok(Stray::Leftover);
        }
        // Before it is opened, because sled overwrites what follows a bad record.
        if self.went_missing(number) {
            return Ok(Stray::Unknown(UNUSABLE));
        }
        let items = self.folder.open_closed(number)?.items;
        for span in wanted {
            if items.first_in(&page_key(span.start), &page_key(span.end))?.is_some() {
                return Ok(Stray::Unknown(UNUSABLE));
            }
        }
        Ok(Stray::Leftover)
    }

    /// Whether a layer with this number may have had history that is missing now. Below level 13 the catalog records only the lost ranges.
    fn went_missing(&self, number: u64) -> bool {
        let lacks = |span: Span| !within(&[span], &self.lacking).is_empty();
        let is_absent = match self.layers.journal {
            Some(_) => self.layers.absent.iter().any(|absent| absent.number == number),
            None => self.layers.lost.iter().any(|lost| lacks(lost.span())),
        };
        self.is_catalog_lost || (is_absent && (self.end == END || lacks(self.begin..self.end)))
    }
}
