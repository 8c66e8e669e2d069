//! The wall clock of the simulation.

use std::cell::RefCell;
use std::time::Duration;

type WallClock = Box<dyn Fn() -> Duration>;

thread_local! {
    static WALL: RefCell<Option<WallClock>> = const { RefCell::new(None) };
}

/// Sets the wall clock of this thread: the time since 1970 for the node that runs now.
pub fn set_wall_clock(wall: impl Fn() -> Duration + 'static) {
    WALL.set(Some(Box::new(wall)));
}

pub(super) fn since_epoch() -> Duration {
    WALL.with_borrow(|wall| wall.as_ref().map_or(Duration::ZERO, |wall| wall()))
}
