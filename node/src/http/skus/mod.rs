//! The calls for SKUs.

pub(crate) mod adjust;
pub(crate) mod audit;
pub(crate) mod availability;
mod command;
pub(crate) mod create;
mod if_match;
pub(crate) mod patch;
pub(crate) mod read;
pub(crate) mod remove;
mod reply;
pub(crate) mod sale;
mod settings;
pub(crate) mod survey;

pub(crate) use command::{known as known_sku, run as run_on_sku};
pub(crate) use reply::sale_state;
