//! A fake node with API keys, for tests of authentication.

use axum::body::Body;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use holdfast_api::{NewKey, PatchAccess};
use holdfast_inventory::{AuditAction, SetPolicy, Who};
use holdfast_node_access::{Mode, PolicyDoc, Role, Root};
use http::{HeaderValue, Request};
use sha2::Sha256;

use super::fake::START;
use super::{Reply, Shop, json};
use crate::app::HttpLimits;
use crate::port::Port;

/// A node with an access secret, and one API key each for an operator, a shop (`seller`) and a viewer.
pub(super) struct Guarded {
    pub(super) shop: Shop,
    pub(super) root: Root,
    pub(super) policy: PolicyDoc,
    pub(super) operator: String,
    pub(super) seller: String,
    pub(super) viewer: String,
}

impl Guarded {
    pub(super) fn new(mode: Mode) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let root = Root::create(&folder.path().join("access.secret")).unwrap();
        let (mut policy, mut keys) = (PolicyDoc::default(), Vec::new());
        for (name, role) in [("ops", Role::Operator), ("shop-web", Role::Shop), ("board", Role::Viewer)] {
            let (next, given) = policy.create_key(&NewKey::new(name, role), Some(&root), START).unwrap();
            policy = next;
            keys.push(given.key.reveal().to_owned());
        }
        let [operator, seller, viewer] = keys.try_into().unwrap();
        let policy = policy.patch(&PatchAccess { mode: Some(mode), ..PatchAccess::default() }, Some(&root)).unwrap();
        let shop = Shop::with_secret(9, HttpLimits::default(), Some(root.clone()));
        let guarded = Self { shop, root, policy, operator, seller, viewer };
        guarded.set(0, &guarded.policy);
        guarded
    }

    /// Adds and returns a merchant's API key, which the audit log shows as `anna.4`.
    pub(super) fn merchant(&mut self) -> String {
        self.add_key("anna", Role::Merchant)
    }

    /// Adds and returns an API key.
    pub(super) fn add_key(&mut self, name: &str, role: Role) -> String {
        let (policy, given) = self.policy.create_key(&NewKey::new(name, role), Some(&self.root), START).unwrap();
        self.set(self.shop.node.policy_version(), &policy);
        self.policy = policy;
        given.key.reveal().to_owned()
    }

    /// Writes `policy` directly to the state, as if an operator had changed it through another node.
    pub(super) fn set(&self, if_version: u64, policy: &PolicyDoc) {
        let set = SetPolicy { if_version, bytes: policy.write().unwrap(), action: AuditAction::new("access change", "", "") };
        self.shop.node.command(set.by(Who::new("elsewhere")));
    }

    /// A token that the shop signs for a buyer, as `PyJWT` writes it.
    pub(super) fn token(&self, buyer: &str) -> String {
        self.token_with(buyer, "")
    }

    /// Signs a buyer's token with the additional claims in `more`, a JSON fragment such as `,"standing":3`.
    pub(super) fn token_with(&self, buyer: &str, more: &str) -> String {
        let (name, proof) = self.seller.rsplit_once('.').unwrap();
        let head = URL_SAFE_NO_PAD.encode(format!(r#"{{"alg":"HS256","kid":"{name}","typ":"JWT"}}"#));
        let claims = URL_SAFE_NO_PAD.encode(format!(r#"{{"sub":"{buyer}","exp":{}{more}}}"#, START / 1_000 + 900));
        let mut mac = Hmac::<Sha256>::new_from_slice(proof.as_bytes()).unwrap();
        mac.update(format!("{head}.{claims}").as_bytes());
        format!("{head}.{claims}.{}", URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes()))
    }

    pub(super) async fn api(&self, key: &str, request: Request<Body>) -> Reply {
        self.shop.api(signed(request, key)).await
    }

    pub(super) async fn admin(&self, key: &str, request: Request<Body>) -> Reply {
        self.shop.admin(signed(request, key)).await
    }
}

/// Adds `key`, an API key or a token, as the `Authorization` header. Adds nothing if `key` is empty.
pub(super) fn signed(mut request: Request<Body>, key: &str) -> Request<Body> {
    if !key.is_empty() {
        request.headers_mut().insert("authorization", HeaderValue::try_from(format!("Bearer {key}")).unwrap());
    }
    request
}

pub(super) fn step(id: &str, step: &str) -> Request<Body> {
    json("POST", &format!("/v1/orders/{id}/{step}"), &[], "")
}
