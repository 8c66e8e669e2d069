//! `holdfast dev --demo`: a rush, five invented sales, one with invented buyers, and a stand-in for the shop around them.
//!
//! The stand-in is a small web server in this process. It does what a real shop and its nginx do: it serves a start page and the prices, passes
//! the shop page and its calls on to the nodes, and has a checkout. So the nodes have no code for the demo, and no stand-in payment.
//!
//! | file | holds |
//! |---|---|
//! | `rush` | a crowd, a killed leader, and the check of all receipts |
//! | `sales`, `theatre`, `premiere` | what is on sale |
//! | `festival` | a sale with invented buyers, for its report |
//! | `site`, `pages` | the pages of the stand-in |

mod festival;
mod premiere;
mod rush;
mod sales;
mod site;
mod theatre;

use std::net::Ipv4Addr;
use std::sync::Arc;

use holdfast_node_cli::failure::Failure;
use tokio::net::TcpListener;

use self::rush::Rush;
use self::sales::Sales;
use super::child::Revivals;
use super::layout::Layout;
use super::own_pages;

/// The stand-in shop before it serves.
pub(super) struct Showcase {
    pub(super) listener: TcpListener,
    pub(super) revivals: Revivals,
}

impl Showcase {
    /// Puts everything on sale that the cluster lacks. Returns the address of the start page, and the server.
    pub(super) async fn open(self, layout: &Layout) -> Result<(String, impl Future<Output = std::io::Result<()>> + use<>), Failure> {
        let sales = Sales::new(layout)?;
        let late_buyers = festival::play(&sales).await?;
        premiere::announce(&sales).await?;
        sales.put_on_sale().await?;
        let address = format!("http://{}:{}", Ipv4Addr::LOCALHOST, self.listener.local_addr()?.port());
        let rush = Rush::new(layout, &self.revivals)?;
        let routes = site::router(layout.members(), sales).merge(rush::controls::router(Arc::clone(&rush)));
        let server = axum::serve(self.listener, own_pages::only(routes));
        Ok((address, async move {
            // They end with the server.
            let _late_buyers = late_buyers;
            tokio::select! {
                ended = server => ended,
                () = rush.run() => Ok(()),
            }
        }))
    }
}
