//! The endpoints for the access policy: keys, the audit log and rate limits.

mod acts;
mod keys;
mod order_limits;

use holdfast_api::{AccessInfo, ActPage, ActQuery, GivenKeyInfo, Limits, NewKey, PatchAccess, PatchLimits, ProblemType as P, RotateKey};

use crate::gate::endpoints;
use crate::spec::{Body, Guard, Permission, Schema, json, query, takes};

const PROBLEMS: &[P] = &[P::UnknownKey, P::NoAccessSecret, P::KeyExists, P::Capacity, P::Stale];

endpoints! {
    /// Shows whether callers need keys, and which keys there are.
    READ_ACCESS = "readAccess" GET ACCESS => keys::read { may: Permission::Read, answer: json::<AccessInfo>() }
    /// Changes whether callers need keys, or refuses the tokens of buyers.
    PATCH_ACCESS = "patchAccess" PATCH ACCESS => keys::patch {
        guard: Guard::ChangesPolicy, body: takes::<PatchAccess>(), answer: json::<AccessInfo>(), problems: PROBLEMS,
    }
    /// Creates a key, or gives it out again.
    CREATE_KEY = "createKey" POST ACCESS_KEYS => keys::create_key {
        guard: Guard::GivesKey, body: takes::<NewKey>(), status: 201, answer: json::<GivenKeyInfo>(), problems: PROBLEMS,
    }
    /// Replaces a key by a new one.
    ROTATE_KEY = "rotateKey" POST ROTATE_KEY => keys::rotate_key {
        guard: Guard::GivesKey, body: Body::Optional(Schema::of::<RotateKey>()), answer: json::<GivenKeyInfo>(), problems: PROBLEMS,
    }
    /// Revokes a key for ever. When this returns, every node refuses it.
    REVOKE_KEY = "revokeKey" DELETE ACCESS_KEY => keys::revoke_key { guard: Guard::ChangesPolicy, answer: json::<AccessInfo>(), problems: PROBLEMS }
    /// Lists what staff did, newest first. A merchant sees the entries of SKUs, plans, queues and orders.
    READ_ACTS = "readActs" GET ACCESS_LOG => acts::list_acts {
        may: Permission::ReadSales, query: query::<ActQuery>(), answer: json::<ActPage>(), problems: &[P::Stale],
    }
    /// Shows the limits on new orders.
    READ_LIMITS = "readLimits" GET LIMITS => order_limits::read { may: Permission::Read, answer: json::<Limits>() }
    /// Sets limits on new orders, or switches them off.
    PATCH_LIMITS = "patchLimits" PATCH LIMITS => order_limits::patch {
        guard: Guard::ChangesPolicy, body: takes::<PatchLimits>(), answer: json::<Limits>(),
        problems: &[P::UnknownSku, P::Capacity],
    }
}
