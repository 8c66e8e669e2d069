//! The fuzz target for the files of `holdfast webhook`.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use super::cursor::Saved;
use super::signer::Signer;

/// Parses `bytes` as a cursor, as headers and as secrets. A valid cursor must survive a round trip, valid headers must not include
/// `webhook-id`, and each valid secret must yield one signature.
pub fn webhook_files(bytes: &[u8]) {
    if let Ok(saved) = Saved::read(bytes) {
        assert_eq!(Saved::read(&serde_json::to_vec(&saved).expect("a cursor is JSON")).ok(), Some(saved));
    }
    let Ok(text) = str::from_utf8(bytes) else { return };
    if let Ok(headers) = super::headers::read(text) {
        assert!(headers.values().all(http::HeaderValue::is_sensitive) && !headers.contains_key("webhook-id"));
    }
    if let Ok(signer) = Signer::new(text) {
        let secrets = text.trim_start_matches('\u{feff}').split_whitespace().count();
        assert_eq!(signer.sign("7-3", 1, b"{}").split(' ').count(), secrets);
    }
}

/// The first inputs of the fuzzer.
pub fn cursors_and_secrets() -> Vec<Vec<u8>> {
    vec![
        br#"{"cluster":"ours","index":7,"position":3}"#.to_vec(),
        b"# a\nX-Key: b\n".to_vec(),
        format!("whsec_{0}\r\n\n{0}\n", "QUJD".repeat(8)).into_bytes(),
    ]
}
