//! The types that define an endpoint, and the documents generated from them. Each definition is in the module of its handler.
//!
//! | module | holds |
//! |---|---|
//! | `call`, `permission`, `response_headers` | the definition of an endpoint |
//! | `openapi`, `table` | the `OpenAPI` document; the table of endpoints in the manual |
//! | `for_generators` | forms of schemas that generators of clients can use |

mod call;
mod for_generators;
pub(crate) mod openapi;
mod permission;
pub(crate) mod response_headers;
pub(crate) mod table;

pub(crate) use call::{Answer, Body, Call, Guard, Header, Listener, Schema, json, query, takes};
pub(crate) use permission::Permission;
