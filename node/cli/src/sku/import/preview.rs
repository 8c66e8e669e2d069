//! The console's preview of an uploaded list of items.

use clap::Args;
use holdfast_api::limits::MAX_UPLOAD_ROWS;
use holdfast_api::{ItemEntry, ItemsPreview};

use super::hints::Hints;
use super::list;
use super::plan::Entry;
use super::sheet::{self, Found};
use crate::sheet::sample::{self, Sample};

/// The options of an upload.
#[derive(Debug, Args)]
pub(crate) struct Options {
    #[command(flatten)]
    hints: Hints,
    #[command(flatten)]
    form: list::Form,
}

pub(crate) fn of(bytes: &[u8], Options { hints, form }: Options) -> ItemsPreview {
    let (hints, mut preview, mut found) = (Hints { form: Some(form), ..hints }, ItemsPreview::default(), Found::default());
    let sample = Sample::of(bytes, hints.encoding, hints.sheet.as_deref());
    preview.outline = sample.outline(list::find_header(&sample.rows, &hints));
    let read = sheet::read_finding(bytes, &hints, &mut found);
    preview.outline.locations = sample::bounded(found.locations.iter().filter(|location| !location.is_empty()));
    if let Some(header) = found.header {
        let heading = |column: usize| header.headings[column].clone();
        preview.sku_column = (!header.is_named_by_title).then(|| heading(header.sku));
        (preview.title_column, preview.stock_column) = (header.title.map(heading), Some(heading(header.stock)));
        preview.shop = header.source.is_shop().then(|| header.source.layout().name.to_owned());
        preview.outline.headings = sample::bounded(header.headings.iter());
    }
    match read {
        Ok(plan) if plan.entries.len() > MAX_UPLOAD_ROWS => {
            preview.problem = Some(format!("it has more than {MAX_UPLOAD_ROWS} rows: import it with `holdfast sku import`"));
        }
        Ok(plan) => {
            let spoiling = plan.entries.iter().find(|entry| entry.spoils_other_rows);
            preview.problem = spoiling.map(|entry| format!("line {}: {}", entry.line, entry.note));
            preview.guessed_encoding = plan.is_encoding_guessed.then(|| plan.encoding.to_owned());
            preview.unread_columns = sample::bounded(plan.unread_columns.iter());
            preview.warning = plan.warning;
            preview.entries = plan.entries.into_iter().map(shown).collect();
        }
        Err(problem) => preview.problem = Some(problem.to_string()),
    }
    preview
}

fn shown(mut entry: Entry) -> ItemEntry {
    if entry.is_hidden {
        entry.add_note("the row is hidden or filtered out");
    }
    let mut shown = ItemEntry::default();
    (shown.line, shown.action) = (entry.line, <&str>::from(entry.action).to_owned());
    (shown.sku, shown.title, shown.stock, shown.note) = (entry.sku, entry.title, entry.stock, entry.note);
    shown
}
