//! The changes of members that a seed draws, and the members that they suit.

use std::time::Duration;

use holdfast_client::api::{MemberList, MemberSeat, Standing};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::limits::JOIN_AFTER;
use crate::plan::Fault;

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x6d65_6d62_6572_7300;

/// What an operator does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberAction {
    /// Lets a new node join, with a vote or without.
    Join { vote: bool },
    /// Lets a new node take the place of a member.
    Replace(Fate),
    /// Drains a member.
    Drain,
    /// Lets a drained member sell again.
    Resume,
    /// Gives a member its vote.
    Promote,
    /// Takes a member's vote.
    Demote,
    /// Gives a member this weight.
    Weight(u32),
    /// Removes a member.
    Remove,
    /// Hands the leadership over: to this member, or to the best one.
    Transfer { names: bool },
}

/// The state of a member that is replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It works.
    Well,
    /// It is down until all faults are healed.
    Dead,
    /// Its disk is lost. It is started with an empty one.
    Wiped,
}

/// The member that an act is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Whom {
    /// The leader, if the act suits it.
    Leader,
    /// One of those that the act suits.
    Any(usize),
    /// This one, if the act suits it.
    Node(u64),
}

/// A fault of the leader while it carries out an act.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Strike {
    /// Time since the operator asked for the act.
    pub(crate) after: Duration,
    pub(crate) fault: Fault,
    pub(crate) lasts: Duration,
}

/// A machine that is lost for good during an act.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Loss {
    pub(crate) victim: Victim,
    pub(crate) step: Step,
    /// Whether connections to it time out. Otherwise they are refused.
    pub(crate) is_silent: bool,
}

/// The machine that is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Victim {
    /// The new node, or else the member that the act is about.
    Subject,
    Leader,
    Any(usize),
}

/// How far a change is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// The wish is in the log. A new node has its member record.
    Logged,
    /// The subject is a member and runs.
    Serving,
    /// Old and new voters decide together.
    Joint,
    /// The subject has got its vote, or lost it.
    Voted,
}

impl Step {
    /// The name of a loss at this step in the counts of a run.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Logged => "lost-when-logged",
            Self::Serving => "lost-when-serving",
            Self::Joint => "lost-when-joint",
            Self::Voted => "lost-when-voted",
        }
    }
}

/// A loss with the change that it waits for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Doom {
    pub(crate) loss: Loss,
    pub(crate) subject: u64,
    /// Whether the subject joins.
    pub(crate) is_new: bool,
    /// Whether it may lose its vote, or stop selling.
    pub(crate) goes: bool,
}

/// An act and its circumstances.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct PlannedAction {
    /// Pause after the act before.
    pub(crate) pause: Duration,
    pub(crate) act: MemberAction,
    pub(crate) whom: Whom,
    /// Whether the operator waits until the change is complete.
    pub(crate) waits: bool,
    pub(crate) strike: Option<Strike>,
    pub(crate) loss: Option<Loss>,
}

/// Most new nodes in a run.
pub(crate) const SPARES: u64 = 3;

/// The acts of a seed, in order.
pub(crate) fn draw(seed: u64) -> Vec<PlannedAction> {
    let mut random = SmallRng::seed_from_u64(seed ^ STREAM);
    let count = random.random_range(3..=12);
    let mut acts: Vec<PlannedAction> = (0..count).map(|_| planned(&mut random)).collect();
    if random.random() {
        // A run has time for few acts, so one that loses machines begins with a new node.
        let fate = [Fate::Well, Fate::Dead, Fate::Wiped, Fate::Wiped][random.random_range(0..4)];
        acts[0].act = if random.random_range(0..4) == 0 { MemberAction::Join { vote: true } } else { MemberAction::Replace(fate) };
        for planned in &mut acts {
            planned.loss = loss(planned.act, &mut random);
        }
    }
    acts
}

/// The acts that make this new node a standby. It can be drained once it is a member, so the operator tries that several times.
pub(crate) fn for_standby(node: u64) -> Vec<PlannedAction> {
    let join = PlannedAction {
        pause: Duration::ZERO,
        act: MemberAction::Join { vote: false },
        whom: Whom::Leader,
        waits: false,
        strike: None,
        loss: None,
    };
    let drain = PlannedAction { pause: Duration::from_millis(600), act: MemberAction::Drain, whom: Whom::Node(node), ..join };
    vec![join, drain, drain, drain, drain]
}

/// The act that adds one voter.
pub(crate) fn for_new_voter() -> Vec<PlannedAction> {
    vec![PlannedAction {
        pause: JOIN_AFTER,
        act: MemberAction::Join { vote: true },
        whom: Whom::Leader,
        waits: false,
        strike: None,
        loss: None,
    }]
}

