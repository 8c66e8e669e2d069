//! The header `Apply-Before`: a deadline in cluster time. A request that is not applied before then has no effect.
//!
//! A request that expires while it waits indicates overload. One that has expired on arrival does not: the caller sent seconds instead of
//! milliseconds, or its clock is wrong. Both get `overloaded`, but the second has its own message and metric label.

use holdfast_api::{ProblemType, Time, whole_digits};
use holdfast_inventory::{Millis, Stamp};

use crate::reply::APPLY_BEFORE_POINTER;
use crate::reply::Reply;

/// The deadline of a request in cluster time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Deadline {
    /// The request takes effect only before this time. It is the caller's `Apply-Before`, capped at the arrival plus the request's TTL.
    pub(crate) apply_before: Stamp,
    arrived: Stamp,
}

impl Deadline {
    /// Reads the value of `Apply-Before` of a request that arrives at `now`.
    pub(crate) fn read(value: Option<&[u8]>, now: Stamp, ttl: Millis) -> Result<Self, Reply> {
        let latest = now + ttl;
        let apply_before = value.map_or(Ok(latest), |value| parse(value, latest))?;
        Ok(Self { apply_before, arrived: now })
    }

    /// Whether the deadline had already passed when the request arrived.
    pub(crate) fn was_missed(self) -> bool {
        self.apply_before <= self.arrived
    }

    /// The time from the arrival to the deadline, unless that was missed.
    pub(crate) fn lifetime(self) -> Option<Millis> {
        (!self.was_missed()).then(|| self.apply_before - self.arrived)
    }

    /// Rewords an `overloaded` problem if the request had already expired when it arrived.
    pub(crate) fn explain(self, reply: Reply) -> Reply {
        if reply.kind != ProblemType::Overloaded || !self.was_missed() {
            return reply;
        }
        let (asked, now) = (Time(self.apply_before.0), Time(self.arrived.0));
        let detail = format!(
            "Apply-Before is {asked}, and the request arrived at {now}, so it had no effect. Send milliseconds of cluster time, as /v1/time returns it."
        );
        let late = Reply::new(ProblemType::Overloaded, detail).with(|problem| {
            problem.pointer = Some(APPLY_BEFORE_POINTER.to_owned());
            problem.server_time = Some(now);
            problem.index = reply.problem.index;
        });
        Reply { stamp: reply.stamp, ..late }
    }
}

fn parse(value: &[u8], latest: Stamp) -> Result<Stamp, Reply> {
    let text = std::str::from_utf8(value).unwrap_or_default().trim();
    let digits = whole_digits(text).ok_or_else(|| {
        Reply::malformed_at(
            APPLY_BEFORE_POINTER,
            "Apply-Before must be a whole number: milliseconds of cluster time, as /v1/time returns it.",
        )
    })?;
    // Parsing the digits fails only on overflow. Such a deadline is later than `latest`, so it is capped like any other.
    Ok(digits.parse().map_or(latest, |ms| latest.min(Stamp(ms))))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Stamp = Stamp(1_797_622_739_427);

    fn read(value: Option<&str>) -> Result<Deadline, Reply> {
        Deadline::read(value.map(str::as_bytes), NOW, Millis(2_000))
    }

    #[test]
    fn a_caller_may_shorten_its_time_but_not_stretch_it() {
        let before = |value| read(value).unwrap().apply_before;
        assert_eq!(before(None), NOW + Millis(2_000));
        assert_eq!(before(Some("1797622739999")), Stamp(1_797_622_739_999));
        assert_eq!(before(Some(" 1797622739999.0 ")), Stamp(1_797_622_739_999));
        assert_eq!(before(Some("1797622799999")), NOW + Millis(2_000));
        assert_eq!(before(Some("99999999999999999999999999")), NOW + Millis(2_000));
        for bad in ["-1", "1.5", "soon", "", "+5"] {
            assert_eq!(read(Some(bad)).unwrap_err().kind, ProblemType::Malformed, "{bad}");
        }
    }

    #[test]
    fn a_time_that_had_passed_on_arrival_is_the_callers_clock() {
        let overloaded = || Reply::new(ProblemType::Overloaded, "Busy.").at(holdfast_inventory::LogIndex(7), NOW);
        let seconds = read(Some("1797622739")).unwrap().explain(overloaded());
        assert!(seconds.problem.detail.contains("1970-01-21T19:20:22.739Z") && seconds.problem.detail.contains("2026-12-18T19:38:59.427Z"));
        assert_eq!((seconds.kind, seconds.counted_as()), (ProblemType::Overloaded.into(), "apply-before-passed"));
        assert_eq!((seconds.stamp, seconds.problem.index), (Some(NOW), Some(7)));
        let in_time = read(Some("1797622739428")).unwrap();
        assert_eq!(in_time.explain(overloaded()).counted_as(), "overloaded");
        let sold_out = Reply::new(ProblemType::SoldOut, "Gone.");
        assert_eq!(read(Some("5")).unwrap().explain(sold_out).counted_as(), "sold-out");
    }
}
