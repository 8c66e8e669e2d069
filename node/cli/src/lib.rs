//! The commands of `holdfast` that only call a cluster.
//!
//! Each has its own file with its arguments and its work. Results go to standard output, errors to standard error. With `--json` both are
//! JSON, in the types of the HTTP API.
//!
//! The crate does not depend on the server: it uses the public calls, through the client. The commands that run a node or open its files
//! are in `holdfast-node`, which uses the public modules here.

mod access;
mod advice;
pub mod arguments;
mod ask;
mod audit;
pub mod bench;
mod boards;
mod buy;
mod buyer;
pub mod ca;
pub mod catch_up;
mod checks;
pub mod deploy;
mod doctor;
pub mod endpoints;
pub mod failure;
#[cfg(test)]
mod fake_node;
pub mod history;
pub mod key;
mod leader;
mod level;
mod limit;
pub mod limits;
mod line;
pub mod list;
pub mod member;
pub mod monitor;
pub mod order;
mod outbound;
pub mod output;
mod plan;
mod presale;
mod printed_time;
pub mod progress;
mod sale;
mod screen;
mod seats;
mod settings;
mod sheet;
pub mod sku;
mod sku_group;
mod spreadsheet;
mod status;
pub mod upload;
pub mod values;
pub mod verify;
pub mod webhook;
pub mod whole_file;

use clap::Subcommand;
use futures_util::future::LocalBoxFuture;

use failure::Failure;

/// Defines [`Command`] from the list of commands. Each module has a type of arguments with a method `json`, and a function `run`.
macro_rules! commands {
    ($($variant:ident($module:ident::$args:ident)),* $(,)?) => {
        #[derive(Debug, Subcommand)]
        #[allow(missing_docs, private_interfaces, reason = "clap takes the help from the arguments, which only their command reads")]
        pub enum Command {
            $($variant($module::$args)),*
        }

        impl Command {
            /// Whether `--json` was given, so that errors must be printed as JSON.
            pub fn json(&self) -> bool {
                match self {
                    $(Self::$variant(args) => args.json()),*
                }
            }

            /// Runs the command. The future is boxed so that it is compiled in this crate, and not in the crate that polls it.
            pub fn run(self) -> LocalBoxFuture<'static, Result<(), Failure>> {
                match self {
                    $(Self::$variant(args) => Box::pin($module::run(args))),*
                }
            }
        }
    };
}

commands! {
    Sku(sku_group::SkuArgs),
    Sale(sale::SaleArgs),
    Presale(presale::PresaleArgs),
    Plan(plan::PlanArgs),
    Buy(buy::BuyArgs),
    Line(line::LineArgs),
    Order(order::OrderArgs),
    Buyer(buyer::BuyerArgs),
    Status(status::StatusArgs),
    Doctor(doctor::DoctorArgs),
    Monitor(monitor::MonitorArgs),
    Member(member::MemberArgs),
    Leader(leader::LeaderArgs),
    Settings(settings::SettingsArgs),
    Level(level::LevelArgs),
    Access(access::AccessArgs),
    Key(key::KeyArgs),
    Limit(limit::LimitArgs),
    Audit(audit::AuditArgs),
    History(history::HistoryArgs),
    Webhook(webhook::WebhookArgs),
    Bench(bench::BenchArgs),
}

impl Command {
    /// The arguments of `history fill`, if this is that command. The caller must run it, because this crate cannot read backups.
    pub fn history_fill(&self) -> Option<history::FillArgs> {
        if let Self::History(args) = self { args.fill().cloned() } else { None }
    }
}
