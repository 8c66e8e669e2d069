//! Reads the signature of a request (RFC 9421, `hmac-sha256`) and checks its `Content-Digest` (RFC 9530).
//!
//! A request has one signature. Its parameters are signed as they were sent, so they must be in the canonical form of structured fields, as
//! libraries write them. `@target-uri` and `@scheme` are not supported: a node behind a proxy cannot know them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdfast_api::headers::{CONTENT_DIGEST, IDEMPOTENCY_KEY, SIGNATURE, SIGNATURE_INPUT};
use http::HeaderMap;
use http::request::Parts;
use sha2::{Digest as _, Sha256, Sha512};
use thiserror::Error;

use crate::Refused;
use crate::limits::{MAX_CREDENTIAL_BYTES, MAX_SIGNATURE_AGE_SECONDS, MAX_SIGNATURE_PARAMETERS, MAX_SIGNED_COMPONENTS};
use crate::proof::{PROOF_BYTES, Proof, Prover};

/// Why a signature is refused. The texts are for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum BadSignature {
    #[error("Signature and Signature-Input must have one hmac-sha256 signature with `keyid` and `created` (RFC 9421).")]
    Malformed,
    #[error(
        "A signature may cover @method, @path, @query, @authority and headers that the request has, each once. It cannot cover @target-uri."
    )]
    Component,
    #[error("The signature must cover {0}.")]
    Uncovered(&'static str),
    #[error("The signature has expired, or `created` is more than {MAX_SIGNATURE_AGE_SECONDS} s from /v1/time. Sign the request again.")]
    Time,
    #[error("The signature does not fit the request. It was changed on its way, or signed with another secret.")]
    Mismatch,
    #[error("Content-Digest must have the sha-256 or sha-512 of the body.")]
    Digest,
    #[error("Only the key of a shop and the token of a buyer can sign requests.")]
    Role,
    #[error("A signed request must not have the header Authorization, which gives the secret away.")]
    WithBearer,
    #[error(transparent)]
    Credential(#[from] Refused),
}

/// The signature of a request, not verified yet.
pub struct Signature {
    /// The credential without its last part.
    pub key_id: String,
    covered: Vec<String>,
    created: u64,
    expires: Option<u64>,
    /// The text that was signed.
    base: String,
    proof: Proof,
}

impl Signature {
    /// Whether a request claims to be signed.
    pub fn is_in(headers: &HeaderMap) -> bool {
        headers.contains_key(SIGNATURE_INPUT) || headers.contains_key(SIGNATURE)
    }

    /// Reads a signature that covers enough of the request and is valid at `now_ms`.
    pub fn read(head: &Parts, now_ms: u64) -> Result<Self, BadSignature> {
        let mut signature = Self::parse(&head.headers).ok_or(BadSignature::Malformed)?;
        signature.cover(head).ok_or(BadSignature::Component)?;
        let sent = [CONTENT_DIGEST, IDEMPOTENCY_KEY].into_iter().filter(|name| head.headers.contains_key(*name));
        let mut required = ["@method", "@path", "@query"].into_iter().chain(sent);
        if let Some(name) = required.find(|name| !signature.covered.iter().any(|covered| covered == name)) {
            return Err(BadSignature::Uncovered(name));
        }
        let now = now_ms / 1_000;
        let is_current = now.abs_diff(signature.created) <= MAX_SIGNATURE_AGE_SECONDS && signature.expires.is_none_or(|end| now < end);
        if is_current { Ok(signature) } else { Err(BadSignature::Time) }
    }

    /// Whether the signer has used this secret.
    pub fn is_made_with(&self, secret: &[u8]) -> bool {
        Prover::new(secret).prove(self.base.as_bytes()) == self.proof
    }

    /// The signature with the last line of its base.
    fn parse(headers: &HeaderMap) -> Option<Self> {
        let input = field(headers, SIGNATURE_INPUT)?;
        let (label, signed) = input.split_once('=')?;
        let proof: [u8; PROOF_BYTES] = bytes(field(headers, SIGNATURE)?.strip_prefix(label)?.strip_prefix('=')?)?.try_into().ok()?;
        let (names, rest) = signed.strip_prefix('(')?.split_once(')')?;
        let covered: Vec<_> =
            names.split(' ').take(MAX_SIGNED_COMPONENTS + 1).map(|name| unquoted(name).map(str::to_owned)).collect::<Option<_>>()?;
        let parameters = parameters(rest)?;
        let get = |wanted: &str| parameters.iter().rfind(|(name, _)| *name == wanted).map(|(_, value)| *value);
        if covered.len() > MAX_SIGNED_COMPONENTS || get("alg").is_some_and(|name| name != "\"hmac-sha256\"") {
            return None;
        }
        Some(Self {
            key_id: unquoted(get("keyid")?).filter(|id| id.len() <= MAX_CREDENTIAL_BYTES)?.to_owned(),
            covered,
            created: get("created")?.parse().ok()?,
            expires: get("expires").map(str::parse).transpose().ok()?,
            base: format!("\"@signature-params\": {signed}"),
            proof: Proof::new(proof.into()),
        })
    }

    /// Completes the base with the covered parts of the request.
    fn cover(&mut self, head: &Parts) -> Option<()> {
        let mut lines = String::new();
        for (place, name) in self.covered.iter().enumerate() {
            let value = match name.as_str() {
                _ if self.covered[..place].contains(name) || name.bytes().any(|byte| byte.is_ascii_uppercase()) => return None,
                "@method" => head.method.to_string(),
                "@path" => head.uri.path().to_owned(),
                "@query" => format!("?{}", head.uri.query().unwrap_or_default()),
                "@authority" => field(&head.headers, "host")?.to_ascii_lowercase(),
                header => field(&head.headers, header)?,
            };
            lines.extend(["\"", name, "\": ", &value, "\n"]);
        }
        self.base.insert_str(0, &lines);
        Some(())
    }
}

/// Checks the body of a signed request. Only an empty one needs no digest.
pub fn check_digest(headers: &HeaderMap, body: &[u8]) -> Result<(), BadSignature> {
    let Some(digests) = field(headers, CONTENT_DIGEST) else {
        return if body.is_empty() { Ok(()) } else { Err(BadSignature::Uncovered(CONTENT_DIGEST)) };
    };
    let fits = digests.split(',').find_map(|digest| match digest.trim().split_once('=')? {
        ("sha-256", value) => Some(bytes(value)? == Sha256::digest(body).as_slice()),
        ("sha-512", value) => Some(bytes(value)? == Sha512::digest(body).as_slice()),
        _ => None,
    });
    if fits == Some(true) { Ok(()) } else { Err(BadSignature::Digest) }
}

/// All lines of a header as one value.
fn field(headers: &HeaderMap, name: &str) -> Option<String> {
    let lines: Vec<_> = headers.get_all(name).iter().map(|line| line.to_str().ok().map(str::trim)).collect::<Option<_>>()?;
    (!lines.is_empty()).then(|| lines.join(", "))
}

/// Splits `;name=value;…`. A value in quotation marks keeps them, and may contain semicolons.
fn parameters(text: &str) -> Option<Vec<(&str, &str)>> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let ends = |c: char| {
        is_quoted ^= c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        c == ';' && !is_quoted
    };
    let mut parameters = text.strip_prefix(';')?.split(ends);
    let first = parameters.by_ref().take(MAX_SIGNATURE_PARAMETERS).map(|parameter| parameter.split_once('=')).collect();
    if parameters.next().is_none() { first } else { None }
}

