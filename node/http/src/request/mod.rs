//! Reads and checks requests. Every bound is checked before the value is built.
//!
//! | module | reads |
//! |---|---|
//! | `head`, `origin`, `listed_origin`, `deadline` | headers |
//! | `params`, `paging` | path and query |
//! | `body`, `shape`, `json`, `text`, `order_body` | the body |
//! | `seats` | the names of seats and stops |
//! | `asked` | parts of a request that its endpoint does not take |

pub(crate) mod asked;
pub(crate) mod body;
pub(crate) mod deadline;
pub(crate) mod head;
pub(crate) mod json;
pub(crate) mod listed_origin;
pub(crate) mod order_body;
pub(crate) mod origin;
pub(crate) mod paging;
pub(crate) mod params;
pub(crate) mod seats;
pub(crate) mod shape;
pub(crate) mod text;
