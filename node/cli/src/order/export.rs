//! `holdfast order export`: writes all orders as a spreadsheet, a page at a time.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read as _, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{Line, OrderPage, OrderQuery, OrderStatus, Time, UnknownOrder};
use serde::Serialize;

use super::list::{UNKNOWN, read_status};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::history;
use crate::output::{self, counted};
use crate::whole_file::WholeFile;

const HEADINGS: [&str; 8] = ["order", "status", "buyer", "reference", "sku", "units", "created_at", "expires_at"];
/// Without it Excel does not read a file as UTF-8.
const BYTE_ORDER_MARK: &str = "\u{feff}";

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    /// Write to this file, which appears only when it is complete. Default: standard output.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Only orders that contain this SKU, with all their lines.
    #[arg(long)]
    sku: Option<String>,
    /// Only orders of this buyer.
    #[arg(long)]
    buyer: Option<String>,
    /// Only orders with this status: held, confirmed, released, expired or cancelled.
    #[arg(long, value_parser = read_status)]
    status: Option<OrderStatus>,
    /// Between the cells: comma, semicolon or tab. Excel expects semicolons where numbers have a decimal comma.
    #[arg(long, default_value = "comma", value_parser = read_separator, conflicts_with = "json")]
    separator: u8,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ExportArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        match &self.out {
            Some(path) => self.save(client, path).await.map_err(|failure| match failure {
                Failure::Io(error) => Failure::Failed(format!("cannot write {}: {error}", path.display())),
                other => other,
            }),
            None => match self.write(client, &mut io::stdout()).await {
                // The reader has seen enough, as `head` does.
                Err(Failure::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
                written => written.map(drop),
            },
        }
    }

    async fn save(&self, client: &Client, path: &Path) -> Result<(), Failure> {
        let mut whole = WholeFile::create(path)?;
        refuse_other_file(path)?;
        if !self.endpoints.json {
            whole.file().write_all(BYTE_ORDER_MARK.as_bytes())?;
        }
        let orders = self.write(client, whole.file()).await?;
        whole.finish()?;
        if self.endpoints.json { Ok(()) } else { output::line(&format!("{} written to {}", counted(orders, "order"), path.display())) }
    }

    /// Returns the number of orders. Names accepted gaps on standard error, because standard output may be the export.
    async fn write(&self, client: &Client, out: &mut impl Write) -> Result<u64, Failure> {
        let (sku, buyer) = (self.sku.clone(), self.buyer.clone());
        let mut query = OrderQuery { sku, buyer, status: self.status, limit: Some(MAX_PAGE), ..OrderQuery::default() };
        let (mut written, mut gaps) = (0, Vec::new());
        loop {
            let page = client.order_page(&query).await?;
            let text = if self.endpoints.json { json_lines(&page) } else { rows(&page, self.separator, query.cursor.is_none()) };
            out.write_all(&text?)?;
            written += (page.orders.len() + page.unknown.len()) as u64;
            history::gather(&mut gaps, page.gaps);
            query.cursor = page.next;
            if query.cursor.is_none() {
                history::passed(&gaps, "orders").map_or(Ok(()), |passed| writeln!(io::stderr(), "{passed}"))?;
                return Ok(written);
            }
        }
    }
}

