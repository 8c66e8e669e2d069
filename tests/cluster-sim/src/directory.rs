//! Drives the workloads: knows the nodes as a load balancer does, and turns the workloads' cues into faults.

use std::ops::Range;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use futures_util::future::BoxFuture;
use holdfast_workload::{Actor, Answer, Cue, Driver, Missed, Phase, Request, lock};
use rand::RngExt;
use rand::rngs::SmallRng;
use tokio::time::Instant;

use crate::limits::{CUT_OFF_AT_REVOKE, QUIET_WITHIN};
use crate::plan::{Fault, Planned, Target};
use crate::{call, trace};

#[derive(Debug)]
pub(crate) struct Directory(Mutex<Known>);

#[derive(Debug, Default)]
pub(crate) struct Known {
    /// Some may be down or removed.
    nodes: Vec<u64>,
    /// All nodes that run, known or not.
    pub(crate) running: Vec<u64>,
    /// When buyers come.
    pub(crate) load: Range<Duration>,
    /// Whether faults or changes of members are under way.
    pub(crate) is_troubled: bool,
    /// When they ended.
    pub(crate) calm_at: Duration,
    /// Faults for the world to make.
    pub(crate) strikes: Vec<Planned>,
    /// A plan without faults may demand that there is none.
    may_cut: bool,
    /// The cues that get one fault in a run, and have had it.
    struck: Vec<Cue>,
}

impl Directory {
    pub(crate) fn of(nodes: impl IntoIterator<Item = u64>, may_cut: bool) -> Self {
        Self(Known { nodes: nodes.into_iter().collect(), may_cut, ..Known::default() }.into())
    }

    pub(crate) fn known(&self) -> MutexGuard<'_, Known> {
        lock(&self.0)
    }

    pub(crate) fn set(&self, nodes: Vec<u64>) {
        if !nodes.is_empty() {
            self.known().nodes = nodes;
        }
    }

    /// A random node.
    pub(crate) fn draw(&self, random: &mut SmallRng) -> u64 {
        let nodes = &self.known().nodes;
        nodes[random.random_range(0..nodes.len())]
    }

    fn is_first_strike(&self, cue: Cue) -> bool {
        let mut known = self.known();
        let is_first = !known.struck.contains(&cue);
        known.struck.extend(is_first.then_some(cue));
        is_first
    }

    /// Makes a fault after a while, unless the faults are over by then.
    pub(crate) fn strike(&self, after: Duration, lasts: Duration, fault: Fault, target: Target) {
        let at = (trace::now() + after).saturating_sub(self.known().load.start);
        self.known().strikes.push(Planned { at, lasts, fault, target });
    }
}

impl Driver for Directory {
    fn send<'a>(&'a self, node: u64, request: &'a Request, within: Duration) -> BoxFuture<'a, Result<Answer, Missed>> {
        Box::pin(async move {
            let answer = call::ask(node, request, within).await;
            let Request { method, path, body, .. } = request;
            trace::log(format_args!("node {node}: {method} {path} {body} → {:?}", answer.as_ref().map(|answer| answer.status)));
            answer
        })
    }

    fn nodes(&self) -> Vec<u64> {
        let known = self.known();
        if known.running.is_empty() { &known.nodes } else { &known.running }.clone()
    }

    fn pick(&self, actor: &Actor) -> u64 {
        *actor.any(&self.known().nodes)
    }

    fn phase(&self) -> Phase {
        if self.known().load.contains(&trace::now()) { Phase::Running } else { Phase::Over }
    }

    fn is_overdue(&self, began: Instant) -> bool {
        let known = self.known();
        !known.is_troubled && began.elapsed().min(trace::now().saturating_sub(known.calm_at)) > QUIET_WITHIN
    }

    fn cue(&self, cue: Cue, actor: &Actor) {
        let (ms, any) = (|range| Duration::from_millis(actor.number::<u64>(range)), Target::Node(self.pick(actor)));
        match cue {
            // That node does not learn of the change before its call returns.
            Cue::KeyEnds if self.known().may_cut && actor.one_in(2) => self.strike(Duration::ZERO, CUT_OFF_AT_REVOKE, Fault::CutOff, any),
            Cue::OldCancel if actor.one_in(12) && self.is_first_strike(cue) => {
                self.strike(ms(0..25), ms(20..1_200), *actor.any(&[Fault::Kill, Fault::PowerCut]), Target::Leader);
            }
            // It may learn of the erasures by a snapshot.
            Cue::Erasing if actor.one_in(3) => self.strike(Duration::ZERO, ms(20..1_200), Fault::Kill, any),
            // It may be scrubbing its files.
            Cue::Erased if actor.one_in(2) => self.strike(ms(50..500), ms(20..1_200), *actor.any(&[Fault::Kill, Fault::PowerCut]), any),
            // The next leader must go on with its work.
            Cue::CallOff if self.known().may_cut && actor.one_in(3) && self.is_first_strike(cue) => {
                self.strike(ms(0..150), ms(20..1_200), *actor.any(&[Fault::Kill, Fault::PowerCut, Fault::CutOff]), Target::Leader);
            }
            _ => {}
        }
    }

    fn trace(&self, line: &dyn Fn() -> String) {
        trace::log(format_args!("{}", line()));
    }
}
