//! openraft's runtime and type parameters, and their versioned forms for disk and wire.

#[cfg(test)]
mod format_tests;
pub(crate) mod mirror;
pub(crate) mod runtime;
pub(crate) mod types;
