//! A stadium's whole on-sale, with a line for each phase: a presale with a draw, the public sale with another, and a waiting list. The
//! leader is killed in each phase, and started again.
//!
//! | module | holds |
//! |---|---|
//! | `venue` | the price levels and kinds of tickets, and the phases as the merchant sets them up in advance |
//! | `buyers` | what they want, and their joins |
//! | `shop` | what becomes of each offer |
//! | `judge` | the check of the draws, and of each offer in the feed |

mod buyers;
mod judge;
mod shop;
mod venue;

use std::convert::Infallible;
use std::ops::Range;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::Time;
use holdfast_client::{CancelOptions, ClientConfig, Holdfast, LineName};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::limits::SALE_WITHIN;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use holdfast_harness::{checks, proc, wait};

use self::buyers::Entrant;
use self::shop::Shop;
use self::venue::{PRESALE, SALE, Venue};

/// One paid order in so many is returned after the sell-out.
const RETURNED: usize = 50;

/// The size of an on-sale.
#[derive(Clone, Copy, Debug)]
pub struct Scale {
    /// Percent of 40,000 seats, 60,000 fans and 300,000 buyers.
    pub percent: u32,
    /// The joins a second that the machine manages at least. The schedule follows from it.
    pub joins_per_second: u32,
}

impl Scale {
    fn fans(self) -> Range<u32> {
        0..600 * self.percent
    }

    /// A sixth of the fans tries again in the public sale, so that the limit per buyer matters.
    fn public(self) -> Range<u32> {
        500 * self.percent..3_500 * self.percent
    }
}

/// The cluster, and what its processes have used.
struct Stage {
    cluster: Cluster,
    /// Processor time of the killed processes.
    killed_seconds: f64,
    peak_kilobytes: u64,
    /// When the current step began, and the processor time until then.
    began: (Instant, f64),
}

/// Prints the figures. Fails if a promise is broken.
pub async fn on_sale(turn: &Turn, program: &str, scale: Scale) -> Result<()> {
    let cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
    let admins: Vec<_> = cluster.ids().into_iter().map(|id| cluster.admin(id)).collect();
    let config = ClientConfig::with_api(cluster.apis().iter().map(ToString::to_string)).and_admin(admins.iter().map(ToString::to_string));
    let holdfast = Holdfast::new(ClientConfig { retry_burst: 1_000_000, ..config })?;
    let wishes = buyers::wishes(scale);
    let (venue, book) = Box::pin(Venue::set_up(&holdfast, admins[0], scale)).await?;
    println!("a stadium of {} seats, {} fans and {} buyers", venue.seats(), scale.fans().len(), scale.public().len());

    let shop = Shop::new(&holdfast, &wishes, venue.opens_at);
    let mut stage = Stage { cluster, killed_seconds: 0.0, peak_kilobytes: 0, began: (Instant::now(), 0.0) };
    let entrants = tokio::select! {
        ended = Box::pin(shop.run()) => bail!("the shop has stopped: {ended:?}"),
        never = Box::pin(read_boards(&holdfast)) => match never {},
        entrants = Box::pin(stage.sell(&shop, &venue, scale)) => entrants?,
    };
    let (seconds, megabytes) = (stage.processor_seconds(), stage.peak_kilobytes / 1_024);
    println!("in all: {seconds:.1} s of the nodes' processor time, and at most {megabytes} MiB in one node");

    checks::replicas_agree(&admins).await?;
    let events = super::sale::whole_feed(admins[0]).await?;
    let seating = book.judge(&events);
    ensure!(seating.holds(), "{seating}");
    let [presale, public, list] = Box::pin(judge::offers(&holdfast, &venue, &wishes, &entrants, &events)).await?;
    let audit = holdfast.client().audit_info(SALE).await?;
    ensure!(audit.conserved && (audit.confirmed, audit.held) == (venue.seats().into(), 0), "the stadium is not sold out: {audit:?}");
    println!("offers: {presale} in the presale, {public} in the public sale, {list} in the waiting list; {} paid too late", shop.late());
    println!("sold out; no seat twice, no rank overtaken, no limit passed; both draws verify");
    stage.cluster.end().await
}

