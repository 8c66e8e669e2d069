//! Writes requests directly into a reused buffer: on a shared machine, the generator takes processor time from the nodes.
//!
//! `host` is the text of a [`Head`](super::target::Head), which may have a second header line.

use holdfast_api::{Paid, PaidLine, paths};

/// Generates unique buyer names and idempotency keys. Each consists of a letter, `prefix` and the order's number.
#[derive(Clone, Debug)]
pub(super) struct Names {
    /// For example `4f1c09aa-3-`: the run's random id, and a number that no other thread or measurement has.
    prefix: Box<[u8]>,
}

impl Names {
    pub(super) fn new(run: &str, block: u64) -> Self {
        Self { prefix: format!("{run}-{block}-").into_bytes().into() }
    }

    /// Buyer of order `number`.
    pub(super) fn buyer(&self, number: u64) -> String {
        format!("b{}{number}", String::from_utf8_lossy(&self.prefix))
    }

    /// Idempotency key of order `number`.
    pub(super) fn key(&self, number: u64) -> String {
        format!("k{}{number}", String::from_utf8_lossy(&self.prefix))
    }
}

/// The text of a UUID.
pub(super) type Uuid = [u8; 36];

/// Makes UUIDs that look random, so that they spread over the nodes' indexes as a shop's do. The same number always gives the same UUID.
#[derive(Clone, Copy, Debug)]
pub(super) struct Uuids([u64; 2]);

impl Uuids {
    pub(super) fn random() -> Self {
        Self([rand::random(), rand::random()])
    }

