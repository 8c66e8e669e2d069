//! Bugs that tests plant, one at a time, to show that the tests catch them.
//!
//! Each bug of this crate is a `planted!` statement of its own, which a reader can skip: the code is right without it. Without the feature
//! `planted-bugs` the compiler removes those statements. The core runs on its caller's thread, so its bugs are planted per thread. Other
//! crates get their switch from `planted_switch!`.

mod bugs;

pub use bugs::Planted;

/// While one of the named bugs is planted and the condition holds, gives a variable another value, or runs a statement.
///
/// ```text
/// planted!(ApplyTooLate => let is_late = false);
/// planted!(ReturnSkipsRetired if sku.retired => continue);
/// ```
macro_rules! planted {
    ($($bug:ident)|+ $(if $when:expr)? => let $name:ident = $wrong:expr) => {
        let $name = if ($($crate::planted::is($crate::planted::Planted::$bug))||+) $(&& $when)? { $wrong } else { $name };
    };
    ($bug:ident $(if $when:expr)? => $wrong:expr) => {
        if $crate::planted::is($crate::planted::Planted::$bug) $(&& $when)? {
            $wrong;
        }
    };
}

pub(crate) use planted;

/// Rotates `items` by another distance at each call, so that replicas differ as if they iterated a hash map.
pub(crate) fn shuffle<T>(items: &mut [T]) {
    if items.len() > 1 {
        items.rotate_left(switch::order() % items.len());
    }
}

/// Defines `plant` and `is` for the enum `Planted` of the calling module.
///
/// The arguments are the visibility of `plant`, whether a bug is planted in the `process` or on the `thread`, and the `cfg` under which
/// bugs can be planted. Without that `cfg`, `is` is constantly false.
#[doc(hidden)]
#[macro_export]
macro_rules! planted_switch {
    (@process) => {
        static PLANTED: $crate::planted::Plot<Planted> = $crate::planted::Plot::empty();
    };
    (@thread) => {
        thread_local!(static PLANTED: std::cell::Cell<Option<Planted>> = const { std::cell::Cell::new(None) });
    };
    ($vis:vis, $reach:ident, $on:meta) => {
        #[cfg($on)]
        $crate::planted_switch!(@$reach);

        /// Plants a bug, or removes the planted one.
        #[cfg($on)]
        $vis fn plant(bug: Option<Planted>) {
            PLANTED.set(bug);
        }

        #[cfg($on)]
        pub(crate) fn is(bug: Planted) -> bool {
            PLANTED.get() == Some(bug)
        }

        #[cfg(not($on))]
        pub(crate) const fn is(_: Planted) -> bool {
            false
        }
    };
}

/// Holds the bug that is planted in the whole process. `T` is the enum of a crate's bugs.
#[cfg(feature = "planted-bugs")]
#[derive(Debug)]
pub struct Plot<T>(std::sync::Mutex<Option<T>>);

#[cfg(feature = "planted-bugs")]
impl<T: Copy> Plot<T> {
    /// Creates a holder in which no bug is planted.
    #[must_use]
    pub const fn empty() -> Self {
        Self(std::sync::Mutex::new(None))
    }

    /// Plants a bug. `None` removes the planted one.
    pub fn set(&self, bug: Option<T>) {
        *self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner) = bug;
    }

    /// The planted bug.
    pub fn get(&self) -> Option<T> {
        *self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

/// A bug, a test that must panic while the bug is planted, and a part of that panic's message.
#[cfg(feature = "planted-bugs")]
pub type Catch<B> = (B, fn(), &'static str);

/// Returns the bugs that their tests do not catch. A panic with another message, such as that of a timeout, catches nothing.
///
/// # Panics
/// If a test panics without its bug.
#[cfg(feature = "planted-bugs")]
pub fn not_caught<B: Copy>(plant: impl Fn(Option<B>), tests: &[Catch<B>]) -> Vec<B> {
    let is_caught = |(bug, test, expected): &Catch<B>| {
        plant(None);
        test();
        plant(Some(*bug));
        let panic = std::panic::catch_unwind(test).err();
        plant(None);
        let message = panic.as_ref().and_then(|panic| panic.downcast_ref().map(String::as_str).or_else(|| panic.downcast_ref().copied()));
        message.is_some_and(|message| message.contains(expected))
    };
    tests.iter().filter(|test| !is_caught(test)).map(|(bug, ..)| *bug).collect()
}

#[cfg(feature = "planted-bugs")]
mod switch {
    use std::cell::Cell;
    use std::sync::OnceLock;

    use super::Planted;
    use crate::Stamp;

    thread_local! {
        static PLANTED: Cell<Option<Planted>> = const { Cell::new(None) };
        static WALL: Cell<Stamp> = const { Cell::new(Stamp(0)) };
        static ORDER: Cell<usize> = const { Cell::new(0) };
    }

    /// The bug that is planted in all threads, if any.
    static EVERYWHERE: OnceLock<Planted> = OnceLock::new();

    /// Plants a bug on this thread; `None` removes it.
    pub fn plant(bug: Option<Planted>) {
        PLANTED.set(bug);
        ORDER.set(0);
    }

    /// Plants the bug of this name in all threads, until the process ends. False if the name is unknown or a bug is planted already.
    pub fn plant_everywhere(name: &str) -> bool {
        let bug = Planted::ALL.into_iter().find(|bug| format!("{bug:?}") == name);
        bug.is_some_and(|bug| EVERYWHERE.set(bug).is_ok())
    }

    /// Sets the wall clock that the bug `ExpireByWallClock` reads on this thread. Pass the time of the node whose state the thread works on
    /// next.
    pub fn set_wall(wall: Stamp) {
        WALL.set(wall);
    }

    pub(crate) fn is(bug: Planted) -> bool {
        PLANTED.get() == Some(bug) || EVERYWHERE.get() == Some(&bug)
    }

    pub(crate) fn wall() -> Stamp {
        WALL.get()
    }

    pub(crate) fn order() -> usize {
        ORDER.replace(ORDER.get() + 1)
    }
}

#[cfg(not(feature = "planted-bugs"))]
mod switch {
    use super::Planted;
    use crate::Stamp;

    pub(crate) const fn is(_: Planted) -> bool {
        false
    }

    pub(crate) const fn wall() -> Stamp {
        Stamp(0)
    }

    pub(crate) const fn order() -> usize {
        0
    }
}

pub(crate) use switch::{is, wall};
#[cfg(feature = "planted-bugs")]
pub use switch::{plant, plant_everywhere, set_wall};

#[cfg(all(test, feature = "planted-bugs"))]
mod tests {
    use super::*;

    #[test]
    fn only_the_expected_panic_catches_a_bug() {
        let test: fn() = || assert!(!is(Planted::HashOrder) && !is(Planted::AcceptGap), "the replicas differ");
        let tests = [(Planted::HashOrder, test, "differ"), (Planted::AcceptGap, test, "a gap"), (Planted::ServeTwice, test, "differ")];
        assert_eq!(not_caught(plant, &tests), [Planted::AcceptGap, Planted::ServeTwice]);
    }
}
