//! `holdfast order payments`: exports the payments and refunds of a period. The node writes the rows.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{PaymentExportQuery, Time};
use holdfast_node_export::payments::HEADINGS;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::spreadsheet::Target;
use crate::values::read_time;
use crate::{history, output};

const OUT: &str = "Write to this CSV file, which appears only when it is complete. Default: standard output";

#[derive(Debug, Args)]
#[command(mut_arg("out", |out| out.help(OUT)))]
pub(super) struct PaymentsArgs {
    /// From this time on, for example 2026-11-20T00:00:00+01:00.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    since: Option<Time>,
    /// Only before this time.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl PaymentsArgs {
    /// Warnings go to standard error, because the export may go to standard output.
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        if self.since.zip(self.until).is_some_and(|(since, until)| since >= until) {
            return Err(Failure::Usage("--since must be before --until".into()));
        }
        let mut export = self.target.begin(&HEADINGS, self.endpoints.json)?;
        let separator = export.separator().ok_or_else(|| Failure::Usage("this export is only CSV: leave out --json and .xlsx".into()))?;
        let (mut query, mut gaps, mut begin) = (PaymentExportQuery::default(), Vec::new(), None);
        (query.since, query.until, query.separator) = (self.since, self.until, Some(separator));
        loop {
            let page = client.payment_export(&query).await?;
            // The export has its headings already.
            let rows = page.csv.split_once('\n').filter(|_| query.cursor.is_none()).map_or(&*page.csv, |(_, rows)| rows);
            export.add_csv(rows, page.rows)?;
            history::gather(&mut gaps, page.gaps);
            (query.cursor, begin) = (page.next, page.history_begin.or(begin));
            if query.cursor.is_none() || export.is_unread() {
                break;
            }
        }
        export.finish("row")?;
        history::passed(&gaps, "payments").inspect(|passed| output::warning(passed));
        history::begins(begin).inspect(|begins| output::warning(begins));
        Ok(())
    }
}
