//! Generates `docs/reference/endpoints.md`, the manual's list of endpoints.

use super::{Answer, Call, Listener};

const HEAD: &str = "# Endpoints

The admin listener serves every endpoint. The api listener serves those marked *api*; there a list of orders and the feed need `buyer=`.
**Who** applies when the cluster [asks for keys](../operating/access.md). [OpenAPI](openapi.json) has the parameters, headers and schemas, and
[problem types](problems.md) the errors.
";

/// Renders the Markdown page, with one table of endpoints for each topic.
pub(crate) fn page(topics: &[(&str, &[&Call])]) -> String {
    let section = |(topic, calls): &(&str, &[&Call])| {
        let rows: String = calls.iter().map(|call| row(call)).collect();
        format!("\n## {topic}\n\n| request | does | listener | who | body | answer |\n|---|---|---|---|---|---|\n{rows}")
    };
    HEAD.to_owned() + &topics.iter().map(section).collect::<String>()
}

fn row(call: &Call) -> String {
    let Call { method, path, summary, status, .. } = call;
    let listener = if call.listener == Listener::Both { "api" } else { "admin" };
    let body = call.request().map_or_default(|schema| format!("`{}`", (schema.name)()));
    let answer = match call.answer {
        Answer::Nothing => String::new(),
        Answer::Json(schema) => format!(" `{}`", (schema.name)()),
        Answer::Events(schema) => format!(" a stream of `{}`", (schema.name)()),
        Answer::Object => " JSON".to_owned(),
        Answer::Text => " text".to_owned(),
        Answer::Backup => " a file".to_owned(),
    };
    format!("| `{method} {path}` | {summary} | {listener} | {} | {body} | {status}{answer} |\n", call.may.callers())
}
