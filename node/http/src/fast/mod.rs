//! The fast path serves three frequent requests without hyper or the router: a single new order, a single step such as a confirm, and the
//! availability of a SKU. It does not serve joined calls, which busy SDKs send: those go through the router to `orders/batch.rs` and
//! `orders/confirms.rs`.
//!
//! The fast path accepts only plain and valid HTTP/1.1 requests:
//!
//! * a new order needs `Content-Length`, one idempotency key, and a valid body with known SKUs;
//! * a step needs a valid order id, and no body unless it is a confirm;
//! * an availability request needs a known SKU that is neither a sale nor a train, and no query.
//!
//! All other requests go to the ordinary handlers [`create`], [`transition`] and [`availability`], so only those report invalid requests. A
//! test compares the responses of both paths.

pub(crate) mod plain_head;

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;

use axum::response::Response;
use bytes::Bytes;
use holdfast_api::{AvailabilityInfo, headers as names, paths};
use holdfast_inventory::{OrderRef, SkuId, Stamp};
use holdfast_node_listen::limits::{FAST_PATH_BYTES, MAX_PLAIN_HEAD_BYTES};
use holdfast_node_listen::{FastPath, Length, Parsed, Throttled, note_shop, put_date, put_head, put_request_id, put_status, set_urgent};
use http::response::Parts;
use http_body_util::BodyExt;
use tokio::time::Instant;

use self::plain_head::Read;
use crate::app::App;
use crate::app::sku_names::Names;
use crate::availability::{self, READ_AVAILABILITY};
use crate::digits::put_number;
use crate::gate::{Caller, Gate, Limited};
use crate::orders::create::{self, Accepted, Placed};
use crate::orders::order_json::OrderView;
use crate::orders::placing::Prepared;
use crate::orders::step::{Step, StepBody, Stepped};
use crate::orders::{CREATE_ORDER, reply, step_body, transition};
use crate::port::Port;
use crate::readers::Readers;
use crate::reply::{NO_STORE, Reply, reroute};
use crate::request::deadline::Deadline;
use crate::spec as calls;

/// The HTTP request line of a request that creates an order.
pub(crate) const REQUEST_LINE: &[u8] = b"POST /v1/orders HTTP/1.1\r\n";

/// Prefix of the request line of a step, such as a confirm.
pub(crate) const STEP_UNDER: &[u8] = b"POST /v1/orders/";

/// Prefix of the request line that reads a SKU's availability.
pub(crate) const AVAILABILITY_UNDER: &[u8] = b"GET /v1/skus/";
const AVAILABILITY: &str = "availability";

/// The fast path of one node.
pub struct FastOrders<P> {
    gate: Arc<Gate<P>>,
    /// Queues the fast path's reads, so that orders go first. The router has a separate queue, so its expensive reads do not delay these.
    readers: Arc<Readers>,
}

impl<P> FastOrders<P> {
    /// Creates a fast path whose requests `gate` authorizes.
    pub fn new(gate: &Arc<Gate<P>>) -> Self {
        Self { gate: Arc::clone(gate), readers: Arc::new(Readers::new()) }
    }
}

impl<P> Clone for FastOrders<P> {
    fn clone(&self) -> Self {
        Self { gate: Arc::clone(&self.gate), readers: Arc::clone(&self.readers) }
    }
}

/// A valid request that the gate has admitted.
pub struct FastRequest<P> {
    caller: Caller<P>,
    call: Call,
    /// Whether the proxy asks for a redirect if this node cannot sell. See [`reroute::is_wanted`].
    reroutes: bool,
}

#[allow(clippy::large_enum_variant, reason = "nearly all are orders, which would each be allocated once more")]
enum Call {
    Order(Prepared, Option<Box<Limited>>),
    Step { order: OrderRef, step: Step, deadline: Deadline, body: StepBody },
    Availability(SkuId),
}

/// The answer to a [`FastRequest`].
pub struct FastAnswer<P>(Caller<P>, Kind);

enum Kind {
    /// A new order and its id.
    Accepted(Accepted, String),
    /// An order after a step, and its id.
    Stepped(Stepped, String),
    /// The availability of a SKU.
    Availability(AvailabilityInfo),
    /// A problem. Once a sale is sold out, most answers are problems.
    Refused(Reply),
    /// Any other answer, as its handler made it.
    Other(Box<Parts>, Bytes),
}

