//! Reads the way out from a sentence of the cluster, as a person would.

/// What a sentence tells the operator to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Advice {
    Remove(u64),
    Demote(u64),
    Promote(u64),
    /// Join a new node in this member's place.
    Replace(u64),
    /// Repeat the command with `--no-spare`.
    Insist,
    /// Resume or join another node.
    AddSeller,
}

impl Advice {
    /// None if the sentence says to wait or to repeat, or to start a node that is not lost.
    pub(super) fn in_sentence(sentence: &str, is_lost: impl Fn(u64) -> bool) -> Option<Self> {
        let is_for_the_lost = sentence.contains("Start node") || sentence.contains("If it is lost");
        let last_named = sentence.rsplit_once("node ").and_then(|(_, rest)| number(rest));
        if is_for_the_lost && !last_named.is_some_and(is_lost) {
            return None;
        }
        let after = |words: &str| number(sentence.split_once(words)?.1);
        let named = [
            after("demote node ").map(Self::Demote),
            after("promote node ").map(Self::Promote),
            after("remove node ").map(Self::Remove),
            last_named.filter(|_| sentence.contains("or remove it first")).map(Self::Remove),
            after("--replace ").map(Self::Replace),
            sentence.contains("--no-spare").then_some(Self::Insist),
            sentence.contains("resume or join").then_some(Self::AddSeller),
        ];
        named.into_iter().flatten().next()
    }
}

fn number(text: &str) -> Option<u64> {
    text.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}
