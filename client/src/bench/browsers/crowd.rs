//! The threads of a crowd, and when its browsers arrive. Each thread has every n-th browser.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use super::page::Page;
use super::plan::Opening;
use super::site::Site;
use crate::bench::BenchError;
use crate::bench::limits::MAX_BROWSERS;
use crate::bench::session::Session;

#[derive(Clone)]
pub(super) enum Arrivals {
    /// Pages load one after the other, press the button after [`Site::opens`], and stay open.
    Opening(Opening),
    /// A new browser arrives whenever one of so many leaves.
    Closed { buyers: usize },
    /// Browsers arrive at a fixed rate, whatever the responses are.
    Open { per_second: f64 },
}

/// Running threads. They also end when this is dropped.
pub(super) struct Crowd {
    threads: JoinSet<()>,
    running: watch::Sender<()>,
}

impl Crowd {
    pub(super) fn start(session: &Session<'_>, site: &Arc<Site>, arrivals: Arrivals) -> Result<Self, BenchError> {
        let threads = session.settings.threads;
        let room = Arc::new(Semaphore::new(if let Arrivals::Closed { buyers } = arrivals { buyers } else { MAX_BROWSERS }));
        let began = Instant::now();
        let mut crowd = Self { threads: JoinSet::new(), running: watch::Sender::new(()) };
        for (first, arrivals) in std::iter::repeat_n(arrivals, threads).enumerate() {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.map_err(|error| BenchError::Generator(error.to_string()))?;
            let share = Share { site: Arc::clone(site), arrivals, room: Arc::clone(&room), began };
            let mut running = crowd.running.subscribe();
            crowd.threads.spawn_blocking(move || {
                runtime.spawn(share.arrive((first..).step_by(threads)));
                runtime.block_on(running.changed()).ok();
            });
        }
        Ok(crowd)
    }

    /// Closes all browsers.
    pub(super) async fn end(mut self) -> Result<(), BenchError> {
        drop(self.running);
        while let Some(ended) = self.threads.join_next().await {
            ended.map_err(|error| BenchError::Generator(error.to_string()))?;
        }
        Ok(())
    }
}

/// One thread's share of a crowd.
struct Share {
    site: Arc<Site>,
    arrivals: Arrivals,
    /// A permit for each browser that may be open.
    room: Arc<Semaphore>,
    began: Instant,
}

impl Share {
    async fn arrive(self, numbers: impl Iterator<Item = usize>) {
        let due = |number, per_second| self.began + Duration::from_secs_f64(number as f64 / per_second);
        for number in numbers {
            let (arrives, press) = match &self.arrivals {
                Arrivals::Opening(opening) if number >= opening.pages => return,
                Arrivals::Opening(opening) => {
                    let press = self.site.opens + opening.within.mul_f64(number as f64 / opening.pages as f64);
                    (due(number, opening.loads_per_second), press)
                }
                Arrivals::Open { per_second } => (due(number, *per_second), due(number, *per_second)),
                Arrivals::Closed { .. } => {
                    drop(self.room.acquire().await);
                    (self.began, Instant::now())
                }
            };
            sleep_until(arrives).await;
            self.open(number, press);
        }
    }

    fn open(&self, number: usize, press: Instant) {
        let Ok(permit) = Arc::clone(&self.room).try_acquire_owned() else {
            // In a closed loop another thread has taken the turn.
            self.site.tally().counts.unsent += u64::from(matches!(self.arrivals, Arrivals::Open { .. }));
            return;
        };
        let site = Arc::clone(&self.site);
        let stays = matches!(self.arrivals, Arrivals::Opening(_));
        tokio::spawn(async move {
            let mut page = Page::new(&site, &site.fronts[number % site.fronts.len()], number as u64, press);
            page.visit().await;
            if stays {
                page.stay().await;
            }
            drop(permit);
        });
    }
}
