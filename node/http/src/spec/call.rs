//! The definition of an endpoint: one row of `endpoints!`. Routes, permissions and documentation all come from these definitions.

use std::borrow::Cow;

use holdfast_api::{ProblemKind, ProblemType as P, paths};
use holdfast_node_access::Mode;
use utoipa::openapi::path::{Parameter, ParameterIn};
use utoipa::openapi::{RefOr, schema};
use utoipa::{IntoParams, ToSchema};

use super::Permission;
use super::response_headers::ResponseHeader;
use crate::metrics::{Labelled, Metrics};

/// One endpoint.
#[derive(Clone, Copy)]
pub(crate) struct Call {
    /// Unique name for generated clients.
    pub(crate) id: &'static str,
    /// Method, in capitals.
    pub(crate) method: &'static str,
    /// Path with parameters in braces.
    pub(crate) path: &'static str,
    /// What the call does.
    pub(crate) summary: &'static str,
    /// Listener that serves the call.
    pub(crate) listener: Listener,
    /// Who may make the call if callers need keys.
    pub(crate) may: Permission,
    /// Special treatment by the gate.
    pub(crate) guard: Guard,
    /// The query parameters, declared with [`query`]. With `None`, any parameter is refused.
    pub(crate) query: Option<fn() -> Vec<Parameter>>,
    /// Request headers.
    pub(crate) headers: &'static [Header],
    /// The request body, usually declared with [`takes`].
    pub(crate) body: Body,
    /// The HTTP status of a successful response.
    pub(crate) status: u16,
    /// The body of a successful response, usually declared with [`json`].
    pub(crate) answer: Answer,
    /// The headers of a successful response, besides `Cache-Control`.
    pub(crate) sends: &'static [ResponseHeader],
    /// Problem types of this call, besides those that [`Call::all_problems`] adds.
    pub(crate) problems: &'static [P],
    /// Further problem types of this call that the enum [`P`] lacks. That enum cannot gain variants without breaking existing clients.
    pub(crate) newer_problems: &'static [ProblemKind],
    /// The metric in which the handler counts outcomes. A request that is refused before the handler counts there too.
    pub(crate) counter: Option<fn(&Metrics) -> &Labelled>,
}

/// Which listener serves a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Listener {
    /// The admin listener only.
    Admin,
    /// Both listeners. On the api listener, lists and the feed require `buyer=`.
    Both,
}

/// How the gate treats a call, besides its [`Permission`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Guard {
    /// A node with an access secret refuses the call while it cannot confirm that its access policy is current.
    Usual,
    /// A diagnostic call. The node serves it even if it cannot confirm that its access policy is current.
    AboutTheNode,
    /// A health probe. The module `starting` answers it while the node starts.
    Probe,
    /// The call changes the policy, which the audit log records in every mode.
    ChangesPolicy,
    /// The response contains an API key, so the call needs an operator's key in every mode. Otherwise anybody could obtain a key before
    /// authentication is turned on.
    GivesKey,
    /// The answer depends on the caller, so the gate reads the credential in every mode, also if the call needs none.
    NamesCaller,
}

/// A request header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Header {
    /// `Idempotency-Key`, required.
    Key,
    /// `Idempotency-Key`, required for a partial return.
    KeyOfPart,
    /// `Idempotency-Key`, optional.
    KeyOfOpening,
    /// `Apply-Before`, optional.
    ApplyBefore,
    /// `Holdfast-Solution`, optional.
    Solution,
    /// `If-Match`, required.
    IfMatch,
    /// `If-Match`, optional.
    IfMatchOptional,
    /// `Last-Event-ID`, optional.
    LastEventId,
}

/// The body of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Body {
    /// A body is refused.
    None,
    Optional(Schema),
    Required(Schema),
}

/// The body of a successful response.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Answer {
    Nothing,
    Json(Schema),
    /// A JSON object that has no schema.
    Object,
    /// Server-sent events.
    Events(Schema),
    Text,
    Backup,
}

/// The schemas of a document, by name.
pub(super) type Schemas = Vec<(String, RefOr<schema::Schema>)>;

/// The schema of a type of the API.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Schema {
    pub(crate) name: fn() -> Cow<'static, str>,
    /// Adds this schema and all that it refers to.
    pub(super) collect: fn(&mut Schemas),
}

impl Schema {
    pub(crate) const fn of<T: ToSchema>() -> Self {
        let collect = |schemas: &mut Schemas| {
            schemas.push((T::name().into(), T::schema()));
            T::schemas(schemas);
        };
        Self { name: T::name, collect }
    }
}

/// Declares a required JSON request body of type `T`.
pub(crate) const fn takes<T: ToSchema>() -> Body {
    Body::Required(Schema::of::<T>())
}