impl Kind {
    fn rerouted() -> Self {
        Self::Other(Box::new(reroute::redirect().into_parts().0), Bytes::new())
    }
}

impl<P: Port> FastPath for FastOrders<P> {
    /// Boxed, because it passes through many calls, and each would copy it.
    type Request = Box<FastRequest<P>>;
    type Answer = FastAnswer<P>;

    fn parse(&self, bytes: &[u8]) -> Parsed<Box<FastRequest<P>>> {
        // If parsing panics, leave the request to the ordinary handler. If that panics too, it catches the panic and answers `internal`.
        catch_unwind(AssertUnwindSafe(|| self.read(bytes))).unwrap_or(Parsed::NotFast)
    }

    async fn answer(&self, request: Box<FastRequest<P>>) -> FastAnswer<P> {
        let FastRequest { mut caller, call, reroutes } = *request;
        set_urgent(matches!(call, Call::Step { .. }));
        if matches!(call, Call::Step { step: Step::Confirm, .. }) {
            note_shop();
        }
        if reroutes && self.gate.turn_away_if_stranded() {
            return FastAnswer(caller, Kind::rerouted());
        }
        if let Err(reply) = caller.begin() {
            let refused = Kind::Refused(caller.finish(reply));
            return FastAnswer(caller, refused);
        }
        let began = (!matches!(call, Call::Availability(_))).then(Instant::now);
        let answer = match caller.caught(pin!(run(&caller, call, &self.readers))).await.unwrap_or_else(Kind::Refused) {
            Kind::Refused(reply) if reroutes && reply.is_not_selling => Kind::rerouted(),
            answer => answer,
        };
        if let Some(began) = began {
            caller.metrics.request_seconds.record(began.elapsed());
        }
        FastAnswer(caller, answer)
    }

    fn throttled(&self, FastAnswer(caller, kind): &FastAnswer<P>) -> Option<Throttled> {
        if let Kind::Refused(reply) = kind { caller.throttled(reply) } else { None }
    }

    fn write(&self, FastAnswer(caller, kind): FastAnswer<P>, last: bool, out: &mut Vec<u8>) {
        let start = out.len();
        let written = catch_unwind(AssertUnwindSafe(|| match &kind {
            Kind::Accepted(accepted, id) => write_accepted(&caller, accepted, id, last, out),
            Kind::Stepped(stepped, id) => write_stepped(&caller, stepped, id, last, out),
            Kind::Availability(availability) => write_availability(availability, last, out),
            Kind::Refused(reply) => write_refused(reply, last, out),
            Kind::Other(head, body) => {
                put_head(head, Length::Of(body.len()), last, out);
                out.extend_from_slice(body);
            }
        }));
        if written.is_err() {
            // Writing the response panicked, so send `internal` instead. An order may have been placed, and the client gets it by retrying.
            let reply = caller.finish(Reply::internal());
            out.truncate(start);
            write_refused(&reply, last, out);
        }
    }
}