    pub(super) fn get(self, number: u64) -> Uuid {
        // SplitMix64, once for each half.
        let [high, low] = self.0.map(|seed| {
            let bits = seed.wrapping_add(number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
            let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
            bits ^ (bits >> 31)
        });
        let (mut bits, mut text) = (u128::from(high) << 64 | u128::from(low), *b"xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx");
        for digit in text.iter_mut().filter(|digit| **digit == b'x') {
            *digit = b"0123456789abcdef"[(bits & 15) as usize];
            bits >>= 4;
        }
        text
    }
}

/// The metadata of a purchase.
pub(super) const METADATA: &str = r#"{"channel":"web","price":12900}"#;

/// Writes `POST /v1/orders` for one unit, with a reference and metadata.
pub(super) fn checkout(out: &mut Vec<u8>, host: &str, key: &Uuid, buyer: &Uuid, sku: &str) {
    append(out, &[b"POST /v1/orders HTTP/1.1\r\nHost: ", host.as_bytes(), b"\r\nIdempotency-Key: ", key]);
    json(out, &checkout_fields(b"{", key, buyer, sku));
}

/// Returns the pieces of a hold's JSON body. `start` precedes the `buyer` field: it is `{`, unless the caller has written other fields
/// first.
fn checkout_fields<'a>(start: &'a [u8], key: &'a Uuid, buyer: &'a Uuid, sku: &'a str) -> [&'a [u8]; 10] {
    let (reference, rest) = (br#"","quantity":1}],"reference":"WEB-"#, br#"","metadata":"#);
    [start, br#""buyer":""#, buyer, br#"","lines":[{"sku":""#, sku.as_bytes(), reference, &key[..13], rest, METADATA.as_bytes(), b"}"]
}

/// Writes a joined request with a [`checkout`] for each idempotency key and buyer. `list` is scratch space.
pub(super) fn checkouts(out: &mut Vec<u8>, list: &mut Vec<u8>, host: &str, sku: &str, names: impl Iterator<Item = [Uuid; 2]>) {
    list.clear();
    for [key, buyer] in names {
        append(list, &[br#",{"idempotency_key":""#, &key]);
        append(list, &checkout_fields(b"\",", &key, &buyer, sku));
    }
    joined(out, host, paths::ORDERS_BATCH, br#"{"joined":true,"orders":["#, list);
}

/// What a buyer pays for one unit of `sku`: its price, and a fee.
pub(super) fn paid(sku: &str) -> Paid {
    Paid::new(13_150, vec![PaidLine::new(sku, 1, 12_900)])
}

/// Writes a joined request with a [`payment`] for each order. `list` is scratch space, and `more` has further fields, each after a comma.
pub(super) fn payments<'a>(out: &mut Vec<u8>, list: &mut Vec<u8>, host: &str, more: &str, payments: impl Iterator<Item = (&'a str, Uuid)>) {
    list.clear();
    for (order, id) in payments {
        append(list, &[br#",{"id":""#, order.as_bytes(), br#"","payment":"pi_"#, &id, b"\"", more.as_bytes(), b"}"]);
    }
    joined(out, host, paths::ORDERS_CONFIRMS, br#"{"confirms":["#, list);
}

/// Writes a `POST` whose body is `start`, the items of `list`, and `]}`. Each item starts with a comma, and the first comma is dropped.
fn joined(out: &mut Vec<u8>, host: &str, path: &str, start: &[u8], list: &[u8]) {
    append(out, &[b"POST ", path.as_bytes(), b" HTTP/1.1\r\nHost: ", host.as_bytes()]);
    json(out, &[start, list.get(1..).unwrap_or_default(), b"]}"]);
}

/// Writes the confirm of `order` with a payment id.
pub(super) fn payment(out: &mut Vec<u8>, host: &str, order: &str, id: &Uuid) {
    append(out, &[b"POST /v1/orders/", order.as_bytes(), b"/confirm HTTP/1.1\r\nHost: ", host.as_bytes()]);
    json(out, &[br#"{"payment":"pi_"#, id, br#""}"#]);
}

/// Ends the head of a request, and writes its body.
fn json(out: &mut Vec<u8>, body: &[&[u8]]) {
    let length = Decimal::of(body.iter().map(|part| part.len() as u64).sum());
    append(out, &[b"\r\nContent-Type: application/json\r\nContent-Length: ", length.bytes(), b"\r\n\r\n"]);
    append(out, body);
}

fn append(out: &mut Vec<u8>, parts: &[&[u8]]) {
    for part in parts {
        out.extend_from_slice(part);
    }
}

/// Writes `POST /v1/orders` for one unit.
pub(super) fn order(out: &mut Vec<u8>, host: &str, names: &Names, number: u64, sku: &str) {
    let number = Decimal::of(number);
    let name = names.prefix.len() + number.bytes().len();
    let length = r#"{"buyer":"b","lines":[{"sku":"","quantity":1}]}"#.len() + name + sku.len();
    out.extend_from_slice(b"POST /v1/orders HTTP/1.1\r\nHost: ");
    out.extend_from_slice(host.as_bytes());
    out.extend_from_slice(b"\r\nContent-Type: application/json\r\nIdempotency-Key: k");
    out.extend_from_slice(&names.prefix);
    out.extend_from_slice(number.bytes());
    out.extend_from_slice(b"\r\nContent-Length: ");
    out.extend_from_slice(Decimal::of(length as u64).bytes());
    out.extend_from_slice(b"\r\n\r\n{");
    buyer_and_line(out, names, &number, sku);
}

/// Writes `POST /v1/orders/batch` with the orders `first` … `first + count − 1`.
pub(super) fn batch(out: &mut Vec<u8>, host: &str, names: &Names, first: u64, count: u64, sku: &str) {
    let mut body = Vec::with_capacity(usize::try_from(count).unwrap_or(0) * 128);
    body.extend_from_slice(br#"{"orders":["#);
    for number in first..first + count {
        let number = Decimal::of(number);
        if body.last() == Some(&b'}') {
            body.push(b',');
        }
        body.extend_from_slice(br#"{"idempotency_key":"k"#);
        body.extend_from_slice(&names.prefix);
        body.extend_from_slice(number.bytes());
        body.extend_from_slice(br#"","#);
        buyer_and_line(&mut body, names, &number, sku);
    }
    body.extend_from_slice(b"]}");
    let head = format!(
        "POST {} HTTP/1.1\r\nHost: {host}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n",
        paths::ORDERS_BATCH,
        body.len()
    );
    out.extend_from_slice(head.as_bytes());
    out.extend_from_slice(&body);
}

/// Writes a request without a body.
pub(super) fn bare(out: &mut Vec<u8>, host: &str, method: &str, target: &str) {
    for part in [method, " ", target, " HTTP/1.1\r\nHost: ", host] {
        out.extend_from_slice(part.as_bytes());
    }
    out.extend_from_slice(if method == "GET" { b"\r\n\r\n" } else { b"\r\nContent-Length: 0\r\n\r\n" });
}

/// Writes the rest of an order's JSON, from its buyer on.
fn buyer_and_line(out: &mut Vec<u8>, names: &Names, number: &Decimal, sku: &str) {
    out.extend_from_slice(br#""buyer":"b"#);
    out.extend_from_slice(&names.prefix);
    out.extend_from_slice(number.bytes());
    out.extend_from_slice(br#"","lines":[{"sku":""#);
    out.extend_from_slice(sku.as_bytes());
    out.extend_from_slice(br#"","quantity":1}]}"#);
}

/// Decimal digits of a number, without the cost of `format!`.
struct Decimal {
    digits: [u8; 20],
    from: usize,
}

impl Decimal {
    fn of(mut number: u64) -> Self {
        let (mut digits, mut from) = ([b'0'; 20], 20);
        loop {
            from -= 1;
            digits[from] = b'0' + (number % 10) as u8;
            number /= 10;
            if number == 0 {
                return Self { digits, from };
            }
        }
    }

    fn bytes(&self) -> &[u8] {
        &self.digits[self.from..]
    }
}

#[cfg(test)]
mod tests {
    use holdfast_api::{NewOrder, NewOrders};

    use super::*;

    fn body(request: &[u8]) -> &[u8] {
        let head = request.windows(4).position(|four| four == b"\r\n\r\n").unwrap() + 4;
        let text = std::str::from_utf8(&request[..head]).unwrap();
        let length: usize = text.split("Content-Length: ").nth(1).unwrap().lines().next().unwrap().parse().unwrap();
        assert_eq!(length, request.len() - head, "{text}");
        &request[head..]
    }

    #[test]
    fn an_order_is_one_of_the_contract_and_as_long_as_it_says() {
        let names = Names::new("run", 7);
        for number in [0, 9, 10, 12_345, u64::MAX] {
            let mut out = Vec::new();
            order(&mut out, "127.0.0.1:7110", &names, number, "bench-x");
            let order: NewOrder<'_> = serde_json::from_slice(body(&out)).unwrap();
            assert_eq!((order.buyer.as_ref(), order.lines[0].sku.as_ref(), order.lines[0].quantity), (&*names.buyer(number), "bench-x", 1));
            assert!(String::from_utf8_lossy(&out).contains(&format!("Idempotency-Key: {}\r\n", names.key(number))));
        }
    }

    #[test]
    fn uuids_differ_from_their_first_digits_on() {
        let (one, other) = (Uuids([1, 2]), Uuids([3, 4]));
        let all = (0..10_000).flat_map(|number| [one.get(number), other.get(number)]);
        assert_eq!(all.map(|uuid| uuid[..13].to_vec()).collect::<std::collections::BTreeSet<_>>().len(), 20_000);
    }

    #[test]
    fn a_batch_is_one_of_the_contract() {
        let (names, mut out) = (Names::new("run", 7), Vec::new());
        batch(&mut out, "h", &names, 5, 3, "s");
        let batch: NewOrders<'_> = serde_json::from_slice(body(&out)).unwrap();
        let keys: Vec<_> = batch.orders.iter().map(|order| order.idempotency_key.as_ref()).collect();
        assert_eq!(keys, ["krun-7-5", "krun-7-6", "krun-7-7"]);
    }
}
