//! Signed requests: the caller proves that it has a credential without sending it.
//!
//! The node can derive every credential from its name. If the signature is valid, the node puts that credential into `Authorization`, so
//! that the usual code checks roles, revocation and limits. The head is verified before the body is read.

use axum::body::Body;
use holdfast_api::paths;
use holdfast_inventory::Stamp;
use holdfast_node_access::{BadSignature, Identity, Keyring, Mode, Signature, check_digest};
use http::header::AUTHORIZATION;
use http::request::Parts;
use http::{HeaderValue, Request};

use super::Gate;
use super::refusal::Refusal;
use crate::limits::PARSE_INLINE_BYTES;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::body::read_as_sent;
use crate::spec::{Call, Permission};

impl<P: Port> Gate<P> {
    /// Whether the request has a signature that [`verified`](Self::verified) must check. In mode `open`, only signatures under `/v1/me` are
    /// checked. If the request has `Authorization`, third-party signatures such as a proxy's are ignored.
    pub(crate) fn must_verify(&self, request: &Request<Body>) -> bool {
        let headers = request.headers();
        if !Signature::is_in(headers) {
            return false;
        }
        let keyring = self.policy.keyring(&self.app.port);
        let is_looked_at = keyring.mode() != Mode::Open || request.uri().path().starts_with(paths::ME);
        is_looked_at && (!headers.contains_key(AUTHORIZATION) || Signature::is_for(&keyring, headers))
    }

    /// Verifies the signature, and adds the signer's credential to the request. In mode `observe`, a request with a bad signature continues
    /// unchanged.
    pub(crate) async fn verified(&self, call: Option<&'static Call>, request: Request<Body>) -> Result<Request<Body>, Reply> {
        if call.is_some_and(|call| !call.reads_credential()) {
            return Ok(request);
        }
        let keyring = self.policy.keyring(&self.app.port);
        let refuse = |request, bad| {
            if keyring.mode() == Mode::Keys {
                return Err(self.refuse_signature(call, bad));
            }
            // Outside mode `keys`, a bad signature is only counted. Without `Authorization`, the gate will count the request later as
            // lacking a key. So count it here only if it has both a signature and `Authorization`.
            if let Some(call) = call.filter(|_| bad == BadSignature::WithBearer) {
                self.observe(call, Refusal::Signature(bad));
            }
            Ok(request)
        };
        let (head, body) = request.into_parts();
        let (bearer, identity) = match self.signer(&keyring, &head) {
            Ok(signer) => signer,
            Err(bad) => return refuse(Request::from_parts(head, body), bad),
        };
        let most = match head.uri.path() {
            paths::ORDERS_BATCH if Permission::Sell.allows(&identity) => self.limits().max_batch_body_bytes,
            paths::ORDERS_CONFIRMS if Permission::Sell.allows(&identity) => self.limits().max_confirms_bytes(),
            paths::PLANS if Permission::Manage.allows(&identity) => self.limits().max_plan_bytes(),
            paths::ITEMS_PREVIEW | paths::PLAN_PREVIEW if Permission::Manage.allows(&identity) => self.limits().max_upload_bytes(),
            paths::CATCH_UP_PAYMENTS | paths::CATCH_UP_STEPS if Permission::Operate.allows(&identity) => self.limits().max_batch_body_bytes,
            _ => self.limits().max_body_bytes,
        };
        let bytes = read_as_sent(body, most).await?;
        let is_small = bytes.len() <= PARSE_INLINE_BYTES;
        let check = move || (check_digest(&head.headers, &bytes), Request::from_parts(head, Body::from(bytes)));
        let (checked, mut request) =
            if is_small { check() } else { holdfast_raft::blocking_for_body(check).await.map_err(|_| Reply::internal())? };
        if let Err(bad) = checked {
            return refuse(request, bad);
        }
        request.headers_mut().insert(AUTHORIZATION, bearer);
        Ok(request)
    }

    fn refuse_signature(&self, call: Option<&Call>, bad: BadSignature) -> Reply {
        let refusal = match bad {
            // Without a recent read index the fault may be this node's: its policy may be outdated, or its clock wrong.
            _ if !self.app.port.has_recent_read_index() => Refusal::NoReadIndex,
            BadSignature::Credential(refused) => Refusal::Credential(refused),
            bad => Refusal::Signature(bad),
        };
        self.app.metrics.access_refusals.add(refusal.label(), 1);
        let reply = refusal.reply();
        if let Some(call) = call {
            self.refuse(call, &reply);
        }
        reply
    }

    /// The `Authorization` header and the identity of the caller who signed `head`.
    fn signer(&self, keyring: &Keyring, head: &Parts) -> Result<(HeaderValue, Identity), BadSignature> {
        if head.headers.contains_key(AUTHORIZATION) {
            return Err(BadSignature::WithBearer);
        }
        // A caller may date its signature by its own clock, or by cluster time.
        let (port, read) = (&self.app.port, |now: Stamp| Signature::read(head, keyring, now.0));
        let credential = keyring.signer(&read(port.credential_time()).or_else(|_| read(port.latest_credential_time()))?)?;
        let mut bearer = HeaderValue::try_from(format!("Bearer {}", credential.reveal())).map_err(|_| BadSignature::Malformed)?;
        bearer.set_sensitive(true);
        let identity = self.identify(keyring, Some(bearer.as_bytes()))?;
        Ok((bearer, identity))
    }
}
