//! Fuzz targets for tokens, signatures and the access policy.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use holdfast_api::headers::{CONTENT_DIGEST, SIGNATURE, SIGNATURE_INPUT};
use holdfast_api::{NewKey, PatchAccess};

use crate::proof::{self, Prover};
use crate::{Identity, Keyring, Mode, PolicyDoc, Role, Root, Signature, check_digest, token};

const NOW_MS: u64 = 1_800_000_000_000;

/// A policy with the key `shop.1`, its keyring, and what signs with that key.
fn shop() -> (PolicyDoc, Keyring, Prover) {
    let (root, key) = (Root::of(&[7; 32]), NewKey::new("shop", Role::Shop));
    let (policy, given) = PolicyDoc::default().create_key(&key, Some(&root), NOW_MS).expect("a first key");
    let patch = PatchAccess { mode: Some(Mode::Keys), refuse_buyers: vec!["eve".into()], ..PatchAccess::default() };
    let policy = policy.patch(&patch, Some(&root)).expect("a valid patch");
    let (_, secret) = given.key.reveal().rsplit_once('.').expect("a key");
    (policy.clone(), Keyring::new(&policy, Some(&root)), Prover::new(secret.as_bytes()))
}

/// The input is the JSON of a head, a line break, and the JSON of claims. Signed by the shop, it is refused or names a valid buyer. With
/// another signature, or as a header itself, it is refused.
pub fn token(bytes: &[u8]) {
    let (_, keyring, shop) = shop();
    let identify = |credential: &[u8]| keyring.identify(Some(&[b"Bearer ", credential].concat()), NOW_MS);
    let signed = bytes.splitn(2, |byte| *byte == b'\n').map(|part| URL_SAFE_NO_PAD.encode(part)).collect::<Vec<_>>().join(".");
    let by = |signer: &Prover| identify(format!("{signed}.{}", proof::encode(&signer.prove(signed.as_bytes()))).as_bytes());
    if let Ok(identity) = by(&shop) {
        assert!(matches!(identity, Identity::Buyer { buyer, .. } if token::is_buyer(&buyer) && buyer != "eve"));
    }
    assert!(by(&Prover::new(b"another secret")).is_err() && identify(bytes).is_err());
}

/// The first inputs of the fuzzer.
pub fn tokens() -> Vec<Vec<u8>> {
    let claims = [r#"{"sub":"ann","exp":1800000900}"#, r#"{"sub":"eve","exp":1800000900.5,"nbf":1,"aud":["a","holdfast"],"standing":3}"#];
    let tokens = claims.map(|claims| format!("{}\n{claims}", r#"{"alg":"HS256","kid":"shop.1","typ":"JWT"}"#).into_bytes());
    tokens.into_iter().chain([b"shop.1.AAAA".to_vec(), b"root.1800000900.AAAA".to_vec()]).collect()
}

/// The input has the values of `Signature-Input`, `Signature` and `Content-Digest` on a line each. Without the secret they are refused.
pub fn signature(bytes: &[u8]) {
    let headers = [SIGNATURE_INPUT, SIGNATURE, CONTENT_DIGEST].into_iter().cycle().zip(bytes.split(|byte| *byte == b'\n'));
    let request = http::Request::post("/v1/orders?_=1").header("host", "shop.example");
    let Ok(request) = headers.fold(request, |request, (name, value)| request.header(name, value)).body(()) else { return };
    let (head, ()) = request.into_parts();
    assert!(check_digest(&head.headers, b"a body that no input knows").is_err());
    let (_, keyring, _) = shop();
    if let Ok(signature) = Signature::read(&head, &keyring, NOW_MS) {
        assert!(keyring.signer(&signature).is_err());
    }
}

/// The first inputs of the fuzzer.
pub fn signatures() -> Vec<Vec<u8>> {
    let (covered, zeros) = (r#"("@method" "@path" "@query" "@authority" "content-digest")"#, STANDARD.encode([0; 32]));
    let of_buyer = format!("{}.e30", URL_SAFE_NO_PAD.encode(r#"{"alg":"HS256","kid":"shop.1"}"#));
    let signed = |key: &str| {
        let parameters = format!(r#";created=1800000000;expires=1800000009;nonce="a\";b";alg="hmac-sha256";keyid="{key}""#);
        format!("sig={covered}{parameters}\nsig=:{zeros}:\nmd5=:AA==:, sha-256=:{zeros}:").into_bytes()
    };
    vec![signed("shop.1"), signed(&of_buyer)]
}

/// A policy is refused, or it gives a keyring and can be read after it was written.
pub fn access_policy(bytes: &[u8]) {
    let Ok(policy) = PolicyDoc::read(bytes) else { return };
    assert_eq!(Keyring::new(&policy, Some(&Root::of(&[7; 32]))).mode(), policy.mode());
    if let Ok(written) = policy.write() {
        let again = PolicyDoc::read(&written).expect("a policy just written");
        assert_eq!((again.describe(1), again.limits()), (policy.describe(1), policy.limits()));
    }
}

/// The first inputs of the fuzzer.
pub fn policies() -> Vec<Vec<u8>> {
    let patch = serde_json::from_str(r#"{"buyer":{"orders":1,"seconds":9},"puzzle_bits":8,"standing":{"tee":3}}"#).expect("a patch");
    vec![shop().0.patch_limits(&patch).expect("valid limits").write().expect("a small policy")]
}
