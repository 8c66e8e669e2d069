//! Fuzz targets for the input of buyers and operators. `tests/fuzz` runs them.

#[path = "../../tests/fuzz/target.rs"]
mod target;

use std::net::IpAddr;
use std::path::Path;

pub use target::Target;

use holdfast_node_access::fuzz::{access_policy, policies, signature, signatures, token, tokens};
use holdfast_node_cli::sku::fuzz as sheet_fuzz;
use holdfast_node_cli::webhook::fuzz as webhook_fuzz;
use holdfast_node_http::fuzz::{metadata, order_batch, order_body, order_head, query, request_body};
use holdfast_node_http::throttle::caller_address;
use holdfast_node_server::config::REFERENCE_FILE;
use holdfast_node_server::config::{Config, Network};

/// Everything that this crate parses.
pub const TARGETS: &[Target] = &[
    Target {
        name: "order_body",
        check: order_body,
        seeds: || {
            vec![
                ORDER.to_vec(),
                br#"{"lines":[],"buyer":"\u0062"}"#.to_vec(),
                LISTED.to_vec(),
                SEATED.to_vec(),
                with_terms("").into_bytes(),
            ]
        },
    },
    Target { name: "order_head", check: order_head, seeds: || vec![HEAD.to_vec(), HEAD_WITH_TWO_LENGTHS.to_vec(), STEP_HEAD.to_vec()] },
    Target { name: "cluster_file", check: cluster_file, seeds: || vec![REFERENCE_FILE.into()] },
    Target { name: "metadata", check: metadata, seeds: metadata_texts },
    Target { name: "order_batch", check: order_batch, seeds: batches },
    Target { name: "request_body", check: request_body, seeds: || BODIES.map(Vec::from).into() },
    Target { name: "query", check: query, seeds: || QUERIES.map(Vec::from).into() },
    Target { name: "token", check: token, seeds: tokens },
    Target { name: "signature", check: signature, seeds: signatures },
    Target { name: "access_policy", check: access_policy, seeds: policies },
    Target {
        name: "forwarded_for",
        check: forwarded_for,
        seeds: || vec![b"192.0.2.9, [2001:db8::1]:80\n::ffff:10.0.0.2,10.0.0.3:443".to_vec()],
    },
    Target { name: "certificate", check: certificate, seeds: || vec![CERTIFICATE.to_vec()] },
    Target { name: "sheet", check: sheet_fuzz::sheet, seeds: sheet_fuzz::sheets },
    Target { name: "webhook_files", check: webhook_fuzz::webhook_files, seeds: webhook_fuzz::cursors_and_secrets },
];

const ORDER: &[u8] = br#"{"buyer":"ann","lines":[{"sku":"tee-m","quantity":2},{"sku":"tee-l","quantity":1}],"confirm":true}"#;
const HEAD: &[u8] = b"POST /v1/orders HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: 12\r\n\
    Idempotency-Key: \"k\"\r\nApply-Before: 17\r\nConnection: keep-alive\r\nAccept: */*\r\n\r\n";
/// Serde would accept this as an order; the contract does not.
const LISTED: &[u8] = br#"["ann",[["tee-m",2]],true]"#;
/// The head of a confirm, which the fast path also reads.
const STEP_HEAD: &[u8] = b"POST /v1/orders/abc/confirm HTTP/1.1\r\nHost: x\r\nApply-Before: 17\r\n\r\n";

/// Two different lengths: readers may disagree about where the request ends.
const HEAD_WITH_TWO_LENGTHS: &[u8] = b"POST /v1/orders HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: 12\r\n\
    Content-Length: 13\r\nIdempotency-Key: k\r\n\r\n";

