//! Which earlier attempts of a request may still take effect.

/// How long an unanswered request may still take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The request only reads, so it never has an effect.
    None,
    /// Until the cluster time in its `Apply-Before` header.
    Bounded,
    /// For an unknown time.
    Unbounded,
}

/// Whether a request has *open* attempts: ones that got no definite response, and may take effect. It is kept for as long as the request's
/// idempotency key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Fate {
    /// No attempt is open: none was sent, or each of them certainly had no effect.
    #[default]
    Settled,
    /// Some attempts are open. None can be applied from this cluster time on, in milliseconds.
    OpenUntil(u64),
    /// Some attempts are open, and they have no deadline.
    Open,
}

impl Fate {
    /// Records an attempt before it is sent, so that a dropped call cannot forget it.
    pub(crate) fn note_sent(&mut self, effect: Effect, apply_before: Option<u64>) {
        *self = match (effect, apply_before, *self) {
            (Effect::None, _, fate) => fate,
            (Effect::Bounded, Some(ms), Self::Settled) => Self::OpenUntil(ms),
            (Effect::Bounded, Some(ms), Self::OpenUntil(earlier)) => Self::OpenUntil(ms.max(earlier)),
            _ => Self::Open,
        };
    }

    /// Whether a refusal made at the cluster time `stamp` is definite, because every unanswered attempt had passed its `Apply-Before`
    /// deadline by then.
    pub(crate) fn is_settled_at(self, stamp: Option<u64>) -> bool {
        match self {
            Self::Settled => true,
            Self::OpenUntil(ms) => stamp.is_some_and(|stamp| stamp >= ms),
            Self::Open => false,
        }
    }

    /// Whether no attempt is open, as far as is known.
    pub(crate) fn is_settled(self) -> bool {
        self == Self::Settled
    }

    /// The cluster time, in milliseconds, from which no open attempt can be applied; `None` if none is open, or if there is no deadline.
    pub(crate) fn until_ms(self) -> Option<u64> {
        match self {
            Self::OpenUntil(ms) => Some(ms),
            Self::Settled | Self::Open => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_settles_only_at_or_past_the_last_deadline() {
        let mut fate = Fate::default();
        assert!(fate.is_settled_at(None));
        fate.note_sent(Effect::Bounded, Some(100));
        fate.note_sent(Effect::Bounded, Some(70));
        assert!(!fate.is_settled_at(None));
        assert!(!fate.is_settled_at(Some(99)));
        assert!(fate.is_settled_at(Some(100)), "apply refuses at the stamp itself");
    }

    #[test]
    fn an_attempt_without_a_deadline_is_never_settled_by_a_stamp() {
        let mut fate = Fate::default();
        fate.note_sent(Effect::Unbounded, Some(5));
        fate.note_sent(Effect::Bounded, Some(5));
        assert!(!fate.is_settled_at(Some(u64::MAX)));
        assert_eq!(fate.until_ms(), None);
    }

    #[test]
    fn reading_leaves_nothing_open() {
        let mut fate = Fate::default();
        fate.note_sent(Effect::None, None);
        assert!(fate.is_settled());
    }
}