fn unquoted(text: &str) -> Option<&str> {
    text.strip_prefix('"')?.strip_suffix('"')
}

fn bytes(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text.strip_prefix(':')?.strip_suffix(':')?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Appendix B.2.5 of RFC 9421.
    #[test]
    fn the_example_of_the_standard_is_verified_and_covers_too_little() {
        let request = http::Request::post("/foo?param=Value&Pet=dog")
            .header("host", "example.com")
            .header("date", "Tue, 20 Apr 2021 02:07:55 GMT")
            .header("content-type", "application/json")
            .header(SIGNATURE_INPUT, r#"sig-b25=("date" "@authority" "content-type");created=1618884473;keyid="test-shared-secret""#)
            .header(SIGNATURE, "sig-b25=:pxcQw6G3AjtMBQjwo8XzkZf/bws5LelbaMk5rGIGtE8=:");
        let (head, ()) = request.body(()).unwrap().into_parts();
        let secret = STANDARD.decode("uzvJfB4u3N0Jy4T7NZ75MDVcr8zSTInedJtkgcu46YW4XByzNJjxBdtjUkdJPBtbmHhIDi6pcl8jsasjlTMtDQ==").unwrap();
        let mut signature = Signature::parse(&head.headers).unwrap();
        signature.cover(&head).unwrap();
        assert!(signature.is_made_with(&secret) && !signature.is_made_with(&secret[1..]));
        assert_eq!(Signature::read(&head, 1_618_884_473_000).err(), Some(BadSignature::Uncovered("@method")));
    }

    #[test]
    fn a_quoted_value_cannot_pose_as_a_parameter() {
        assert_eq!(parameters(r#";nonce="a\";created=1\\";created=2"#).unwrap(), [("nonce", r#""a\";created=1\\""#), ("created", "2")]);
    }
}