/// Reads each board once a second, as the cache of a front does for the waiting crowd.
async fn read_boards(holdfast: &Holdfast) -> Infallible {
    loop {
        for presale in [Some(PRESALE), None] {
            holdfast.lines().board(LineName::new(SALE, presale)).await.ok();
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// The nodes run on this machine, so its clock is theirs.
fn now() -> Time {
    Time(SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_millis().try_into().unwrap_or(u64::MAX)))
}

impl Stage {
    /// Returns the places of the presale and of the public sale.
    async fn sell(&mut self, shop: &Shop<'_>, venue: &Venue, scale: Scale) -> Result<[Vec<Entrant>; 2]> {
        self.begin();
        let fans = buyers::join(&self.cluster.apis(), shop.wishes, Some(PRESALE), scale.fans()).await?;
        self.report(&format!("{} fans join", fans.len()));
        self.open(shop, venue.presale_at).await?;
        shop.has_sold(venue.allotment()).await.context("lower --joins-per-second")?;
        self.report("the presale sells its allotment");

        let public = buyers::join(&self.cluster.apis(), shop.wishes, None, scale.public()).await?;
        self.report(&format!("{} buyers join", public.len()));
        self.open(shop, venue.opens_at).await?;
        shop.has_sold(venue.seats()).await?;
        self.report("the public sale sells out");

        let returned: Vec<_> = shop.paid().into_iter().step_by(RETURNED).collect();
        let cancels = returned.iter().map(|(id, _)| shop.holdfast.orders().cancel(id, CancelOptions::default()));
        tokio::try_join!(async { anyhow::Ok(try_join_all(cancels).await?) }, self.replace_leader())?;
        let units: u32 = returned.iter().map(|(_, units)| units).sum();
        shop.has_sold(venue.seats() + units).await?;
        self.report(&format!("the waiting list buys {units} returned seats"));
        Ok([fans, public])
    }

    /// Waits for an opening, and kills the leader at the first offer.
    async fn open(&mut self, shop: &Shop<'_>, at: Time) -> Result<()> {
        tokio::time::sleep(Duration::from_millis(at.0.saturating_sub(now().0))).await;
        self.begin();
        wait::until("the first offer", SALE_WITHIN, async || (shop.last_offer_at() >= at).then_some(())).await?;
        self.replace_leader().await
    }

    async fn replace_leader(&mut self) -> Result<()> {
        let leader = self.cluster.leader().await?;
        self.killed_seconds += self.measure(leader);
        self.cluster.kill(leader).await?;
        self.cluster.start_all().await
    }

    /// Notes the peak of a node's memory, and returns its processor time.
    fn measure(&mut self, node: u64) -> f64 {
        let Some(process) = self.cluster.process_id(node) else { return 0.0 };
        let peak = proc::status(process, "VmHWM").and_then(|kilobytes| kilobytes.parse().ok());
        self.peak_kilobytes = self.peak_kilobytes.max(peak.unwrap_or(0));
        proc::processor_seconds(process)
    }

    fn processor_seconds(&mut self) -> f64 {
        self.cluster.ids().into_iter().map(|node| self.measure(node)).sum::<f64>() + self.killed_seconds
    }

    fn begin(&mut self) {
        self.began = (Instant::now(), self.processor_seconds());
    }

    /// Prints the figures of the step that has ended, and begins the next.
    fn report(&mut self, step: &str) {
        let (began, seconds) = self.began;
        self.begin();
        println!("{step}: {:.1?}, and {:.1} s of the nodes' processor time", began.elapsed(), self.began.1 - seconds);
    }
}
