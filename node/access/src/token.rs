//! The two JSON parts of a buyer's token, a JSON Web Token (RFC 7519). The keyring checks the signature between reading them.
//!
//! The header never chooses how the signature is checked: HS256 is the only way (RFC 8725, section 3.1).

use std::sync::Arc;

use holdfast_api::limits::MAX_BUYER_BYTES;
use holdfast_api::{is_line_tag, is_presale_name, optional_whole};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use serde_json::error::Category;

use crate::Refused;
use crate::limits::{MAX_TOKEN_LIFE, TOKEN_MAY_BEGIN_IN};
use crate::proof::decode_part;

/// The audience that a token may name.
const AUDIENCE: &str = "holdfast";

#[derive(Deserialize)]
struct Head {
    alg: String,
    kid: Option<String>,
    /// Extensions that a reader must understand. There are none.
    crit: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct Claims {
    sub: Option<String>,
    /// Seconds since 1970, which may have a fraction.
    exp: Option<f64>,
    nbf: Option<f64>,
    aud: Option<Audience>,
    #[serde(default, deserialize_with = "optional_whole")]
    standing: Option<u64>,
    /// Any value: a shop may have signed a claim of this name before it had a meaning. Only the name of a presale entitles to one.
    presale: Option<Value>,
    /// The sale that has the presale. Anything but a text entitles to none.
    presale_of: Option<Value>,
    /// Anything but a valid tag is ignored, so that a shop's mistake locks no buyer out.
    line_tag: Option<Value>,
}

/// What a valid token says.
pub(crate) struct Token {
    pub buyer: String,
    pub standing: Option<u32>,
    pub presale: Option<Arc<str>>,
    pub sale: Option<Box<str>>,
    pub tag: Option<Arc<str>>,
    /// The first moment at which it is not valid.
    pub ends_ms: u64,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Audience {
    One(String),
    Several(Vec<String>),
}

/// The name of the key that says to have signed the token.
pub(crate) fn signer(head: &str) -> Result<String, Refused> {
    let head: Head = read(head, Refused::Unreadable)?;
    if head.alg != "HS256" {
        return Err(Refused::Algorithm);
    }
    if head.crit.is_some() {
        return Err(Refused::Critical);
    }
    head.kid.ok_or(Refused::NoKeyName)
}

/// What a shop has signed, if the token is valid at `now_ms`.
pub(crate) fn buyer(claims: &str, now_ms: u64) -> Result<Token, Refused> {
    let claims: Claims = read(claims, Refused::ClaimType)?;
    let standing = claims.standing.map(u32::try_from).transpose().map_err(|_| Refused::ClaimType)?;
    let now = now_ms as f64 / 1_000.0;
    let ends = claims.exp.ok_or(Refused::NoExpiry)?;
    if ends <= now {
        return Err(Refused::Expired);
    }
    if ends > now + MAX_TOKEN_LIFE.as_secs_f64() {
        return Err(Refused::TooLong);
    }
    if claims.nbf.is_some_and(|begins| begins > now + TOKEN_MAY_BEGIN_IN.as_secs_f64()) {
        return Err(Refused::NotYet);
    }
    let is_for_us = match &claims.aud {
        None => true,
        Some(Audience::One(name)) => name == AUDIENCE,
        Some(Audience::Several(names)) => names.iter().any(|name| name == AUDIENCE),
    };
    if !is_for_us {
        return Err(Refused::Audience);
    }
    let buyer = claims.sub.filter(|name| is_buyer(name)).ok_or(Refused::NoBuyer)?;
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is within 30 days after `now_ms`")]
    let ends_ms = (ends * 1_000.0).ceil() as u64;
    let presale = claims.presale.as_ref().and_then(Value::as_str).filter(|name| is_presale_name(name)).map(Arc::from);
    let sale = claims.presale_of.as_ref().and_then(Value::as_str).map(Box::from);
    let presale = presale.filter(|_| sale.is_some() == claims.presale_of.is_some());
    let tag = claims.line_tag.as_ref().and_then(Value::as_str).filter(|tag| is_line_tag(tag)).map(Arc::from);
    Ok(Token { buyer, standing, presale, sale, tag, ends_ms })
}

/// Whether an order can have this buyer.
pub(crate) fn is_buyer(name: &str) -> bool {
    (1..=MAX_BUYER_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_graphic())
}

/// Reads a part. `wrong_type` is the refusal of JSON that does not fit.
fn read<T: DeserializeOwned>(part: &str, wrong_type: Refused) -> Result<T, Refused> {
    let json = decode_part(part).ok_or(Refused::Unreadable)?;
    serde_json::from_slice(&json).map_err(|error| if error.classify() == Category::Data { wrong_type } else { Refused::Unreadable })
}
