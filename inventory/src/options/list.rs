//! The memory of an option list. A purchase's order has two options and its confirm one, so up to two need no allocation.

use std::ops::{Deref, DerefMut};
use std::{fmt, mem, slice};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Compares, prints and serializes like a `Vec`. Unlike a `SmallVec`, it is no larger than its two items.
#[derive(Clone)]
pub(super) enum List<T> {
    One(T),
    Two([T; 2]),
    Any(Vec<T>),
}

impl<T> List<T> {
    #[inline]
    pub(super) fn push(&mut self, item: T) {
        if self.is_empty() {
            *self = Self::One(item);
        } else {
            self.push_after_others(item);
        }
    }

    fn push_after_others(&mut self, item: T) {
        *self = match mem::replace(self, Self::Any(Vec::new())) {
            Self::One(first) => Self::Two([first, item]),
            Self::Two([first, second]) => Self::Any(vec![first, second, item]),
            Self::Any(mut items) => {
                items.push(item);
                Self::Any(items)
            }
        };
    }

    pub(super) fn insert(&mut self, at: usize, item: T) {
        self.push(item);
        self[at..].rotate_right(1);
    }
}

impl<T> Deref for List<T> {
    type Target = [T];

    #[inline]
    fn deref(&self) -> &[T] {
        match self {
            Self::One(item) => slice::from_ref(item),
            Self::Two(items) => items,
            Self::Any(items) => items,
        }
    }
}

impl<T> DerefMut for List<T> {
    fn deref_mut(&mut self) -> &mut [T] {
        match self {
            Self::One(item) => slice::from_mut(item),
            Self::Two(items) => items,
            Self::Any(items) => items,
        }
    }
}

impl<T: PartialEq> PartialEq for List<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Eq> Eq for List<T> {}

impl<T: fmt::Debug> fmt::Debug for List<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<T: Serialize> Serialize for List<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::Any)
    }
}
