//! What differs between Linux and other systems.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::limits::PORTABLE_OPEN_FILES;

/// Whether the system grants as many open files as its hard limit says. macOS says "unlimited", and refuses that.
const GRANTS_ITS_HARD_LIMIT: bool = cfg!(all(target_os = "linux", not(holdfast_portable)));

/// Raises the limit on open files as far as the system allows, and returns it.
pub fn raise_open_files() -> usize {
    let mut limit = getrlimit(Resource::Nofile);
    let wanted = Rlimit { current: most_open_files(limit, GRANTS_ITS_HARD_LIMIT), ..limit };
    match setrlimit(Resource::Nofile, wanted) {
        Ok(()) => limit = wanted,
        Err(error) => tracing::debug!(%error, "cannot raise the limit on open files"),
    }
    limit.current.map_or(usize::MAX, |most| usize::try_from(most).unwrap_or(usize::MAX))
}

/// Gives this process no further huge pages. Only Linux has them by default.
pub fn disable_huge_pages() {
    #[cfg(all(target_os = "linux", not(holdfast_portable)))]
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(true) {
        tracing::debug!(%error, "cannot disable huge pages");
    }
}

/// The limit to ask for. `None` means unlimited.
fn most_open_files(limit: Rlimit, grants_hard_limit: bool) -> Option<u64> {
    if grants_hard_limit {
        return limit.maximum;
    }
    limit.current.map(|current| current.max(PORTABLE_OPEN_FILES).min(limit.maximum.unwrap_or(u64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_systems_are_asked_for_no_more_than_they_grant_and_no_less_than_they_gave() {
        let most = |current, maximum, is_linux| most_open_files(Rlimit { current: Some(current), maximum }, is_linux);
        assert_eq!([most(256, None, true), most(256, Some(1 << 20), true)], [None, Some(1 << 20)]);
        assert_eq!([most(256, None, false), most(256, Some(999), false), most(50_000, None, false)], [10_240, 999, 50_000].map(Some));
    }
}