const METADATA: &str = r#"{"b":[1.5e3,-0,null,{"$serde_json::private::RawValue":"[1]"}], "a":"\u00fc\n","b":{"c":[[true]]}}"#;
const BODIES: [&str; 15] = [
    r#"{"rows":[{"name":"A-12","seats":["7","8"],"at":[[0,0],[30,-5]]},{"name":"A","seats":["12-9"]}]}"#,
    r#"{"sku":"ice","plan":"000102030405060708090a0b0c0d0e0f","stops":["Bonn","Essen"]}"#,
    r#"{"block":["A-12-7"],"reason":"camera"}"#,
    r#"{"lines":[{"sku":"hall","quantity":1,"seats":["A-12-7"]}],"any_age":true}"#,
    r#"{"sku":"tee","stock":5,"title":"T","opens_at":"2026-11-20T12:00:00Z","per_buyer_limit":2.0}"#,
    r#"{"opens_at":null,"hold_ttl_ms":1000}"#,
    r#"{"delta":-5,"reason":"broken","reference":"R"}"#,
    r#"{"buyer":{"orders":1,"seconds":9},"key":null,"standing":{"tee":3,"hat":null}}"#,
    r#"{"mode":"keys","refuse_buyers":["eve"],"accept_buyers":["ann"]}"#,
    r#"{"name":"ops","role":"operator"}"#,
    r#"{"weight":3}"#,
    r#"{"lines":[{"sku":"tee","quantity":1}]}"#,
    r#"{"buyer":"ann","quantity":1,"choices":["shoe-42","shoe-43"]}"#,
    r#"{"sku":"tour","kind":"sale","presales":[{"name":"fans","opens_at":"2026-11-18T12:00:00Z","up_to":9.0}],"any_name":true}"#,
    r#"{"sale":null,"presales":null}"#,
];
const QUERIES: [&str; 5] = [
    "from=Bonn&to=K%C3%B6ln&blocked=true",
    "sale=tour&kind=goods",
    "buyer=a+b%40c&status=held&limit=40.0&_=1",
    "from=7&cursor=12",
    "may_lack_orders=true",
];
const SEATED: &[u8] =
    br#"{"buyer":"ann","lines":[{"sku":"ice","quantity":2,"seats":["A-1","A-2"],"from":"Bonn","to":null},{"sku":"t","quantity":1,"apart":true}]}"#;
/// The parts of a certificate up to its subject.
const CERTIFICATE: &[u8] =
    b"\x30\x81\x30\x30\x2e\xa0\x01\x02\x02\x01\x01\x30\x00\x30\x00\x30\x20\x17\x0d260101000000Z\x18\x0f20560101000000Z\x30\x00";

fn with_terms(key: &str) -> String {
    format!(
        r#"{{{key}"buyer":"ann","lines":[{{"sku":"tee","quantity":1}}],"hold_ttl_ms":9,"reference":"R","presale":"p","metadata":{METADATA}}}"#
    )
}

fn metadata_texts() -> Vec<Vec<u8>> {
    let deep = format!(r#"{{"a":{}{}}}"#, "[".repeat(123), "]".repeat(123));
    let long = format!(r#"{{"a":["{}"],"b":1}}"#, "x".repeat(1_008));
    [METADATA.to_owned(), deep, long].map(String::into_bytes).into()
}

fn batches() -> Vec<Vec<u8>> {
    let order = with_terms(r#""idempotency_key":"k","#);
    [format!(r#"{{"orders":[{order}]}}"#), format!(r#" {{"\u006frders" : [0,{},{order}] }}"#, order.replace("tee", "hat"))]
        .map(String::into_bytes)
        .into()
}

/// The input has the lines of `X-Forwarded-For`. They count only behind a trusted proxy, and never before the first address that is not one.
fn forwarded_for(bytes: &[u8]) {
    let trusted = [Network::try_from("10.0.0.0/24".to_owned()).expect("a network")];
    let (proxy, stranger) = (IpAddr::from([10, 0, 0, 1]), IpAddr::from([192, 0, 2, 1]));
    let caller = |peer, lines: &[u8]| caller_address(&trusted, peer, lines.split(|byte| *byte == b'\n'), || ());
    assert_eq!(caller(stranger, bytes), stranger);
    assert_eq!(caller(proxy, &[bytes, b", 192.0.2.1, 10.0.0.2"].concat()), stranger);
    if let IpAddr::V6(network) = caller(proxy, bytes) {
        assert!(network.to_bits().trailing_zeros() >= 64);
    }
}

/// A certificate is damaged, or it has the same dates whatever follows it.
fn certificate(der: &[u8]) {
    if let Some(dates) = holdfast_node_listen::validity(der) {
        assert_eq!(holdfast_node_listen::validity(&[der, der].concat()), Some(dates));
    }
}

/// A file is a valid configuration, or is refused with one sentence.
fn cluster_file(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    if let Err(error) = Config::parse(Path::new("cluster.toml"), text) {
        let sentence = error.to_string();
        assert!(sentence.starts_with("cluster.toml") && sentence.lines().count() == 1, "{sentence:?}");
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_seed_of_a_certificate_has_dates() {
        assert!(holdfast_node_listen::validity(super::CERTIFICATE).is_some());
    }

    #[test]
    fn any_bytes_are_read_or_refused() {
        super::target::hold(super::TARGETS);
    }
}
