//! Prints a report repeatedly. On a terminal each report replaces the previous one. In a pipe or file they are appended.
//!
//! It changes no mode of the terminal, so nothing is left to restore however the process ends, and the last report stays visible.

use std::io::{self, Write};

use holdfast_node_process::terminal;
use rustix::termios::tcgetwinsize;

const CLEAR: &str = "\x1b[2J";
const HOME: &str = "\x1b[H";
const CLEAR_LINE_END: &str = "\x1b[K";
const CLEAR_BELOW: &str = "\x1b[J";

/// Writes successive reports to standard output.
pub(crate) struct Screen {
    /// Whether the output is meant for a program. Reports are then never fitted to the terminal or redrawn in place.
    is_raw: bool,
    is_first: bool,
}

impl Screen {
    pub(crate) fn new(is_raw: bool) -> Self {
        Self { is_raw, is_first: true }
    }

    /// Shows the next report. Returns false if the reader has closed the pipe.
    pub(crate) fn show(&mut self, lines: &[String]) -> io::Result<bool> {
        let lines: Vec<String> = lines.iter().map(|line| terminal::lines(line).into_owned()).collect();
        let size = tcgetwinsize(io::stdout()).ok().filter(|size| size.ws_row > 1 && size.ws_col > 1);
        let text = match size {
            _ if self.is_raw => lines.join("\n") + "\n",
            None => lines.join("\n") + "\n\n",
            Some(size) => {
                // The last row and column stay free: writing there would scroll.
                let lines = fitted(lines, usize::from(size.ws_row - 1), usize::from(size.ws_col - 1));
                let (start, end) = (if self.is_first { CLEAR } else { "" }, format!("{CLEAR_LINE_END}\n"));
                format!("{start}{HOME}{}{end}{CLEAR_BELOW}", lines.join(&end))
            }
        };
        self.is_first = false;
        let mut out = io::stdout().lock();
        match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            written => written.map(|()| true),
        }
    }
}

/// Fits a report to the screen, and wraps long lines. If the report is too tall, lines just above its last paragraph are left out, because
/// that paragraph has the alarms, which must stay visible.
fn fitted(lines: Vec<String>, rows: usize, columns: usize) -> Vec<String> {
    let wrapped = |line: String| {
        let letters: Vec<char> = line.chars().collect();
        if letters.len() <= columns { vec![line] } else { letters.chunks(columns).map(String::from_iter).collect() }
    };
    let mut lines: Vec<String> = lines.into_iter().flat_map(wrapped).collect();
    if let Some(end) = lines.iter().rposition(String::is_empty).filter(|_| lines.len() > rows) {
        let start = end.saturating_sub(lines.len() - rows + 1);
        lines.splice(start..end, [format!("… {} more lines", end - start)]);
    }
    lines.truncate(rows);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_terminal_keeps_the_alarms() {
        let on = |rows, columns| fitted(["a", "b", "c", "d", "", "ALARM 1"].map(String::from).to_vec(), rows, columns).join("|");
        assert_eq!(on(6, 80), "a|b|c|d||ALARM 1");
        assert_eq!(on(5, 80), "a|b|… 2 more lines||ALARM 1");
        assert_eq!(on(5, 4), "a|… 3 more lines||ALAR|M 1");
        assert_eq!(on(1, 80), "… 4 more lines");
    }
}