fn loss(act: MemberAction, random: &mut SmallRng) -> Option<Loss> {
    let steps = [Step::Logged, Step::Serving, Step::Joint, Step::Voted];
    let steps = match act {
        MemberAction::Join { vote: true }
        | MemberAction::Replace(_)
        | MemberAction::Promote
        | MemberAction::Demote
        | MemberAction::Remove => &steps[..],
        MemberAction::Join { vote: false } | MemberAction::Drain => &steps[..2],
        MemberAction::Resume | MemberAction::Weight(_) | MemberAction::Transfer { .. } => return None,
    };
    let victim = match (act, random.random_range(0..4)) {
        (MemberAction::Replace(Fate::Dead | Fate::Wiped), _) | (_, 0..2) => Victim::Subject,
        (_, 2) => Victim::Leader,
        _ => Victim::Any(random.random_range(0..8)),
    };
    let loss = Loss { victim, step: steps[random.random_range(0..steps.len())], is_silent: random.random() };
    (random.random_range(0..4) > 0).then_some(loss)
}

fn planned(random: &mut SmallRng) -> PlannedAction {
    let act = match random.random_range(0..100) {
        0..10 => MemberAction::Join { vote: false },
        10..20 => MemberAction::Join { vote: true },
        20..25 => MemberAction::Replace(Fate::Well),
        25..30 => MemberAction::Replace(Fate::Dead),
        30..35 => MemberAction::Replace(Fate::Wiped),
        35..45 => MemberAction::Drain,
        45..53 => MemberAction::Resume,
        53..62 => MemberAction::Promote,
        62..73 => MemberAction::Demote,
        73..77 => MemberAction::Weight(random.random_range(1..5)),
        77..90 => MemberAction::Remove,
        _ => MemberAction::Transfer { names: random.random() },
    };
    let whom = if random.random_range(0..3) == 0 { Whom::Leader } else { Whom::Any(random.random_range(0..8)) };
    let pause = Duration::from_millis(random.random_range(0..400));
    PlannedAction { pause, act, whom, waits: random.random_range(0..3) == 0, strike: strike(random), loss: None }
}

fn strike(random: &mut SmallRng) -> Option<Strike> {
    let fault = match random.random_range(0..12) {
        0..2 => Fault::Kill,
        2 => Fault::KillAtSync,
        3 => Fault::PowerCut,
        4 => Fault::PowerCutAtSync,
        5 => Fault::CutOff,
        6 => Fault::Stop,
        _ => return None,
    };
    let after = Duration::from_millis(random.random_range(0..700));
    Some(Strike { after, fault, lasts: Duration::from_millis(random.random_range(20..1_500)) })
}

impl PlannedAction {
    /// The member for this act; none if it suits none.
    pub(crate) fn target(&self, list: &MemberList) -> Option<u64> {
        let suited: Vec<u64> = list.members.iter().filter(|member| self.act.suits(member, list)).map(|member| member.id).collect();
        match self.whom {
            Whom::Leader if list.leader.is_some_and(|leader| suited.contains(&leader)) => list.leader,
            Whom::Leader => suited.first().copied(),
            Whom::Node(node) => suited.contains(&node).then_some(node),
            Whom::Any(number) => suited.get(number % suited.len().max(1)).copied(),
        }
    }
}

impl MemberAction {
    fn suits(self, member: &MemberSeat, list: &MemberList) -> bool {
        let sells = |other: &MemberSeat| other.id != member.id && other.standing == Standing::Member && !other.drained;
        let suits = match self {
            Self::Resume => member.drained,
            Self::Promote => !member.shall_vote,
            Self::Demote => member.shall_vote,
            // Somebody must sell in the end.
            Self::Drain | Self::Remove | Self::Replace(_) => list.members.iter().any(sells),
            Self::Join { .. } | Self::Weight(_) | Self::Transfer { .. } => true,
        };
        member.standing == Standing::Member && suits
    }

    /// Its name in the counts of a run.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Join { vote: false } => "join",
            Self::Join { vote: true } => "join-with-vote",
            Self::Replace(Fate::Well) => "replace",
            Self::Replace(Fate::Dead) => "replace-dead",
            Self::Replace(Fate::Wiped) => "replace-wiped",
            Self::Drain => "drain",
            Self::Resume => "resume",
            Self::Promote => "promote",
            Self::Demote => "demote",
            Self::Weight(_) => "weight",
            Self::Remove => "remove",
            Self::Transfer { .. } => "transfer",
        }
    }
}
