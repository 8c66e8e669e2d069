//! Structured logs on standard error.

mod lines;
mod section;

use std::env::VarError;
use std::sync::OnceLock;

use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};

use self::lines::LogLines;
pub use section::{LogFormat, LogSection};

/// Environment variable that overrides `log.filter`.
pub const FILTER_VARIABLE: &str = "HOLDFAST_LOG";

/// Sources of log lines that help nobody, each with the level that it is limited to.
pub type Needless = [(&'static str, &'static str)];

/// Adds `needless` to the filter, except for sources that it requests.
fn without_needless(wanted: &str, needless: &Needless) -> String {
    needless
        .iter()
        .filter(|(source, _)| !wanted.split(',').any(|part| asks_for(part.trim(), source)))
        .fold(wanted.to_owned(), |filter, (source, level)| format!("{filter},{source}={level}"))
}

/// Whether one directive of a filter requests `source`: by its own name, or by a parent module with a level above warnings.
fn asks_for(part: &str, source: &str) -> bool {
    let (name, level) = part.split_once('=').unwrap_or((part, "trace"));
    let is_within = source.strip_prefix(name).is_some_and(|rest| rest.starts_with("::"));
    name == source || is_within && !["warn", "error", "off"].contains(&level.to_lowercase().as_str())
}

/// The log of this process, set by [`start`].
static LINES: OnceLock<LogLines> = OnceLock::new();

/// Sends the logs of this process to standard error. A second call has no effect. Fails with one sentence if [`FILTER_VARIABLE`] is not a
/// valid filter.
pub fn start(section: &LogSection, needless: &Needless) -> Result<(), String> {
    let filter = filter(std::env::var(FILTER_VARIABLE), section, needless)?;
    if is_started() {
        tracing::debug!("logging is already set up");
        return Ok(());
    }
    let format = section.format;
    let lines = LogLines::start(std::io::stderr(), move |lines| missing(format, lines))
        .map_err(|error| format!("cannot start a thread: {error}"))?;
    let lines = LINES.get_or_init(|| lines).clone();
    // Reporting a write error on the same stream would end the process, so errors are ignored.
    let lines = tracing_subscriber::fmt().with_env_filter(filter).with_writer(lines).log_internal_errors(false);
    let started = match section.format {
        LogFormat::Json => lines.json().flatten_event(true).with_current_span(false).with_span_list(false).try_init(),
        LogFormat::Text => lines.with_ansi(std::io::IsTerminal::is_terminal(&std::io::stderr())).try_init(),
    };
    if started.is_err() {
        tracing::debug!("another subscriber receives the logs");
    }
    Ok(())
}

/// The line that replaces lost lines. It ignores the filter.
fn missing(format: LogFormat, lines: u64) -> String {
    let (target, message) = (module_path!(), "log lines are missing here: they came faster than the log output could accept them");
    let mut at = String::new();
    // Writing to memory cannot fail.
    _ = SystemTime.format_time(&mut Writer::new(&mut at));
    match format {
        LogFormat::Json => {
            let line = serde_json::json!({ "timestamp": at, "level": "WARN", "message": message, "missing": lines, "target": target });
            format!("{line}\n")
        }
        LogFormat::Text => format!("{at}  WARN {target}: {message} missing={lines}\n"),
    }
}

/// Whether logs go to standard error.
pub fn is_started() -> bool {
    LINES.get().is_some()
}

/// Waits until all lines are written, but no longer than a second. Call it before the process ends.
pub fn flush() {
    if let Some(lines) = LINES.get() {
        lines.flush();
    }
}

fn filter(variable: Result<String, VarError>, section: &LogSection, needless: &Needless) -> Result<EnvFilter, String> {
    let wanted = match variable {
        Ok(wanted) => wanted,
        Err(VarError::NotPresent) => section.filter.clone(),
        Err(error) => return Err(format!("{FILTER_VARIABLE}: {error}")),
    };
    EnvFilter::try_new(without_needless(&wanted, needless))
        .map_err(|error| format!("{FILTER_VARIABLE}: must be a filter such as `info,holdfast_raft=debug`: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEEDLESS: [(&str, &str); 3] = [("lib::calls", "error"), ("lib::core::heartbeat", "off"), ("lib::sender::one", "error")];

    fn without_needless(wanted: &str) -> String {
        super::without_needless(wanted, &NEEDLESS)
    }

    #[test]
    fn needless_sources_are_turned_down_unless_requested() {
        let [(asked, _), (other, level), ..] = NEEDLESS;
        let filter = without_needless(&format!("info,{asked}=debug"));
        assert!(filter.starts_with(&format!("info,{asked}=debug,")), "{filter}");
        assert_eq!(filter.matches(asked).count(), 1, "{filter}");
        assert!(filter.contains(&format!("{other}={level}")), "{filter}");
        assert!(EnvFilter::try_new(&filter).is_ok(), "{filter}");
    }

    #[test]
    fn a_filter_for_a_whole_module_includes_its_needless_sources() {
        let all: Vec<&str> = NEEDLESS.iter().map(|(source, _)| *source).collect();
        let (root, last) = (all[0].split("::").next().unwrap(), *all.last().unwrap());
        let part = last.rsplit_once("::").unwrap().0;
        let is_down = |wanted: &str| all.iter().map(|source| without_needless(wanted).contains(&format!(",{source}="))).collect::<Vec<_>>();
        for few in ["debug".to_owned(), format!("info,{root}=warn"), format!("info,{root}=OFF")] {
            assert_eq!(is_down(&few), vec![true; all.len()], "{few}");
        }
        for whole in [format!("info,{root}=debug"), format!("{root}=Info,info"), format!("info, {root}")] {
            assert_eq!(is_down(&whole), vec![false; all.len()], "{whole}");
        }
        let of_part: Vec<bool> = all.iter().map(|source| !source.starts_with(part)).collect();
        assert_eq!(is_down(&format!("info,{part}=debug")), of_part);
        // A source in the filter keeps the level given there.
        assert_eq!(without_needless(&format!("info,{last}=warn")).matches(last).count(), 1);
    }

    #[test]
    fn the_line_about_missing_lines_is_one_of_its_format() {
        let text = missing(LogFormat::Text, 7);
        assert!(text.contains("  WARN holdfast_node_process::log: ") && text.ends_with(" missing=7\n") && text.starts_with("20"), "{text}");
        let json: serde_json::Value = serde_json::from_str(&missing(LogFormat::Json, 7)).unwrap();
        assert_eq!((&json["level"], &json["missing"]), (&"WARN".into(), &7.into()));
    }

    #[test]
    fn an_invalid_filter_in_the_environment_is_an_error() {
        let section = LogSection { filter: "warn".into(), ..LogSection::default() };
        assert_eq!(filter(Err(VarError::NotPresent), &section, &[]).unwrap().max_level_hint().unwrap().to_string(), "warn");
        assert_eq!(filter(Ok("trace".into()), &section, &[]).unwrap().max_level_hint().unwrap().to_string(), "trace");
        let error = filter(Ok("holdfast_raft=loud".into()), &section, &[]).unwrap_err();
        assert!(error.starts_with("HOLDFAST_LOG: must be a filter"), "{error}");
        assert!(filter(Err(VarError::NotUnicode("x".into())), &section, &[]).is_err());
    }
}
