//! Reads the signature of a request (RFC 9421, `hmac-sha256`) and checks its `Content-Digest` (RFC 9530).
//!
//! A request has one signature whose `keyid` is of this cluster. Others, such as that of a proxy, are passed over. `@target-uri` and `@scheme`
//! are not supported: a node behind a proxy cannot know them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdfast_api::headers::{CONTENT_DIGEST, IDEMPOTENCY_KEY, SIGNATURE, SIGNATURE_INPUT};
use http::HeaderMap;
use http::request::Parts;
use sfv::{Dictionary, InnerList, KeyRef, ListEntry, ListSerializer, Parser};
use sha2::{Digest as _, Sha256, Sha512};
use thiserror::Error;

use crate::limits::{MAX_FIELD_SEPARATORS, MAX_SIGNATURE_AGE_SECONDS, MAX_SIGNATURE_PARAMETERS, MAX_SIGNED_COMPONENTS};
use crate::proof::{PROOF_BYTES, Proof, Prover};
use crate::{Keyring, Refused};

/// Why a signature is refused. The texts are for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum BadSignature {
    #[error("Signature and Signature-Input must have one hmac-sha256 signature by a key or token, with `keyid` and `created` (RFC 9421).")]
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

/// One member of `Signature-Input`.
struct Input<'a> {
    label: &'a KeyRef,
    key_id: &'a str,
    signed: &'a InnerList,
}

impl Signature {
    /// Whether a request claims to be signed.
    pub fn is_in(headers: &HeaderMap) -> bool {
        headers.contains_key(SIGNATURE_INPUT) || headers.contains_key(SIGNATURE)
    }

    /// Whether a signature of the request names a key or a token of this cluster.
    pub fn is_for(keyring: &Keyring, headers: &HeaderMap) -> bool {
        dictionary(headers, SIGNATURE_INPUT).is_some_and(|all| inputs(&all).any(|input| keyring.knows(input.key_id)))
    }

    /// Reads the signature that is meant for `keyring`. It must cover enough of the request and be valid at `now_ms`.
    pub fn read(head: &Parts, keyring: &Keyring, now_ms: u64) -> Result<Self, BadSignature> {
        let mut signature = Self::parse(&head.headers, keyring).ok_or(BadSignature::Malformed)?;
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

    /// The signature with the last line of its base. If `keyring` knows no signer it is the first readable one, whose refusal names the cause.
    fn parse(headers: &HeaderMap, keyring: &Keyring) -> Option<Self> {
        let (all, proofs) = (dictionary(headers, SIGNATURE_INPUT)?, dictionary(headers, SIGNATURE)?);
        let mut own = inputs(&all).filter(|input| keyring.knows(input.key_id));
        let signature = match (own.next(), own.next()) {
            (Some(input), None) => Self::of(&input, &proofs),
            (None, _) => inputs(&all).find_map(|input| Self::of(&input, &proofs)),
            (Some(_), Some(_)) => None,
        }?;
        // The parser also takes Base64 with spare bits set. A proof has one text only.
        field(headers, SIGNATURE)?.contains(&STANDARD.encode(signature.proof.as_bytes())).then_some(signature)
    }

    fn of(Input { label, key_id, signed }: &Input<'_>, proofs: &Dictionary) -> Option<Self> {
        let proof: [u8; PROOF_BYTES] = bytes(proofs.get(*label)?)?.try_into().ok()?;
        let is_hmac = signed.params.get("alg").is_none_or(|name| name.as_string().is_some_and(|name| name.as_str() == "hmac-sha256"));
        if !is_hmac || signed.items.len() > MAX_SIGNED_COMPONENTS || signed.params.len() > MAX_SIGNATURE_PARAMETERS {
            return None;
        }
        let names =
            signed.items.iter().map(|item| Some(item.bare_item.as_string().filter(|_| item.params.is_empty())?.as_str().to_owned()));
        let seconds = |name| signed.params.get(name).map(|value| u64::try_from(i64::from(value.as_integer()?)).ok());
        let mut canonical = ListSerializer::new();
        canonical.member(&ListEntry::InnerList((*signed).clone()));
        Some(Self {
            key_id: (*key_id).to_owned(),
            covered: names.collect::<Option<_>>()?,
            created: seconds("created")??,
            expires: seconds("expires").map_or(Some(None), |end| end.map(Some))?,
            base: format!("\"@signature-params\": {}", canonical.finish()?),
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
    if !headers.contains_key(CONTENT_DIGEST) {
        return if body.is_empty() { Ok(()) } else { Err(BadSignature::Uncovered(CONTENT_DIGEST)) };
    }
    let digests = dictionary(headers, CONTENT_DIGEST).ok_or(BadSignature::Digest)?;
    let fits = digests.iter().find_map(|(name, digest)| match name.as_str() {
        "sha-256" => Some(bytes(digest)? == Sha256::digest(body).as_slice()),
        "sha-512" => Some(bytes(digest)? == Sha512::digest(body).as_slice()),
        _ => None,
    });
    if fits == Some(true) { Ok(()) } else { Err(BadSignature::Digest) }
}

/// All lines of a header as one value.
fn field(headers: &HeaderMap, name: &str) -> Option<String> {
    let lines: Vec<_> = headers.get_all(name).iter().map(|line| line.to_str().ok().map(str::trim)).collect::<Option<_>>()?;
    (!lines.is_empty()).then(|| lines.join(", "))
}

/// A header as a dictionary of structured fields (RFC 9651).
fn dictionary(headers: &HeaderMap, name: &str) -> Option<Dictionary> {
    let text = field(headers, name).filter(|text| text.matches([' ', ',', ';']).count() <= MAX_FIELD_SEPARATORS)?;
    Parser::new(&text).parse().ok()
}

/// The members of `Signature-Input` that name their signer.
fn inputs(all: &Dictionary) -> impl Iterator<Item = Input<'_>> {
    all.iter().filter_map(|(label, member)| {
        let ListEntry::InnerList(signed) = member else { return None };
        Some(Input { label, key_id: signed.params.get("keyid")?.as_string()?.as_str(), signed })
    })
}

fn bytes(member: &ListEntry) -> Option<&[u8]> {
    let ListEntry::Item(item) = member else { return None };
    item.bare_item.as_byte_sequence()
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
        let mut signature = Signature::parse(&head.headers, &Keyring::closed(None)).unwrap();
        signature.cover(&head).unwrap();
        assert!(signature.is_made_with(&secret) && !signature.is_made_with(&secret[1..]));
        assert_eq!(Signature::read(&head, &Keyring::closed(None), 1_618_884_473_000).err(), Some(BadSignature::Uncovered("@method")));
    }

    #[test]
    fn a_quoted_value_cannot_pose_as_a_parameter() {
        let request = http::Request::get("/")
            .header(SIGNATURE_INPUT, r#"s=();keyid="k";created=2;nonce="a\";created=1\\""#)
            .header(SIGNATURE, format!("s=:{}:", STANDARD.encode([0; 32])));
        assert_eq!(Signature::parse(request.headers_ref().unwrap(), &Keyring::closed(None)).unwrap().created, 2);
    }
}
