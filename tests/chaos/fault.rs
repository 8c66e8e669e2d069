//! The kinds of faults and their descriptions.

use std::fmt;
use std::str::FromStr;

use anyhow::{Error, bail};

macro_rules! kinds {
    ($($kind:ident => $told:literal,)+) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum FaultKind {
            $(#[doc = $told] $kind,)+
        }

        impl FaultKind {
            /// Every kind, in order.
            pub const ALL: &[FaultKind] = &[$(FaultKind::$kind,)+];

            /// Its description.
            pub fn told(self) -> &'static str {
                match self {
                    $(FaultKind::$kind => $told,)+
                }
            }
        }

        impl FromStr for FaultKind {
            type Err = Error;

            fn from_str(text: &str) -> Result<Self, Error> {
                match text {
                    $(stringify!($kind) => Ok(FaultKind::$kind),)+
                    _ => bail!("there is no fault {text}"),
                }
            }
        }
    };
}

kinds! {
    F1 => "SIGKILL of one node, the leader or all; back after 0–14 s",
    F2 => "crash at a named point",
    F3 => "SIGKILL again at any moment of a recovery",
    F4 => "SIGSTOP of the leader beyond the election timeout",
    F5 => "SIGSTOP of a slice holder beyond the reclaim time",
    F6 => "a node cut off from the others",
    F7 => "a link cut one way, or between two that both reach the third",
    F8 => "delay, jitter and 1 Mbit/s on links",
    F9 => "connections that break in mid-frame or stay half open",
    F10 => "bytes of peers repeated, replayed and out of order",
    F11 => "flipped bits between peers",
    F12 => "clients that give up early and ask elsewhere",
    F13 => "power cut of one, a majority or all",
    F14 => "fdatasync fails with EIO",
    F15 => "slow syncs and stalls of a disk",
    F16 => "disk full",
    F17 => "identity, peers, log or a volume damaged while the node is down; reads of volumes fail for a while",
    F18 => "a wiped disk, or an older copy of it",
    F19 => "a clock that is an hour off",
    F20 => "file descriptors, processor time or memory run short",
    F21 => "members that come, change and leave, with kills in between",
    F22 => "leadership handed on again and again, also during transfers and kills",
    F23 => "a lagging node that needs a snapshot, killed as it takes it",
    F24 => "a race for the last units",
    F25 => "a burst of load",
    F26 => "hostile clients",
    F27 => "a node without its cable: packets are lost",
    F28 => "mode keys, with tokens; keys created and revoked meanwhile",
    F29 => "only TLS; the certificate renewed meanwhile",
    F30 => "sales by line meanwhile",
    F31 => "backups meanwhile, also a continuous one, checked, restored and caught up",
    F32 => "lasting slowness of all links and disks, and the leader killed",
    F33 => "two payments for each of some orders meanwhile",
    F34 => "presales meanwhile, with entitled and other buyers",
    F35 => "lines over a sale meanwhile, with choices and phases",
    F36 => "forgotten orders cancelled at all nodes at once meanwhile",
    F37 => "settings changed meanwhile",
    F38 => "SKUs and sales retired meanwhile, and their orders cancelled",
    F39 => "buyers erased meanwhile",
    F40 => "a node that must scrub itself after a crash",
    F41 => "the cluster secret rotated",
    F42 => "a standby that follows, lags and gives a backup",
    F43 => "halls and trains meanwhile",
    F44 => "the links of one node half work, and are not healed until the others sell",
    F45 => "orders replaced, refunded, extended and honoured, stock set and plans removed meanwhile",
    F46 => "copies and images of disks, beside their originals and in their place; a node of another cluster",
    F47 => "the leader killed while all others are short of processor time",
    F48 => "five voters: one down, and the leader's links to two others half work",
    F49 => "the oldest history dropped meanwhile",
    F50 => "sales paused, put off and called off, and buyers removed from a draw meanwhile",
    F51 => "orders entered and imported meanwhile, beside lines, presales and erasures",
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

/// The result of an attempt to cause a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Made {
    /// The fault happened.
    Fired {
        /// Its variant; empty if there is only one.
        variant: &'static str,
        /// The evidence.
        proof: String,
    },
    /// The fault could not be caused here.
    NotRun(String),
}

impl Made {
    /// The fault happened in this variant.
    pub fn fired(variant: &'static str, proof: impl Into<String>) -> Made {
        Made::Fired { variant, proof: proof.into() }
    }

    /// The fault could not be caused.
    pub fn not_run(reason: impl Into<String>) -> Made {
        Made::NotRun(reason.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_is_found_by_its_name() {
        for kind in FaultKind::ALL {
            assert_eq!(kind.to_string().parse::<FaultKind>().unwrap(), *kind);
        }
        assert!("F99".parse::<FaultKind>().is_err());
        assert_eq!(FaultKind::ALL.len(), 51);
    }
}
