//! The commands that have an author.

use serde::{Deserialize, Serialize};

use super::{SetPolicy, Who};
use crate::{AdjustStock, Command, CreateSku, Gap, Level, LineCommand, MemberCommand, MoreSettings, PatchSku, SkuId, Version};

/// A command that operators give, as [`Command::By`] has it. Written as it is: append variants, never fields.
///
/// It is a type of its own, so that no act can be within another one: a few bad bytes could nest a million.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorCommand {
    /// See [`Command::CreateSkuWith`].
    CreateSku {
        /// The SKU.
        create: CreateSku,
        /// The further settings.
        more: MoreSettings,
    },
    /// See [`Command::PatchSkuWith`].
    PatchSku {
        /// The changes.
        patch: PatchSku,
        /// The further changes.
        more: MoreSettings,
    },
    /// See [`Command::AdjustStock`].
    AdjustStock(AdjustStock),
    /// See [`Command::SetSale`].
    SetSale {
        /// The SKU.
        sku: SkuId,
        /// `true` resumes, `false` stops.
        open: bool,
    },
    /// See [`Command::RemoveSku`].
    RemoveSku {
        /// The SKU.
        sku: SkuId,
        /// The version that the caller has seen, if it matters.
        if_version: Option<Version>,
    },
    /// See [`Command::RaiseLevel`].
    RaiseLevel {
        /// To which level.
        to: Level,
    },
    /// See [`Command::Member`].
    Member(MemberCommand),
    /// Replace the policy.
    SetPolicy(SetPolicy),
    /// See [`Command::Line`].
    Line(LineCommand),
    /// Accept that this history is lost. It is all that no member has, so it replaces the gaps that were accepted before.
    AcceptGaps(Vec<Gap>),
}

impl OperatorCommand {
    /// The level that the command needs with its author. Nodes ask for it before they propose the command, and `apply` refuses it below.
    ///
    /// The match has no catch-all: an older member cannot decode a new variant, so each one must name its level here.
    pub fn level(&self) -> Level {
        match self {
            Self::CreateSku { .. }
            | Self::PatchSku { .. }
            | Self::AdjustStock(_)
            | Self::SetSale { .. }
            | Self::RemoveSku { .. }
            | Self::RaiseLevel { .. }
            | Self::Member(_)
            | Self::SetPolicy(_) => Level::ACCESS,
            Self::Line(_) => Level::LINES,
            Self::AcceptGaps(_) => Level::REPAIRS,
        }
    }
}

impl Command<'_> {
    /// The same command with its author. It stays as it is without one, and if operators do not give it.
    ///
    /// Below [`Level::ACCESS`] the state refuses commands with an author.
    #[must_use]
    pub fn by(self, who: Option<Who>) -> Self {
        let Some(who) = who else { return self };
        let command = match self {
            Self::CreateSku(create) => OperatorCommand::CreateSku { create, more: MoreSettings::default() },
            Self::CreateSkuWith { create, more } => OperatorCommand::CreateSku { create, more },
            Self::PatchSku(patch) => OperatorCommand::PatchSku { patch, more: MoreSettings::default() },
            Self::PatchSkuWith { patch, more } => OperatorCommand::PatchSku { patch, more },
            Self::AdjustStock(adjust) => OperatorCommand::AdjustStock(adjust),
            Self::SetSale { sku, open } => OperatorCommand::SetSale { sku, open },
            Self::RemoveSku { sku, if_version } => OperatorCommand::RemoveSku { sku, if_version },
            Self::RaiseLevel { to } => OperatorCommand::RaiseLevel { to },
            Self::Member(command) => OperatorCommand::Member(command),
            Self::Line(command) => OperatorCommand::Line(command),
            own @ (Self::Bootstrap(_)
            | Self::OpenSession(_)
            | Self::CloseSession { .. }
            | Self::Batch(_)
            | Self::Grant(_)
            | Self::SetMode { .. }
            | Self::Tick
            | Self::RaiseWithMembers { .. }
            | Self::By { .. }) => return own,
        };
        Self::By { who, command: Box::new(command) }
    }

    /// The adjustment of stock that it makes, if it makes one.
    pub fn adjustment(&self) -> Option<&AdjustStock> {
        match self {
            Self::AdjustStock(adjust) => Some(adjust),
            Self::By { command, .. } => match &**command {
                OperatorCommand::AdjustStock(adjust) => Some(adjust),
                _ => None,
            },
            _ => None,
        }
    }
}
