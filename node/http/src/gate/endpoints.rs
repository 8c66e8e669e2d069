//! The macro that declares a module's endpoints. Routes, permissions and documentation are generated from one row for each endpoint.

use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{MethodFilter, on};
use axum::{Extension, Router};
use futures_util::future::BoxFuture;

use super::Gate;
use crate::port::Port;
use crate::spec::{Call, Listener};

/// Declares endpoints, one row each. A row is a one-line doc comment followed by `CONSTANT = "id" METHOD PATH => handler { fields }`.
/// `PATH` is a constant in `holdfast_api::paths`, and `fields` are the fields of [`Call`] that differ from [`Call::new`]. Write
/// `handler | on api other` to give the api listener a different handler.
///
/// The macro also defines `CALLS`, the list of the rows, and `routes`, which adds them to a router.
macro_rules! endpoints {
    ($(
        #[doc = $summary:literal]
        $name:ident = $id:literal $method:ident $path:ident => $($handler:ident)::+ $(| on api $($own:ident)::+)?
        { $($field:ident: $value:expr),* $(,)? }
    )*) => {
        $(
            #[doc = $summary]
            pub(crate) const $name: $crate::spec::Call = $crate::spec::Call {
                $($field: $value,)*
                ..$crate::spec::Call::new($id, stringify!($method), holdfast_api::paths::$path, $summary.trim_ascii())
            };
        )*

        pub(crate) const CALLS: &[&$crate::spec::Call] = &[$(&$name),*];

        pub(crate) fn routes<P: $crate::port::Port>(
            mut router: axum::Router<std::sync::Arc<$crate::gate::Gate<P>>>,
            listener: $crate::spec::Listener,
        ) -> axum::Router<std::sync::Arc<$crate::gate::Gate<P>>> {
            use axum::handler::Handler;
            $(
                let handler: fn(_, _) -> _ = $(if listener == $crate::spec::Listener::Both {
                    |request, gate| Handler::call($($own)::+::<P>, request, gate)
                } else)? {
                    |request, gate| Handler::call($($handler)::+::<P>, request, gate)
                };
                router = $crate::gate::route(router, listener, &$name, axum::routing::MethodFilter::$method, handler);
            )*
            router
        }
    };
}
pub(crate) use endpoints;

/// Adds an endpoint to `router` if `listener` serves the endpoint. Its [`Call`] is attached to each request, for the gate to read.
pub(crate) fn route<P: Port>(
    router: Router<Arc<Gate<P>>>,
    listener: Listener,
    call: &'static Call,
    method: MethodFilter,
    handler: Handle<Arc<Gate<P>>>,
) -> Router<Arc<Gate<P>>> {
    if call.is_served_by(listener) { router.route(call.path, on(method, AnyHandler(handler)).route_layer(Extension(call))) } else { router }
}

/// A type-erased handler, including its extractors. The boxed future costs nothing extra, because axum boxes it anyway.
type Handle<S> = fn(Request, S) -> BoxFuture<'static, Response>;

/// One type for all handlers, so that axum's layers around a handler are compiled once, and not for each endpoint.
#[derive(Clone)]
struct AnyHandler<S>(Handle<S>);

impl<S: Clone + 'static> Handler<(), S> for AnyHandler<S> {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, state: S) -> Self::Future {
        self.0(request, state)
    }
}
