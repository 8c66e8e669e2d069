//! One file for each replicated command.

pub(super) mod accept_gaps;
pub(super) mod adjust_stock;
pub(super) mod batch;
pub(super) mod bootstrap;
pub(super) mod by;
pub(super) mod close_session;
pub(super) mod create_sku;
pub(super) mod grant;
pub(super) mod member;
pub(super) mod open_session;
pub(super) mod patch_sku;
pub(super) mod raise_level;
pub(super) mod remove_sku;
pub(super) mod set_members;
pub(super) mod set_mode;
pub(super) mod set_policy;
pub(super) mod set_sale;