thread_local! {
    static BODY: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

impl<P: Port> FastOrders<P> {
    fn read(&self, bytes: &[u8]) -> Parsed<Box<FastRequest<P>>> {
        match bytes.first() {
            Some(b'G') => self.read_availability(bytes),
            _ if bytes.starts_with(STEP_UNDER) => self.read_step(bytes),
            _ => self.read_order(bytes),
        }
    }

    fn read_order(&self, bytes: &[u8]) -> Parsed<Box<FastRequest<P>>> {
        let head = match plain_head::read(bytes, REQUEST_LINE) {
            Read::Incomplete => return Parsed::Incomplete,
            Read::NotPlain => return Parsed::NotFast,
            Read::Plain(head) => head,
        };
        let end = head.bytes + head.length;
        if self.is_too_long(head.bytes, head.length) {
            return Parsed::NotFast;
        }
        let Some(content) = bytes.get(head.bytes..end) else { return Parsed::Incomplete };
        self.let_in(&CREATE_ORDER, head.host, head.authorization, head.reroutes, end, |app| {
            let deadline = app.deadline(head.apply_before).ok()?;
            // Validate by the rules of the api listener (`Listener::Both`). An order that only the admin listener allows fails here, and so
            // goes to the ordinary handler.
            let prepared = create::prepare(app, crate::spec::Listener::Both, content, &head.key, deadline).ok()?;
            Some(Call::Order(prepared, app.limited(|name| plain_head::lines(&bytes[..head.bytes], name))))
        })
    }

    fn read_step(&self, bytes: &[u8]) -> Parsed<Box<FastRequest<P>>> {
        let head = match plain_head::read_short(bytes, STEP_UNDER) {
            Read::Incomplete => return Parsed::Incomplete,
            Read::NotPlain => return Parsed::NotFast,
            Read::Plain(head) => head,
        };
        let end = head.bytes + head.length;
        let Some(step) = Step::named(head.action).filter(|step| head.length == 0 || *step == Step::Confirm) else { return Parsed::NotFast };
        if self.is_too_long(head.bytes, head.length) {
            return Parsed::NotFast;
        }
        let Some(content) = bytes.get(head.bytes..end) else { return Parsed::Incomplete };
        self.let_in(step.call(), head.host, head.authorization, head.reroutes, end, |app| {
            let (deadline, body) = (app.deadline(head.apply_before).ok()?, step_body::parse_confirm(content).ok()?);
            Some(Call::Step { order: reply::named(app, head.subject).ok()?, step, deadline, body })
        })
    }

    fn is_too_long(&self, head: usize, body: usize) -> bool {
        head > MAX_PLAIN_HEAD_BYTES || body > self.gate.limits().max_body_bytes || head + body > FAST_PATH_BYTES
    }

    fn read_availability(&self, bytes: &[u8]) -> Parsed<Box<FastRequest<P>>> {
        let head = match plain_head::read_short(bytes, AVAILABILITY_UNDER) {
            Read::Incomplete => return Parsed::Incomplete,
            Read::NotPlain => return Parsed::NotFast,
            Read::Plain(head) => head,
        };
        if head.action != AVAILABILITY || head.length > 0 || head.bytes > MAX_PLAIN_HEAD_BYTES {
            return Parsed::NotFast;
        }
        // Leave a URL with a query string to the ordinary handler. An unknown SKU goes there too, because refusing it needs a read index.
        let Some(name) = paths::decode(head.subject).filter(|_| !head.subject.contains(['?', '#'])) else { return Parsed::NotFast };
        self.let_in(&READ_AVAILABILITY, head.host, head.authorization, false, head.bytes, |app| {
            let sku = app.names.id(&name, &app.port)?;
            // Leave expensive reads to the ordinary handler, which coalesces them.
            availability::is_cheap(&app.port.inventory(), sku).then_some(Call::Availability(sku))
        })
    }

    /// Accepts a request of `end` bytes if the gate admits it and `read` can parse it. Otherwise the ordinary handler gets it, and reports
    /// the error.
    fn let_in(
        &self,
        call: &'static calls::Call,
        host: &[u8],
        authorization: Option<&[u8]>,
        reroutes: bool,
        end: usize,
        read: impl FnOnce(&Caller<P>) -> Option<Call>,
    ) -> Parsed<Box<FastRequest<P>>> {
        if !self.gate.answers_to(host) {
            return Parsed::NotFast;
        }
        let Ok(caller) = self.gate.admit(call, authorization) else { return Parsed::NotFast };
        if caller.port.restores().is_catching_up() {
            return Parsed::NotFast;
        }
        match read(&caller) {
            Some(call) => Parsed::Complete(Box::new(FastRequest { caller, call, reroutes }), end),
            None => Parsed::NotFast,
        }
    }
}

async fn run<P: Port>(caller: &Caller<P>, call: Call, readers: &Readers) -> Kind {
    let answer = match call {
        Call::Order(prepared, limited) => {
            let placed = create::place(caller, prepared, limited.as_deref()).await;
            of_placed(caller, placed).await
        }
        Call::Step { order, step, deadline, body } => take(caller, order, step, deadline, &body).await,
        // Boxed, because this large future would otherwise enlarge the future of `run` for every order too.
        Call::Availability(sku) => Box::pin(readers.in_turns(availability::local(caller, sku))).await.map(Kind::Availability),
    };
    answer.unwrap_or_else(|reply| Kind::Refused(caller.finish(reply)))
}

async fn of_placed<P: Port>(caller: &Caller<P>, placed: Result<Placed, Reply>) -> Result<Kind, Reply> {
    create::count(caller, placed.as_ref().map(Placed::origin));
    match placed? {
        Placed::Accepted(accepted) => accepted.id(caller).map(|id| Kind::Accepted(accepted, id)),
        Placed::Replayed(found, refund) => Ok(collected(reply::replayed(caller, &found, refund.as_deref())?).await),
    }
}

async fn take<P: Port>(caller: &Caller<P>, order: OrderRef, step: Step, deadline: Deadline, body: &StepBody) -> Result<Kind, Reply> {
    let stepped = transition::take(caller, order, deadline, step, body).await;
    transition::count(caller, stepped.as_ref());
    let id = caller.id_codec()?.order_id(order);
    Ok(Kind::Stepped(stepped?, id))
}

fn write_accepted<P: Port>(app: &App<P>, accepted: &Accepted, id: &str, last: bool, out: &mut Vec<u8>) {
    let view = accepted.view(app, id);
    let names = app.names.sold(view.lines, view.seats, || app.port.inventory());
    write_order(&view, &names, view.created, last, out, |out| {
        out.extend_from_slice(b"HTTP/1.1 201 Created\r\nlocation: /v1/orders/");
        out.extend_from_slice(id.as_bytes());
        if let Some(allowance) = accepted.allowance {
            allowance.write_head(out);
        }
    });
}

fn write_stepped<P: Port>(app: &App<P>, stepped: &Stepped, id: &str, last: bool, out: &mut Vec<u8>) {
    let view = reply::view_stepped(app, id, stepped);
    let names = view.names(app);
    write_order(&view, &names, stepped.stamp, last, out, |out| out.extend_from_slice(b"HTTP/1.1 200 OK"));
}

/// Appends an answer with an order. `write_start` appends the status line and the headers specific to the answer.
fn write_order(
    view: &OrderView<'_>,
    names: &Names<'_>,
    stamp: Stamp,
    last: bool,
    out: &mut Vec<u8>,
    write_start: impl FnOnce(&mut Vec<u8>),
) {
    BODY.with_borrow_mut(|body| {
        body.clear();
        view.write(body, names);
        write_start(out);
        write_json_head(stamp, NO_STORE, out);
        write_end(body, last, out);
    });
}

/// Reads the whole body of an answer that is in memory.
async fn collected(response: Response) -> Kind {
    let (head, content) = response.into_parts();
    // Reading from memory cannot fail.
    let body = content.collect().await.map_or_default(http_body_util::Collected::to_bytes);
    Kind::Other(Box::new(head), body)
}

fn write_availability(availability: &AvailabilityInfo, last: bool, out: &mut Vec<u8>) {
    BODY.with_borrow_mut(|body| {
        body.clear();
        // Writing to memory cannot fail.
        serde_json::to_writer(&mut *body, availability).unwrap_or_default();
        out.extend_from_slice(b"HTTP/1.1 200 OK");
        write_json_head(Stamp(availability.as_of_ms), availability::cached_for(availability), out);
        write_end(body, last, out);
    });
}

fn write_json_head(stamp: Stamp, cached_for: &str, out: &mut Vec<u8>) {
    out.extend_from_slice(b"\r\ncontent-type: ");
    out.extend_from_slice(names::JSON.as_bytes());
    out.extend_from_slice(b"\r\ncache-control: ");
    out.extend_from_slice(cached_for.as_bytes());
    out.extend_from_slice(b"\r\nholdfast-stamp: ");
    put_number(out, stamp.0);
}

/// Appends the response for a problem whose request id is already set.
fn write_refused(reply: &Reply, last: bool, out: &mut Vec<u8>) {
    BODY.with_borrow_mut(|body| {
        body.clear();
        reply.write_body(body);
        put_status(reply.status(), out);
        reply.write_head(last, out);
        write_end(body, last, out);
    });
}

/// Ends a response: appends the headers that all responses have, and the body. `last` says that the connection closes afterwards.
fn write_end(body: &[u8], last: bool, out: &mut Vec<u8>) {
    put_request_id(out);
    out.extend_from_slice(b"\r\ncontent-length: ");
    put_number(out, body.len() as u64);
    if last {
        out.extend_from_slice(b"\r\nconnection: close");
    }
    out.extend_from_slice(b"\r\ndate: ");
    put_date(out);
    out.extend_from_slice(b"\r\n\r\n");
    out.extend_from_slice(body);
}
