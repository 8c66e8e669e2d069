//! Reads the numbers in the options of `holdfast bench`.

use std::str::FromStr;

use holdfast_client::api::limits::MAX_BATCH_ORDERS;
use holdfast_client::bench::limits::{MAX_CONNECTIONS, MAX_SECONDS, MAX_SKUS, MAX_THREADS};
use thiserror::Error;

use crate::list::{self, List, ListError};
use crate::values::{DurationError, read_seconds};

/// An argument is not a whole number from 1 to `most`.
#[derive(Debug, Error)]
#[error("must be 1 to {most}")]
pub(super) struct NotWithin<T> {
    most: T,
}

/// An argument is not a number from `least` to `most`.
#[derive(Debug, Error)]
#[error("must be a number from {least} to {most}")]
pub(super) struct NotBetween {
    least: f64,
    most: f64,
}

/// Why the value of `--seconds` is invalid.
#[derive(Debug, Error)]
pub(super) enum SecondsError {
    #[error(transparent)]
    Duration(#[from] DurationError),
    #[error("must be from 1 to {MAX_SECONDS} seconds")]
    OutOfRange,
}

pub(super) fn connections(text: &str) -> Result<usize, NotWithin<usize>> {
    within(text, MAX_CONNECTIONS)
}

pub(super) fn seconds(text: &str) -> Result<u64, SecondsError> {
    let seconds = text.parse().or_else(|_| read_seconds(text))?;
    if (1..=MAX_SECONDS).contains(&seconds) { Ok(seconds) } else { Err(SecondsError::OutOfRange) }
}

pub(super) fn threads(text: &str) -> Result<usize, NotWithin<usize>> {
    within(text, MAX_THREADS)
}

pub(super) fn skus(text: &str) -> Result<usize, NotWithin<usize>> {
    within(text, MAX_SKUS)
}

pub(super) fn rates(text: &str) -> Result<List<u32>, ListError<NotWithin<u32>>> {
    list::read(text, |rate| within(rate, 1_000))
}

pub(super) fn sizes(text: &str) -> Result<List<u64>, ListError<NotWithin<u64>>> {
    list::read(text, |size| within(size, MAX_BATCH_ORDERS as u64))
}

pub(super) fn pids(text: &str) -> Result<List<u32>, ListError<NotWithin<u32>>> {
    list::read(text, |pid| within(pid, u32::MAX))
}

pub(super) fn percents(text: &str) -> Result<List<f64>, ListError<NotBetween>> {
    list::read(text, |percent| between(percent, 0.001, 1_000.0))
}

pub(super) fn within<T: FromStr + PartialOrd + From<u8> + Copy>(text: &str, most: T) -> Result<T, NotWithin<T>> {
    text.parse().ok().filter(|number| (T::from(1)..=most).contains(number)).ok_or(NotWithin { most })
}

pub(super) fn rate(text: &str) -> Result<f64, NotBetween> {
    between(text, 1.0, 1e9)
}

pub(super) fn exponent(text: &str) -> Result<f64, NotBetween> {
    between(text, 0.0, 10.0)
}

fn between(text: &str, least: f64, most: f64) -> Result<f64, NotBetween> {
    text.parse().ok().filter(|number| (least..=most).contains(number)).ok_or(NotBetween { least, most })
}
