//! Signed requests. `tests/door/signed.py` also tests requests that an independent implementation has signed.

use std::sync::atomic::Ordering;

use axum::body::Body;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use holdfast_node_access::Mode;
use http::Request;
use sha2::{Digest as _, Sha256};

use super::fake::START;
use super::guarded::Guarded;
use super::one;

const NOW: u64 = START / 1_000;

/// The parts of a signed request: method, URI, `Content-Digest`, `Idempotency-Key`, `Signature-Input`, `Signature` and body.
type Parts = [String; 7];

/// Builds a signed order. The signature covers every required part of the request, except the part named `without`.
fn sign(credential: &str, body: &str, created: u64, without: &str) -> Parts {
    let digest = format!("sha-256=:{}:", STANDARD.encode(Sha256::digest(body)));
    let all = [("@method", "POST"), ("@path", "/v1/orders"), ("@query", "?_=1"), ("content-digest", &digest), ("idempotency-key", "cart")];
    let covered: Vec<_> = all.into_iter().filter(|(name, _)| *name != without).collect();
    let [input, signature] = signature(credential, &covered, created);
    ["POST", "/v1/orders?_=1", &digest, "cart", &input, &signature, body].map(str::to_owned)
}

/// The values of `Signature-Input` and `Signature` for these parts of a request.
fn signature(credential: &str, covered: &[(&str, &str)], created: u64) -> [String; 2] {
    let (name, secret) = credential.rsplit_once('.').unwrap();
    let (names, lines): (Vec<_>, String) =
        covered.iter().map(|(name, value)| (format!("{name:?}"), format!("{name:?}: {value}\n"))).unzip();
    let input = format!("({});created={created};keyid={name:?}", names.join(" "));
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).unwrap();
    mac.update(format!("{lines}\"@signature-params\": {input}").as_bytes());
    [format!("sig={input}"), format!("sig=:{}:", STANDARD.encode(mac.finalize().into_bytes()))]
}

/// Builds a request, and leaves out headers with an empty value. Returns `None` if the parts are not valid HTTP.
fn request([method, target, digest, key, input, signature, body]: &Parts) -> Option<Request<Body>> {
    let request = Request::builder().method(method.as_str()).uri(target).header("content-type", "application/json");
    let headers = [("content-digest", digest), ("idempotency-key", key), ("signature-input", input), ("signature", signature)];
    let sent = headers.into_iter().filter(|(_, value)| !value.is_empty());
    sent.fold(request, |request, (name, value)| request.header(name, value)).body(Body::from(body.clone())).ok()
}

async fn send(guarded: &Guarded, parts: &Parts) -> super::Reply {
    guarded.shop.api(request(parts).unwrap()).await
}

#[tokio::test]
async fn a_signed_order_passes_and_none_with_a_flipped_byte() {
    let guarded = Guarded::new(Mode::Keys);
    for (credential, buyer) in [(guarded.seller.clone(), "ann"), (guarded.token("bob"), "bob")] {
        let (parts, reached) = (sign(&credential, &one(buyer), NOW, ""), guarded.shop.reached());
        let mut tried = 0;
        for (part, at) in parts.iter().enumerate().flat_map(|(part, text)| (0..text.len()).map(move |at| (part, at))) {
            let mut changed = parts.clone();
            changed[part].replace_range(at..=at, &char::from(parts[part].as_bytes()[at] ^ 1).to_string());
            if let Some(request) = request(&changed) {
                assert_eq!(guarded.shop.api(request).await.status, 401, "{changed:?}");
                tried += 1;
            }
        }
        assert!(tried > 250 && guarded.shop.reached() == reached, "{tried}");
        assert_eq!(send(&guarded, &parts).await.status, 201);
    }
}

