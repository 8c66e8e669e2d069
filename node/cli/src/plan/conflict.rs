//! Conflicts between a valid file and the cluster, for which `holdfast plan import` refuses the file.

use holdfast_inventory::MAX_LEGS;
use thiserror::Error;

use super::names::BadName;
use crate::output::word;
use crate::sheet::cells::{SkuError, shown};

/// Why the SKUs of a file cannot be created in a sale.
#[derive(Debug, Error)]
pub(super) enum ImportError {
    #[error(transparent)]
    Sku(#[from] SkuError),
    #[error(transparent)]
    Name(#[from] BadName),
    #[error("the sale {} has a plan itself, so no SKU in it can have one. {}", .sale, way_to_seats_beside(.parent.as_deref()))]
    SaleHasPlan { sale: String, parent: Option<String> },
    #[error("--kinds makes a sale of each category, and {} is too deep in other sales for that", .sale)]
    TooDeep { sale: String },
    #[error("two SKUs would have the name {twice}")]
    SameName { twice: String },
    #[error("it {reason}")]
    NoRoom { reason: String },
    #[error("the category {} has too many seats for {} stops: split it", shown(.category), .stops)]
    TooManySeats { category: String, stops: usize },
    #[error("{name} was imported without --kinds, and cannot get any. If it has sold nothing, first run `holdfast sku remove {}`", word(.name))]
    WithoutKinds { name: String },
    #[error("{name} exists with other seats, another --focus, other stops or in another sale. {}. To drop seats, use `holdfast sku block`{}", way_to_add_seats(.sale), way_to_begin_again(.name, *.is_unsold, *.has_kinds))]
    OtherSeats { name: String, sale: String, is_unsold: bool, has_kinds: bool },
    #[error("--stops needs 2 to {} stops", MAX_LEGS + 1)]
    StopCount,
    #[error("--stops has {stop} twice")]
    StopTwice { stop: String },
    #[error("{} exists: write the kind {name} as it is there", .existing)]
    KindSpelling { existing: String, name: String },
    #[error("{sku} exists, and is no ticket kind of {category}")]
    NoKind { sku: String, category: String },
}

/// Advice for the user on how to add seats to a sale whose categories are SKUs.
pub(super) fn way_to_add_seats(sale: &str) -> String {
    let import = format!("holdfast plan import FILE --sale {} --apply", word(sale));
    format!(
        "A plan never grows. To add seats, write only the new ones into a sheet, with a new name in its column category, and run `{import}`"
    )
}

fn way_to_seats_beside(parent: Option<&str>) -> String {
    let which = if parent.is_none() { " with a sale that has no plan" } else { "" };
    way_to_add_seats(parent.unwrap_or("SALE")) + which
}

fn way_to_begin_again(name: &str, is_unsold: bool, has_kinds: bool) -> String {
    let kinds = if has_kinds { ", after the same for its kinds" } else { "" };
    if is_unsold { format!(". To begin again, first run `holdfast sku remove {}`{kinds}", word(name)) } else { String::new() }
}
