//! Combines the subcommands in the module `sku` with `sku call-off`, which is in the module `order` because it cancels orders. Doing this
//! in `sku` would create a dependency cycle, because `order` uses `sku`.

use clap::{Args, Subcommand};

use crate::failure::Failure;
use crate::order::CallOffArgs;
use crate::sku::{self, SkuCommand};

/// Create, show, change, pause, call off and retire the items on sale (SKUs) and their stock.
#[derive(Debug, Args)]
pub(crate) struct SkuArgs {
    #[command(subcommand)]
    command: Group,
}

#[derive(Debug, Subcommand)]
enum Group {
    #[command(flatten)]
    Sku(Box<SkuCommand>),
    /// Call a sale off: nobody can order, join or pay any more. The cluster cancels its orders, and the command waits and lists all
    /// refunds. Shows what it would do until you add --apply. Repeat it to see the progress, or to get the list again.
    CallOff(Box<CallOffArgs>),
}

impl SkuArgs {
    pub(crate) fn json(&self) -> bool {
        match &self.command {
            Group::Sku(command) => command.endpoints().json,
            Group::CallOff(args) => args.endpoints.json,
        }
    }
}

pub(crate) async fn run(args: SkuArgs) -> Result<(), Failure> {
    match args.command {
        Group::Sku(command) => sku::run(*command).await,
        Group::CallOff(args) => {
            let client = args.endpoints.client()?;
            args.run(&client).await
        }
    }
}