#[tokio::test]
async fn signatures_of_others_are_passed_over() {
    let guarded = Guarded::new(Mode::Keys);
    let own = sign(&guarded.seller, &one("ann"), NOW, "");
    let zeros = STANDARD.encode([0; 32]);
    for foreign in
        [r#"("@authority" "signature";key="sig");created=1;keyid="edge";alg="ed25519""#, r#"("@path");created=1;keyid="proxy.1""#]
    {
        let (input, proof) = (format!("proxy={foreign}"), format!("proxy=:{zeros}:"));
        let with = |input: String, signature: String| {
            let mut parts = own.clone();
            (parts[4], parts[5]) = (input, signature);
            parts
        };
        let (before, after) = (
            with(format!("{input}, {}", own[4]), format!("{},{proof}", own[5])),
            with(format!("{}, {input}", own[4]), format!("{proof}, {}", own[5])),
        );
        assert_eq!([send(&guarded, &before).await.status, send(&guarded, &after).await.status], [201, 201], "{foreign}");
        let alone = with(input, proof);
        assert_eq!(send(&guarded, &alone).await.status, 401);
        assert_eq!(guarded.api(&guarded.seller, request(&alone).unwrap()).await.status, 201, "beside a bearer");
    }
    let mut twice = own.clone();
    for part in [4, 5] {
        twice[part] = format!("{0}, other{0}", own[part]);
    }
    assert_eq!(send(&guarded, &twice).await.problem(), "signature-invalid", "two signers of this cluster");
    let mut spaced = own;
    spaced[4] = spaced[4].replace('(', "( ").replace(";created", "; created");
    assert_eq!(send(&guarded, &spaced).await.status, 201, "the canonical form is signed");
}

#[tokio::test]
async fn a_signature_must_be_recent_and_cover_the_whole_order() {
    let guarded = Guarded::new(Mode::Keys);
    let signed = |created, without| sign(&guarded.seller, &one("ann"), created, without);
    let mut bad =
        Vec::from(["content-digest", "content-digest", "@method", "@path", "@query", "idempotency-key"].map(|name| signed(NOW, name)));
    bad[0][2].clear();
    bad.extend([signed(NOW - 31, ""), signed(NOW + 31, "")]);
    for parts in bad {
        assert_eq!(send(&guarded, &parts).await.problem(), "signature-invalid", "{parts:?}");
    }
    assert_eq!(send(&guarded, &signed(NOW - 30, "")).await.status, 201);
}

#[tokio::test]
async fn a_signature_allows_no_more_than_its_credential() {
    let guarded = Guarded::new(Mode::Keys);
    let by = |credential: &str| sign(credential, &one("ann"), NOW, "");
    assert_eq!(send(&guarded, &by(&guarded.token("bob"))).await.problem(), "forbidden");
    assert_eq!(send(&guarded, &by(&guarded.operator)).await.problem(), "signature-invalid");
    let (anns, bobs) = (guarded.token("ann"), guarded.token("bob"));
    let borrowed = format!("{}.{}", anns.rsplit_once('.').unwrap().0, bobs.rsplit_once('.').unwrap().1);
    assert_eq!(send(&guarded, &by(&borrowed)).await.problem(), "signature-invalid");
    assert_eq!(guarded.api(&anns, request(&by(&anns)).unwrap()).await.problem(), "signature-invalid", "with the bearer");
    guarded.shop.node.is_fresh.store(false, Ordering::Relaxed);
    assert_eq!(send(&guarded, &by(&anns)).await.problem(), "stale");
    guarded.shop.node.is_fresh.store(true, Ordering::Relaxed);
    guarded.set(1, &guarded.policy.revoke_key("shop-web").unwrap());
    for credential in [&guarded.seller, &anns] {
        assert_eq!(send(&guarded, &by(credential)).await.problem(), "unauthorized");
    }
}

#[tokio::test]
async fn a_bad_signature_is_refused_in_mode_keys_only() {
    for (mode, counted) in [(Mode::Open, 0), (Mode::Observe, 1)] {
        let guarded = Guarded::new(mode);
        for (buyer, created) in [("ann", 0), ("bob", NOW)] {
            assert_eq!(send(&guarded, &sign(&guarded.seller, &one(buyer), created, "")).await.status, 201, "{mode}");
        }
        assert_eq!(guarded.admin(&guarded.viewer, super::get("/v1/access")).await.body["would_refuse"], counted);
    }
}

#[tokio::test]
async fn mode_observe_counts_a_signature_beside_a_valid_bearer() {
    let guarded = Guarded::new(Mode::Observe);
    let both = request(&sign(&guarded.seller, &one("ann"), NOW, "")).unwrap();
    assert_eq!(guarded.api(&guarded.seller, both).await.status, 201);
    assert_eq!(guarded.admin(&guarded.viewer, super::get("/v1/access")).await.body["would_refuse"], 1);
}

#[tokio::test]
async fn a_signature_names_the_buyer_in_every_mode() {
    for mode in [Mode::Open, Mode::Observe, Mode::Keys] {
        let guarded = Guarded::new(mode);
        for path in ["/v1/me", "/v1/me/skus/tee"] {
            let [input, signature] = signature(&guarded.token("ann"), &[("@method", "GET"), ("@path", path), ("@query", "?")], NOW);
            let seen = send(&guarded, &["GET", path, "", "", &input, &signature, ""].map(str::to_owned)).await;
            assert_eq!(seen.body["buyer"], "ann", "{mode} {path}: {seen:?}");
        }
    }
}