/// Declares a JSON response of type `T`.
pub(crate) const fn json<T: ToSchema>() -> Answer {
    Answer::Json(Schema::of::<T>())
}

/// Declares the fields of `T` as query parameters.
#[allow(clippy::unnecessary_wraps, reason = "the value of a field")]
pub(crate) const fn query<T: IntoParams>() -> Option<fn() -> Vec<Parameter>> {
    Some(|| T::into_params(|| Some(ParameterIn::Query)))
}

impl Call {
    /// The defaults of an endpoint: only for operators, on the admin listener, without input, and with status 200.
    pub(crate) const fn new(id: &'static str, method: &'static str, path: &'static str, summary: &'static str) -> Self {
        Self {
            id,
            method,
            path,
            summary,
            listener: Listener::Admin,
            may: Permission::Operate,
            guard: Guard::Usual,
            query: None,
            headers: &[],
            body: Body::None,
            status: 200,
            answer: Answer::Nothing,
            sends: &[],
            problems: &[],
            newer_problems: &[],
            counter: None,
        }
    }

    /// Whether `listener` serves the call. The admin listener serves every call. To ask about the api listener, which has no variant of its
    /// own, pass [`Listener::Both`].
    pub(crate) fn is_served_by(&self, listener: Listener) -> bool {
        self.listener == Listener::Both || listener == Listener::Admin
    }

    /// Whether the node refuses the call without a read index that shows that its access policy is current.
    pub(crate) fn needs_read_index(&self) -> bool {
        self.may != Permission::Anyone && self.guard != Guard::AboutTheNode
    }

    /// Whether the gate enforces the call's permission in this mode.
    pub(crate) fn is_enforced_in(&self, mode: Mode) -> bool {
        mode == Mode::Keys || self.guard == Guard::GivesKey || self.may == Permission::Buyer
    }

    /// Whether the response can depend on the caller's credential.
    pub(crate) fn reads_credential(&self) -> bool {
        self.may != Permission::Anyone || self.guard == Guard::NamesCaller
    }

    /// Whether a cluster that is catching up refuses the call, because it changes an order or a place. A new order is judged by its body.
    pub(crate) fn waits_for_catch_up(&self) -> bool {
        use Permission::{Cancel, Enter, Order, Release, Sell};
        self.method != "GET"
            && (matches!(self.may, Sell | Order | Release | Cancel | Enter) || [paths::DRAW, paths::TAKE_BACK].contains(&self.path))
    }

    /// The schema of the request's body, if it may have one.
    pub(crate) fn request(&self) -> Option<Schema> {
        match self.body {
            Body::None => None,
            Body::Optional(schema) | Body::Required(schema) => Some(schema),
        }
    }

    /// Whether the request may have a body.
    pub(crate) fn has_body(&self) -> bool {
        self.request().is_some()
    }

    /// Whether the call checks `If-Match`.
    pub(crate) fn takes_if_match(&self) -> bool {
        self.headers.iter().any(|header| matches!(header, Header::IfMatch | Header::IfMatchOptional))
    }

    /// Every problem type that the call may answer, in the sequence of `ProblemType::ALL`, followed by `newer_problems`.
    pub(crate) fn all_problems(&self) -> Vec<ProblemKind> {
        let with_body: &[P] = if self.has_body() { &[P::NotJson, P::TooLarge, P::Malformed] } else { &[P::Malformed] };
        let with_log: &[P] = if self.method == "GET" { &[] } else { &[P::NoLeader, P::Overloaded, P::Draining, P::OutcomeUnknown] };
        let with_key: &[P] = if self.may == Permission::Anyone { &[] } else { &[P::SignatureInvalid, P::Unauthorized, P::Forbidden] };
        let with_token: &[P] = if self.may.allows_buyers() { &[P::Overloaded] } else { &[] };
        let with_version: &[P] = if self.takes_if_match() { &[P::VersionStale] } else { &[] };
        // While a node starts, it answers every call except the health probes with `stale`. Without keys, those calls refuse a foreign `Host`.
        let always: &[P] = if self.guard == Guard::Probe { &[P::Internal] } else { &[P::ForeignOrigin, P::Stale, P::Internal] };
        let is_possible = |kind: &P| {
            [self.problems, with_body, with_log, with_key, with_token, with_version, always].iter().any(|some| some.contains(kind))
        };
        let newer = self.newer_problems.iter().copied().chain(self.waits_for_catch_up().then_some(ProblemKind::CatchingUp));
        P::ALL.into_iter().filter(is_possible).map(ProblemKind::from).chain(newer).collect()
    }
}
