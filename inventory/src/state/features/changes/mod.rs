//! Changes of an order beyond its status. They keep no state of their own, and combine steps of the core with those of other features.
//!
//! | file | holds |
//! |---|---|
//! | `replace`, `exchange` | an order that replaces another, takes house seats or is entered by staff; the validation of its lines |
//! | `pending` | a hold that replaces a paid order once it is confirmed |
//! | `part` | partial returns |
//! | `write_off` | returns whose units stay off sale |

mod exchange;
mod part;
mod pending;
mod replace;
mod write_off;