/// A daily export may replace the last one, but a slip must not replace the stock sheet or a backup.
fn refuse_other_file(path: &Path) -> io::Result<()> {
    if path.extension().is_some_and(|found| ["xlsx", "xls", "ods"].iter().any(|workbook| found.eq_ignore_ascii_case(workbook))) {
        return Err(io::Error::other("an export is no workbook: let the name end with .csv"));
    }
    let (sheet, mut start) = (format!("{BYTE_ORDER_MARK}\"{}\"", HEADINGS[0]), Vec::new());
    if path.try_exists()? {
        File::open(path)?.take(sheet.len() as u64).read_to_end(&mut start)?;
    }
    let may_replace = start.is_empty() || start == sheet.as_bytes() || start.starts_with(br#"{"id":""#);
    if may_replace { Ok(()) } else { Err(io::Error::other("it exists, and is not an earlier export: name another file")) }
}

fn json_lines(page: &OrderPage) -> io::Result<Vec<u8>> {
    #[derive(Serialize)]
    struct Unknown<'a> {
        #[serde(flatten)]
        order: &'a UnknownOrder,
        status: &'static str,
    }
    let mut text = Vec::new();
    for order in &page.orders {
        serde_json::to_writer(&mut text, order)?;
        text.push(b'\n');
    }
    for order in &page.unknown {
        serde_json::to_writer(&mut text, &Unknown { order, status: UNKNOWN })?;
        text.push(b'\n');
    }
    Ok(text)
}

/// Every cell is quoted: a spreadsheet that splits at commas and semicolons alike would otherwise find a formula in `a;=1+1`.
fn rows(page: &OrderPage, separator: u8, with_header: bool) -> io::Result<Vec<u8>> {
    let mut sheet = csv::WriterBuilder::new().delimiter(separator).quote_style(csv::QuoteStyle::Always).from_writer(Vec::new());
    if with_header {
        sheet.write_record(HEADINGS)?;
    }
    let mut write = |[id, status, buyer]: [&str; 3], reference: Option<&str>, lines: &[Line], created: Time, expires: Option<Time>| {
        let (buyer, reference) = (as_text(buyer), as_text(reference.unwrap_or_default()));
        let (created, expires) = (created.to_string(), expires.map(|time| time.to_string()).unwrap_or_default());
        lines.iter().try_for_each(|line| {
            let (sku, units) = (as_text(&line.sku), line.quantity.to_string());
            sheet.write_record([id, status, &buyer, &reference, &sku, &units, &created, &expires])
        })
    };
    for order in &page.orders {
        write(
            [&order.id, order.status.word(), &order.buyer],
            order.reference.as_deref(),
            &order.lines,
            order.created_at,
            order.expires_at,
        )?;
    }
    for order in &page.unknown {
        write([&order.id, UNKNOWN, &order.buyer], order.reference.as_deref(), &order.lines, order.created_at, None)?;
    }
    sheet.into_inner().map_err(csv::IntoInnerError::into_error)
}

/// Buyers choose some of these texts, and a spreadsheet runs a cell that begins like a formula.
fn as_text(text: &str) -> Cow<'_, str> {
    let is_formula = text.starts_with(['\t', '\r']) || text.trim_start().starts_with(['=', '+', '-', '@']);
    if is_formula { format!("'{text}").into() } else { text.into() }
}

fn read_separator(text: &str) -> Result<u8, String> {
    match text {
        "comma" | "," => Ok(b','),
        "semicolon" | ";" => Ok(b';'),
        "tab" | "\t" => Ok(b'\t'),
        _ => Err("must be comma, semicolon or tab".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_of_unknown_status_is_written_as_that() {
        let order = r#"{"id":"a","buyer":"ann","lines":[{"sku":"tee","quantity":2}],"created_at":"1970-01-01T00:00:00.000Z""#;
        let page = serde_json::from_str(&format!(r#"{{"orders":[],"unknown":[{order}}}]}}"#)).unwrap();
        assert!(rows(&page, b',', false).unwrap().starts_with(br#""a","unknown","ann","","tee","2","1970"#));
        assert_eq!(String::from_utf8(json_lines(&page).unwrap()).unwrap(), format!("{order},\"status\":\"unknown\"}}\n"));
    }

    #[test]
    fn text_that_begins_like_a_formula_gets_an_apostrophe() {
        for formula in ["=SUM(A1)", "+1", "-1", "@a", "\ta", "\ra", " =1"] {
            assert_eq!(as_text(formula), format!("'{formula}"));
        }
        for plain in ["", "tee-m", "a@b", "00123"] {
            assert_eq!(as_text(plain), plain);
        }
    }
}
