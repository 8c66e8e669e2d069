//! Reports a successful start to systemd, as `sd_notify(3)` does, and gives the journal the priority of each line, as in `sd-daemon(3)`.

use std::borrow::Cow;
use std::env;
use std::os::unix::net::UnixDatagram;
use std::sync::LazyLock;

pub use tracing::Level;

/// Sends `READY=1`, if systemd waits for it. A repetition has no effect.
pub fn notify_ready() {
    if let Some(path) = env::var_os("NOTIFY_SOCKET")
        && let Err(error) = UnixDatagram::unbound().and_then(|socket| socket.send_to(b"READY=1\n", path))
    {
        tracing::warn!(%error, "cannot report the start to systemd");
    }
}

/// The lines of `text` for standard error. If that is the journal, each begins with its priority, so that `journalctl -p warning` works.
pub fn ranked(level: Level, text: &str) -> Cow<'_, str> {
    // A child with another standard error inherits the variable too.
    static IS_JOURNAL: LazyLock<bool> = LazyLock::new(|| {
        let own = rustix::fs::fstat(std::io::stderr()).map(|stream| format!("{}:{}", stream.st_dev, stream.st_ino));
        own.is_ok_and(|own| env::var("JOURNAL_STREAM") == Ok(own))
    });
    if !*IS_JOURNAL {
        return text.into();
    }
    let priority = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    text.split_inclusive('\n').flat_map(|line| [priority, line]).collect()
}
