//! Builds the responses that contain one order.

use axum::response::Response;
use bytes::BytesMut;
use holdfast_api::RefundRecord;
use holdfast_api::headers::{HOLDFAST_STAMP, IDEMPOTENCY_REPLAYED};
use holdfast_inventory::{LogIndex, Order, OrderOptions, OrderRef, Seated, SkuId, Stamp, Status};
use http::header::LOCATION;
use http::{HeaderName, HeaderValue, StatusCode};

use super::find::Found;
use super::order_json::{NO_OPTIONS, OrderView};
use super::step::Stepped;
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, json_bytes};

const STAMP: HeaderName = HeaderName::from_static(HOLDFAST_STAMP);
const REPLAYED: HeaderName = HeaderName::from_static(IDEMPOTENCY_REPLAYED);
const TRUE: HeaderValue = HeaderValue::from_static("true");

/// Builds the 200 response to a read: the order with its options.
pub(crate) fn found<P: Port>(app: &App<P>, found: &Found) -> Result<Response, Reply> {
    let id = app.id_codec()?.order_id(found.order.at);
    let mut response = json_bytes(StatusCode::OK, json(app, &view_whole(app, &id, found, found.index)));
    response.headers_mut().insert(STAMP, HeaderValue::from(found.stamp.0));
    Ok(response)
}

/// Builds the 200 response to a confirm, release, cancel or extension.
pub(crate) fn stepped<P: Port>(app: &App<P>, stepped: &Stepped) -> Result<Response, Reply> {
    let id = app.id_codec()?.order_id(stepped.order.at);
    let mut response = json_bytes(StatusCode::OK, json(app, &view_stepped(app, &id, stepped)));
    response.headers_mut().insert(STAMP, HeaderValue::from(stepped.stamp.0));
    Ok(if stepped.replayed { marked_replayed(response) } else { response })
}

/// Builds the 201 response to a retry: the existing order with its current status, and the log index at which it was accepted.
pub(crate) fn replayed<P: Port>(app: &App<P>, found: &Found, refund: Option<&RefundRecord>) -> Result<Response, Reply> {
    let id = app.id_codec()?.order_id(found.order.at);
    let body = json(app, &OrderView { refund, ..view_whole(app, &id, found, found.order.at.index) });
    Ok(marked_replayed(created(&id, body, found.stamp)))
}

/// Adds the header `Idempotency-Replayed`.
fn marked_replayed(mut response: Response) -> Response {
    response.headers_mut().insert(REPLAYED, TRUE);
    response
}

/// Builds the 201 response for the order `id`, with its URL in `Location`.
pub(crate) fn created(id: &str, body: BytesMut, stamp: Stamp) -> Response {
    let mut response = json_bytes(StatusCode::CREATED, body);
    let headers = response.headers_mut();
    if let Ok(location) = HeaderValue::from_maybe_shared(bytes::Bytes::from(["/v1/orders/", id].concat())) {
        headers.insert(LOCATION, location);
    }
    headers.insert(STAMP, HeaderValue::from(stamp.0));
    response
}

/// One order as JSON.
pub(crate) fn json<P: Port>(app: &App<P>, order: &OrderView<'_>) -> BytesMut {
    let names = order.names(app);
    let mut body = BytesMut::with_capacity(OrderView::USUAL_BYTES);
    order.write(&mut body, &names);
    body
}

/// An order and its status as an answer shows them.
pub(crate) fn view<'a, P: Port>(
    app: &'a App<P>,
    id: &'a str,
    order: &'a Order,
    seats: &'a [Seated],
    status: Status,
    index: LogIndex,
) -> OrderView<'a> {
    OrderView {
        id,
        status,
        buyer: &order.buyer,
        lines: &order.lines,
        seats,
        created: order.created,
        node: order.node,
        index,
        options: &NO_OPTIONS,
        retired: &[],
        id_codec: app.id_codec().ok(),
        refund: None,
    }
}

/// An order with its options, as an answer shows them.
pub(crate) fn view_whole<'a, P: Port>(app: &'a App<P>, id: &'a str, found: &'a Found, index: LogIndex) -> OrderView<'a> {
    OrderView { options: found.options(), retired: &found.retired, ..view(app, id, &found.order, &found.seats, found.status, index) }
}

/// An order after a step, as an answer shows it.
pub(crate) fn view_stepped<'a, P: Port>(app: &'a App<P>, id: &'a str, stepped: &'a Stepped) -> OrderView<'a> {
    let Stepped { order, seats, retired, options, status, index, .. } = stepped;
    OrderView { options, retired, refund: stepped.refund.as_deref(), ..view(app, id, order, seats, *status, *index) }
}

/// Converts an order to its API type. Its seats are taken from `options`.
pub(crate) fn to_api<P: Port>(
    app: &App<P>,
    (order, retired): (&Order, &[SkuId]),
    options: &OrderOptions,
    status: Status,
    index: LogIndex,
) -> Result<holdfast_api::OrderInfo, Reply> {
    let id = app.id_codec()?.order_id(order.at);
    let view = OrderView { options, retired, ..view(app, &id, order, options.seats(), status, index) };
    Ok(view.to_api(&view.names(app)))
}

/// Parses the order id from a URL path.
pub(crate) fn named<P: Port>(app: &App<P>, id: &str) -> Result<OrderRef, Reply> {
    app.id_codec()?.parse_order_id(id)
}
