//! The files from which systemd reads the variables of a unit.

/// The lines of `new`, and those of `old` whose variables `new` does not set.
pub(crate) fn merge(new: &str, old: &str) -> String {
    let is_kept = |line: &&str| new.lines().all(|own| own.split('=').next() != line.split('=').next());
    new.lines().chain(old.lines().filter(is_kept)).flat_map(|line| [line, "\n"]).collect()
}
