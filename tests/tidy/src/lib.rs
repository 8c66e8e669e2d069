//! Rules of this repository that no compiler checks, as tests. A package of its own, so that checking them builds nothing of the product.
//!
//! Each rule is a function from text to what breaks it. A test with a planted breach shows that it can fail.
//!
//! | file | holds |
//! |---|---|
//! | `repository` | the text files that the rules read |
//! | `layering`, `circles`, `manifests` | who may use whom, among crates and among folders; lints, versions and registries |
//! | `order_log` | the layers of the order log |
//! | `state_core` | the core of the replicated state names no feature |
//! | `levels` | each rule of a level has a name |
//! | `history` | readers of history match its meanings exhaustively |
//! | `links`, `paths` | links and source files that documents name exist |
//! | `guides` | the hidden lines of the manual only wait |
//! | `suites` | manifests find all tests that they should |
//! | `sources`, `words` | the shape of source files; one word for one thing |

#[cfg(test)]
mod circles;
#[cfg(test)]
mod guides;
#[cfg(test)]
mod history;
#[cfg(test)]
mod layering;
#[cfg(test)]
mod levels;
#[cfg(test)]
mod links;
#[cfg(test)]
mod manifests;
#[cfg(test)]
mod order_log;
#[cfg(test)]
mod paths;
#[cfg(test)]
mod repository;
#[cfg(test)]
mod sources;
#[cfg(test)]
mod state_core;
#[cfg(test)]
mod suites;
#[cfg(test)]
mod words;
