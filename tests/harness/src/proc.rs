//! What `/proc` says about a process or a thread. One that is gone has no state, no time and no children.

use std::fs;

/// Ticks a second of the times in `/proc`: fixed for programs, whatever the kernel's own clock.
const TICKS: f64 = 100.0;

/// The field of the user time, counted from the state. The system time follows, and then both times of ended children.
const USER_TIME: usize = 11;

/// Its state: `T` is paused, `t` is stopped by a tracer.
pub fn state(id: u32) -> Option<char> {
    stat(id).chars().next()
}

/// Whether it still exists: it runs, or has not yet released its files and locks. A zombie that only waits for its parent does not count.
pub fn is_there(id: u32) -> bool {
    // The main thread can be dead while other threads still hold shared files open.
    !matches!(state(id), None | Some('Z' | 'X')) || listed(id, "task").len() > 1
}

/// The numbers in one of its directories: `task` has its threads, `fd` its open files.
pub fn listed(id: u32, directory: &str) -> Vec<u32> {
    let entries = fs::read_dir(format!("/proc/{id}/{directory}")).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

/// Its running child processes.
pub fn children(id: u32) -> Vec<u32> {
    let lists: Vec<String> = listed(id, "task").into_iter().map(|thread| read(id, &format!("task/{thread}/children"))).collect();
    lists.iter().flat_map(|list| list.split_whitespace()).filter_map(|id| id.parse().ok()).collect()
}

/// Its processor time in seconds, in user and kernel mode, with that of its ended children.
pub fn processor_seconds(id: u32) -> f64 {
    seconds(&stat(id), 4)
}

/// The same without its children.
pub fn own_processor_seconds(id: u32) -> f64 {
    seconds(&stat(id), 2)
}

/// The processor time of its running threads that have this name.
pub fn thread_seconds(id: u32, name: &str) -> f64 {
    let stats = listed(id, "task").into_iter().map(|thread| read(id, &format!("task/{thread}/stat")));
    stats.filter_map(|stat| stat.split_once(&format!(" ({name}) ")).map(|(_, fields)| seconds(fields, 2))).sum()
}

/// The sum of so many times, from the user time on.
fn seconds(stat: &str, fields: usize) -> f64 {
    stat.split(' ').skip(USER_TIME).take(fields).filter_map(|field| field.parse::<f64>().ok()).sum::<f64>() / TICKS
}

/// The first word of a field of its status, such as `VmRSS`.
pub fn status(id: u32, field: &str) -> Option<String> {
    read(id, "status").lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(':')?.split_whitespace().next()).map(str::to_owned)
}

/// The fields behind its name, which may hold spaces and brackets.
fn stat(id: u32) -> String {
    read(id, "stat").rsplit_once(") ").map_or_default(|(_, rest)| rest.to_owned())
}

fn read(id: u32, file: &str) -> String {
    fs::read_to_string(format!("/proc/{id}/{file}")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_and_time_are_found_behind_a_name_of_any_shape() {
        let busy = "printf 'a) b (c' >/proc/$$/comm; ulimit -S -t 1; trap 'kill -STOP $$' XCPU; while :; do :; done";
        let mut child = std::process::Command::new("sh").args(["-c", busy]).spawn().unwrap();
        while state(child.id()) != Some('T') && is_there(child.id()) {
            std::thread::sleep(crate::limits::POLL_EVERY);
        }
        let (seconds, resident) = (processor_seconds(child.id()), status(child.id(), "VmRSS"));
        let threads = ["a) b (c", "a"].map(|name| thread_seconds(child.id(), name));
        child.kill().and_then(|()| child.wait()).unwrap();
        assert!((0.8..1.5).contains(&seconds) && resident.unwrap().parse::<u64>().unwrap() > 0, "{seconds}");
        assert!((0.8..1.5).contains(&threads[0]) && threads[1] == 0.0, "{threads:?}");
    }
}
