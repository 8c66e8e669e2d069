//! What a page tells its reader to type, and whether the real output is the printed one. `CONTRIBUTING.md` has the rules for a page.

use anyhow::{Context, Result, bail, ensure};
use regex_lite::Regex;

/// Members of JSON, labels of lines and headings of columns whose values differ by run.
const VARYING_FIELDS: &str = "index|node|as_of_ms|now_ms|retry_after_ms|applied|committed|term|leader|answered by|slices|pool|winners\
                              |INDEX|LAG|BEHIND|SESSION|CLOCK|POOL|SLICES";

/// Other text that differs by run.
const VARYING_TEXT: [&str; 3] = [
    // Ids, hashes and times.
    r"\b[0-9a-f]{16}-\d+|\b(00\w{24}|[0-9a-f]{32,64})\b( at \d+)?|[\d-]{10}T[\d:.]+Z",
    // Positions in the log, sizes of files, who leads or answers, and whether the slices are granted yet.
    r"(index|term|leader|entries 1 to) \d+|\d+ bytes|^(leader|voter)$|node \d of cluster|sliced|pooled",
    // The result of a draw, and the units that the leader has collected for an adjustment.
    r#"rank is \d|"served":\[[\d,]+|\{"ticket":\d,"fate"|Only \d+ units"#,
];

/// Something to type into `bash`.
#[derive(Debug, PartialEq, Eq)]
pub struct Step {
    /// The text to type. A line after a prompt is passed to the shell function `prompt`.
    pub command: String,
    /// What the page prints for it; empty if nothing.
    pub output: String,
}

/// The steps of a page, in order. Fails on a block that is neither typed, nor data, nor marked as not run.
pub fn steps(markdown: &str) -> Result<Vec<Step>> {
    let step = |command: String| Step { command, output: String::new() };
    let (mut steps, mut lines) = (Vec::new(), markdown.lines());
    let (mut not_run, mut awaits_output) = (false, false);
    while let Some(line) = lines.next() {
        let (indent, line) = line.split_at(line.len() - line.trim_start().len());
        not_run |= line.starts_with("<!-- not run: ");
        if let Some(hidden) = line.strip_prefix("<!-- run: ") {
            steps.push(at_prompt(hidden.trim_end_matches("-->"), ""));
        }
        let Some(language) = line.strip_prefix("```") else { continue };
        let block = lines.by_ref().map(|line| line.strip_prefix(indent).unwrap_or(line)).take_while(|line| *line != "```");
        let text = block.collect::<Vec<_>>().join("\n");
        // The prompt of root stands for a command that changes the machine. Cargo has built the program, and runs this test.
        let typed = !std::mem::take(&mut not_run) && !["# ", "$ cargo ", "cargo "].iter().any(|start| text.starts_with(start));
        match language {
            "sh" | "python" | "console" if !typed => {}
            "sh" => steps.push(step(text)),
            "python" => steps.push(step(format!("python3 - <<'END OF INPUT'\n{text}\nEND OF INPUT"))),
            "console" => {
                for part in text.strip_prefix("$ ").context("a console block begins with a prompt")?.replace("\\\n", "").split("\n$ ") {
                    let (command, output) = part.split_once('\n').unwrap_or((part, ""));
                    steps.push(at_prompt(command, output));
                }
            }
            "json" | "text" if awaits_output => steps.last_mut().context("no step")?.output = text,
            "json" | "text" | "toml" | "nginx" | "cron" | "html" | "http" | "js" | "php" | "rust" | "ts" => {}
            other => bail!("a block of the language {other:?} is neither typed nor data"),
        }
        awaits_output = typed && matches!(language, "sh" | "python");
    }
    Ok(steps)
}

fn at_prompt(command: &str, output: &str) -> Step {
    let fails = output.lines().any(|line| line.starts_with("refused, ") || line.starts_with("error: "));
    Step { command: format!("prompt {fails} <<'END OF INPUT'\n{command}\nEND OF INPUT"), output: output.to_owned() }
}

/// Fails unless `real` is `printed`, but for white space and what differs by run. `…` stands for any text.
pub fn compare(printed: &str, real: &str) -> Result<()> {
    let parts: Vec<String> = masked(printed)?.split('…').map(|part| regex_lite::escape(part.trim())).collect();
    ensure!(Regex::new(&format!("^{}$", parts.join(".*")))?.is_match(&masked(real)?), "printed:\n{printed}\nin this run:\n{real}");
    Ok(())
}

/// `text` on one line, with `#` for all that differs by run.
fn masked(text: &str) -> Result<String> {
    let field = Regex::new(&format!(r#"("(?:{VARYING_FIELDS})":)\d+|^((?:{VARYING_FIELDS}):) .*"#))?;
    let (other, gap) = (Regex::new(&VARYING_TEXT.join("|"))?, Regex::new("  +")?);
    // A page may break JSON after a comma.
    let text = text.replace(",\n \"", ",\"");
    let (mut headings, mut cells) = (Vec::new(), Vec::new());
    for line in text.lines() {
        if !line.contains(|c: char| c.is_lowercase() || c.is_ascii_digit()) {
            headings = gap.split(line).collect();
            cells.push(headings.join(" "));
            continue;
        }
        let line = field.replace_all(line, "$1$2#");
        for (column, cell) in gap.split(&line).enumerate() {
            let varies = headings.get(column).is_some_and(|heading| VARYING_FIELDS.split('|').any(|field| field == *heading));
            cells.push(if varies { "#".to_owned() } else { other.replace_all(cell, "#").into_owned() });
        }
    }
    Ok(cells.join(" ").split_whitespace().collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_is_typed_unless_a_rule_says_why_not() {
        let page = "```sh\na\n```\n```text\nout\n```\n<!-- not run: why -->\n```console\n$ b\n```\n```console\n# c\n```\n\
                    <!-- run: d-->\n  ```console\n  $ e \\\n  f\n  error: no\n  $ g\n  ```\n```text\nno output\n```";
        let first = Step { command: "a".into(), output: "out".into() };
        assert_eq!(steps(page).unwrap(), [first, at_prompt("d", ""), at_prompt("e f", "error: no"), at_prompt("g", "")]);
        assert!(steps("```bash\na\n```").is_err() && steps("```console\na\n```").is_err());
    }

    #[test]
    fn only_what_differs_by_run_may_differ() {
        let printed = "{\"status\":409,\"index\":7,\"sku\":\"t1\"}\nconfirmed: 2\nterm: 1\nNODE  LAG  HELD\n3  4  5\n\n… of 6";
        let with = |from, to| compare(printed, &printed.replace(from, to));
        for (from, to) in [("7", "70"), ("term: 1", "term:  2"), ("  4", "  44"), ("…", "any\ntext")] {
            with(from, to).unwrap();
        }
        for (from, to) in [("409", "500"), ("t1", "t2"), ("index", "other"), ("2", "0"), ("3", "1"), ("5", "0"), ("6", "6\nmore")] {
            assert!(with(from, to).is_err(), "{to} passes for {from}");
        }
    }
}
