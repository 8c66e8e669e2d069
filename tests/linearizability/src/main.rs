//! Reads one history a line, as JSON, and prints for each whether it is `linearizable`, `illegal` or `undecided`.
//!
//! The search is that of `porcupine-rs`, so the verdict depends on no checker of ours.

mod model;

use std::error::Error;
use std::time::Duration;

use porcupine_rs::{CheckResult, Model, Operation, check_operations_timeout};
use serde::Deserialize;

use model::{Answer, Request, Sku};

/// A refusal by the rules of a sale may be this old: guarantee 6.
const REFUSAL_AGE_US: i64 = 1_000_000;
const DECIDED_WITHIN: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Call {
    began_us: i64,
    ended_us: i64,
    request: Request,
    answer: Answer,
}

#[derive(Clone)]
struct Guarantees;

impl Model for Guarantees {
    type State = Sku;
    type Op = (Request, Answer);
    type Metadata = ();

    fn init() -> Sku {
        Sku::new()
    }

    fn step(sku: &Sku, (request, answer): &Self::Op) -> (bool, Sku) {
        let mut next = sku.clone();
        (next.allows(*request, *answer), next)
    }
}

impl Call {
    fn may_be_old(&self) -> bool {
        matches!(self.answer, Answer::SoldOut | Answer::InsufficientStock | Answer::BuyerLimit | Answer::OrderState)
    }

    fn operation(&self, refusal_age_us: i64) -> Operation<Guarantees> {
        let call_time = self.began_us - if self.may_be_old() { refusal_age_us } else { 0 };
        // An unanswered call may take effect at any later time. After all others, that is the same as never.
        let return_time = if self.answer == Answer::Unknown { i64::MAX } else { self.ended_us };
        Operation { client_id: None, call_time, return_time, op: (self.request, self.answer), metadata: None }
    }
}

fn check<'a>(calls: impl Iterator<Item = &'a Call>, refusal_age_us: i64) -> CheckResult {
    check_operations_timeout(&calls.map(|call| call.operation(refusal_age_us)).collect::<Vec<_>>(), DECIDED_WITHIN)
}

/// Each refusal that may be old doubles the search, so easier questions come first. Refusals change nothing: what is illegal without them
/// is illegal with them. And what is linearizable with younger refusals is so with older ones.
fn verdict(calls: &[Call]) -> &'static str {
    if check(calls.iter().filter(|call| !call.may_be_old()), 0) == CheckResult::Illegal {
        return "illegal";
    }
    if [0, REFUSAL_AGE_US / 32, REFUSAL_AGE_US / 8].into_iter().any(|age| check(calls.iter(), age) == CheckResult::Ok) {
        return "linearizable";
    }
    match check(calls.iter(), REFUSAL_AGE_US) {
        CheckResult::Ok => "linearizable",
        CheckResult::Illegal => "illegal",
        CheckResult::Unknown => "undecided",
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    for line in std::io::stdin().lines() {
        println!("{}", verdict(&serde_json::from_str::<Vec<Call>>(&line?)?));
    }
    Ok(())
}
