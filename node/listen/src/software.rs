//! Tells client programs apart by their first bytes, before a handshake or a request has cost anything.
//!
//! A crowd uses a few browsers. A shop's SDK, a proxy and a health check use other TLS libraries and other names. A client can imitate any
//! program, so the result only chooses a queue, and grants no right.

use std::hash::{DefaultHasher, Hasher as _};

/// The first byte of a TLS connection: the record type `handshake`. No HTTP request starts with it.
pub(crate) const HANDSHAKE: u8 = 22;
/// The TLS extension that lists a client's application protocols.
const ALPN: [u8; 2] = [0, 16];

/// A hash of what all connections of one program have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Software(pub(crate) u64);

impl Software {
    /// That of a client that has sent too little, or nonsense.
    pub(crate) const UNKNOWN: Self = Self(0);

    /// Returns `None` if the first bytes of a connection do not tell yet.
    pub(crate) fn of(bytes: &[u8]) -> Option<Self> {
        let mut hasher = DefaultHasher::new();
        if *bytes.first()? == HANDSHAKE {
            hash_hello(bytes, &mut hasher)?;
        } else {
            hasher.write(product(bytes)?);
        }
        Some(Self(hasher.finish()))
    }
}

/// Hashes the cipher suites and the application protocols of a TLS hello (RFC 8446, section 4.1.2).
fn hash_hello(hello: &[u8], hasher: &mut DefaultHasher) -> Option<()> {
    // After the heads of record and message, the version and the random bytes.
    let mut rest = hello.get(5 + 4 + 2 + 32..)?;
    let _session = take_vector(&mut rest, 1)?;
    // Browsers add a random suite of the form 0x?A?A to each hello (RFC 8701).
    take_vector(&mut rest, 2)?.chunks(2).filter(|suite| suite.iter().any(|byte| byte % 16 != 10)).for_each(|suite| hasher.write(suite));
    let _compression = take_vector(&mut rest, 1)?;
    let mut extensions = take_vector(&mut rest, 2)?;
    while let Some(kind) = extensions.split_off(..2) {
        let content = take_vector(&mut extensions, 2)?;
        if kind == ALPN {
            hasher.write(content);
        }
    }
    Some(())
}

/// Removes a length of `width` bytes from the start of `bytes`, and then that many bytes, which it returns.
fn take_vector<'a>(bytes: &mut &'a [u8], width: usize) -> Option<&'a [u8]> {
    let length = bytes.split_off(..width)?.iter().fold(0, |length, byte| length << 8 | usize::from(*byte));
    bytes.split_off(..length)
}

/// The first word of `User-Agent`, which is `Mozilla` in every browser. Empty if a complete head has none.
fn product(request: &[u8]) -> Option<&[u8]> {
    let line = lines(request).find(|line| line.is_empty() || value_of(line, "user-agent:").is_some())?;
    value_of(line, "user-agent:").unwrap_or_default().split(|byte| b"/ ".contains(byte)).next()
}

/// Whether a proxy has passed this request on.
pub(crate) fn is_forwarded(request: &[u8]) -> bool {
    let mut head = lines(request).take_while(|line| !line.is_empty());
    head.any(|line| ["x-forwarded-for:", "forwarded:", "via:"].iter().any(|name| value_of(line, name).is_some()))
}

/// The complete lines, without their ends.
fn lines(request: &[u8]) -> impl Iterator<Item = &[u8]> {
    request.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n")).map(<[u8]>::trim_ascii_end)
}

fn value_of<'a>(line: &'a [u8], name: &str) -> Option<&'a [u8]> {
    let (start, value) = line.split_at_checked(name.len())?;
    start.eq_ignore_ascii_case(name.as_bytes()).then(|| value.trim_ascii())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn hello(protocols: &[&str]) -> Vec<u8> {
        let builder = rustls::ClientConfig::builder_with_provider(crate::tls::pair::provider()).with_safe_default_protocol_versions();
        let mut settings = builder.unwrap().with_root_certificates(rustls::RootCertStore::empty()).with_no_client_auth();
        settings.alpn_protocols = protocols.iter().map(|name| name.as_bytes().into()).collect();
        let mut bytes = Vec::new();
        rustls::ClientConnection::new(Arc::new(settings), "shop".try_into().unwrap()).unwrap().write_tls(&mut bytes).unwrap();
        bytes
    }

    #[test]
    fn the_hellos_of_one_program_are_alike_whatever_is_random_in_them() {
        let with_first_suite = |suite: [u8; 2]| {
            let mut bytes = hello(&["h2", "http/1.1"]);
            let at = 44 + usize::from(bytes[43]) + 2;
            bytes[at..at + 2].copy_from_slice(&suite);
            Software::of(&bytes).unwrap()
        };
        assert_eq!(with_first_suite([0x0A, 0x0A]), with_first_suite([0xDA, 0xDA]));
        assert_ne!(with_first_suite([0x0A, 0x0A]), with_first_suite([0xC0, 0x0A]));
        assert_ne!(Software::of(&hello(&[])), Software::of(&hello(&["http/1.1"])));
    }

    #[test]
    fn a_cut_hello_tells_nothing_and_a_damaged_one_does_no_harm() {
        let whole = hello(&["h2"]);
        for at in 0..whole.len() {
            assert_eq!(Software::of(&whole[..at]), None);
            let mut damaged = whole.clone();
            damaged[at] = 0xFF;
            let _any = Software::of(&damaged);
        }
    }

    #[test]
    fn a_plain_request_is_known_by_its_head() {
        let of = |headers: &str| Software::of(format!("GET / HTTP/1.1\r\n{headers}").as_bytes());
        assert_eq!(of("User-Agent: Mozilla/5.0 (X11)\r\n").unwrap(), of("Host: a\r\nuser-agent:Mozilla/4.0\r\n\r\n").unwrap());
        assert_ne!(of("User-Agent: Mozilla/5.0\r\n").unwrap(), of("User-Agent: node\r\n").unwrap());
        assert_eq!(of("\r\nUser-Agent: in the body\r\n").unwrap(), of("Host: a\r\n\r\n").unwrap());
        assert_eq!([of("Host: a\r\n"), of("User-Agent: Moz")], [None, None]);
        assert!(is_forwarded(b"GET / HTTP/1.1\r\nX-Forwarded-For: ::1\r\n\r\n") && !is_forwarded(b"GET / HTTP/1.1\r\n\r\nVia: x\r\n"));
    }
}
