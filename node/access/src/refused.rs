//! Why a credential is refused.

use holdfast_api::limits::MAX_BUYER_BYTES;
use thiserror::Error;

use crate::limits::MAX_CREDENTIAL_BYTES;

/// Why a credential is refused. The texts are for people and never repeat the credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum Refused {
    #[error("The header Authorization must be `Bearer` and a key or a token.")]
    Malformed,
    #[error("A key or a token may have {MAX_CREDENTIAL_BYTES} bytes. Sign a token with fewer claims.")]
    TooLarge,
    #[error("The token is no JSON Web Token: its first two parts must be JSON objects in base64url without padding, the first with `alg`.")]
    Unreadable,
    #[error("The header of the token has `crit`. No extension is supported, so leave it out.")]
    Critical,
    #[error("This key was made from an access secret that was replaced. Make one from the new secret.")]
    ReplacedSecret,
    #[error("No key has this name. Check that it has its number, as in `shop-web.1`, and was made for this cluster.")]
    UnknownKey,
    #[error("This key was revoked or replaced. Ask an operator for a new one.")]
    Revoked,
    #[error("The key or token has expired. Get a new one.")]
    Expired,
    #[error("The last part of the key or token is not right. Check that it is complete and signed with the right key.")]
    BadProof,
    #[error("A token must be signed with HS256.")]
    Algorithm,
    #[error("The token does not say who signed it. Put the name of the shop's key into `kid` of its header.")]
    NoKeyName,
    #[error("Only the key of a shop can sign tokens.")]
    NotAShop,
    #[error("The token has no `exp`. Say when it ends, in seconds since 1970.")]
    NoExpiry,
    #[error("The token is valid for more than 30 days. Write its `exp` in seconds since 1970.")]
    TooLong,
    #[error("The token is not valid yet.")]
    NotYet,
    #[error("The token is for another audience. Leave out `aud`, or write \"holdfast\".")]
    Audience,
    #[error("`sub` of the token must be the buyer's id: 1 to {MAX_BUYER_BYTES} visible ASCII characters.")]
    NoBuyer,
    #[error(
        "A claim of the token has the wrong type: `sub` must be a string, `aud` one or a list, `exp` and `nbf` numbers, and `standing` a whole number from 0 to 4294967295."
    )]
    ClaimType,
    #[error("The tokens of this buyer are refused.")]
    Unwanted,
    #[error("This node cannot check keys, because it has no access secret or another one than the cluster. Ask another node.")]
    NoSecret,
}

impl Refused {
    /// Whether the node is at fault and another one may accept the credential.
    pub fn is_nodes_fault(self) -> bool {
        self == Self::NoSecret
    }
}
