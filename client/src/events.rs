//! The change feed, continued at another node without losing an event.

use std::collections::VecDeque;
use std::time::Duration;

use http::{HeaderMap, Method};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use tokio::time::{Instant, sleep, timeout_at};

use holdfast_api::{EventId, EventQuery, FeedEvent, FeedQuery, headers, paths};

use crate::call::{Call, give_up, read_problem};
use crate::endpoints::Listener;
use crate::fate::Fate;
use crate::flow::Traffic;
use crate::limits::FEED_SILENCE;
use crate::orders::with_query;
use crate::pace::Pace;
use crate::sse::FeedReader;
use crate::transport::{Fault, Reply, gather};
use crate::{Client, ClientError};

const IMPORTED: &str =
    "the next event is of an imported order: call without_imported if you ship, refund or send mail, and otherwise with_imported";

/// The change feed. When a connection ends, the next one continues after the last event that was returned.
///
/// The stream does not know whether your work on an event has failed. So keep the id of the last event that you have handled, and begin a new
/// stream [`after`](Self::after) it. [`Feed`](crate::Feed) has an example.
///
/// It stops before an imported order with [`ClientError::Usage`], unless you have chosen [`with_imported`](Self::with_imported) or
/// [`without_imported`](Self::without_imported). A reader that ships must not get such an order, and one that counts must not miss it.
#[derive(Debug)]
pub struct EventStream {
    client: Client,
    listener: Listener,
    query: FeedQuery,
    last: Option<EventId>,
    /// The position at which the first connection began. A reconnect resumes there if no event has been returned yet.
    start: Option<EventId>,
    /// The cluster of the newest connection.
    cluster_id: Option<String>,
    connection: Option<Connection>,
    ready: VecDeque<FeedEvent>,
    /// The last connection delivered no event: pause before the next one.
    was_silent: bool,
}

#[derive(Debug)]
struct Connection {
    node_index: usize,
    body: Incoming,
    reader: FeedReader,
    /// When the wait for the next chunk ends. A cancelled read leaves it, so that repeated reads still detect a silent node.
    deadline: Option<Instant>,
}

impl Client {
    /// The change feed from `query.from` on. Without `from` it starts when the first connection is open. Without a buyer it needs the admin listener.
    pub fn events(&self, query: &EventQuery) -> EventStream {
        let listener = if query.buyer.is_some() { Listener::Api } else { Listener::Admin };
        let client = self.clone();
        EventStream {
            client,
            listener,
            query: query.clone().into(),
            last: None,
            start: None,
            cluster_id: None,
            connection: None,
            ready: VecDeque::new(),
            was_silent: false,
        }
    }
}

impl EventStream {
    /// Continues after this event. With `None` the feed begins where its query says.
    #[must_use]
    pub fn after(self, last: Option<EventId>) -> Self {
        Self { last, connection: None, ready: VecDeque::new(), ..self }
    }

    /// Leaves out the events that are marked as [`imported`](holdfast_api::ChangeEvent::imported).
    #[must_use]
    pub fn without_imported(mut self) -> Self {
        self.query.imported = Some(false);
        self.restart();
        self
    }

    /// Returns the events that are marked as [`imported`](holdfast_api::ChangeEvent::imported) too.
    #[must_use]
    pub fn with_imported(mut self) -> Self {
        self.query.imported = Some(true);
        self.restart();
        self
    }

    /// Adds pauses, postponements and call-offs. A node refuses that for the feed of a buyer.
    #[must_use]
    pub fn with_sales(mut self) -> Self {
        self.query.sales = Some(true);
        self.restart();
        self
    }

    /// Adds the events `refund-due`. Without an admin address it follows the api listener, which needs
    /// a key and sends nothing but these events and gaps. A node refuses that for the feed of a buyer.
    #[must_use]
    pub fn with_refunds(mut self) -> Self {
        self.query.refunds = Some(true);
        self.restart();
        if self.listener == Listener::Admin {
            self.listener = self.client.shared.admin_or_api();
        }
        self
    }

    /// Continues with the nodes of `client`. The open connection stays if its node is among the first `sound` of their addresses.
    pub fn move_to(&mut self, client: &Client, sound: usize) {
        let (before, after) = (self.client.shared.endpoints(self.listener), client.shared.endpoints(self.listener));
        let node_index = self.connection.as_ref().and_then(|connection| after.position_of(before, connection.node_index));
        match (self.connection.as_mut(), node_index) {
            (Some(connection), Some(node_index)) if node_index < sound => connection.node_index = node_index,
            _ => self.restart(),
        }
        self.client = client.clone();
    }

    /// The id of the cluster that sent the last returned event. Read it before you ask for the next event. The id changes if a restored
    /// cluster takes over the nodes' addresses.
    pub fn cluster_id(&self) -> Option<&str> {
        self.cluster_id.as_deref()
    }

    /// Waits for the next event, however long that takes. Cancel safe: dropping the future loses no event.
    ///
    /// Fails if no node serves the feed for `retry_for`, or if a node refuses it. It can be called again.
    pub async fn next_or_gap(&mut self) -> Result<FeedEvent, ClientError> {
        self.next_from(|_| Ok(())).await
    }

    /// Waits for the next event. Calls `accept` with the cluster id of each new connection, and fails before reading from it if `accept`
    /// fails.
    pub(crate) async fn next_from<E: From<ClientError>>(&mut self, mut accept: impl FnMut(&str) -> Result<(), E>) -> Result<FeedEvent, E> {
        loop {
            if let Some(event) = self.read(true, &mut accept).await? {
                return Ok(event);
            }
        }
    }

    /// Like [`next_from`](Self::next_from). Unless it `follows`, it returns `None` when the feed has caught up.
    pub(crate) async fn read<E: From<ClientError>>(
        &mut self,
        follows: bool,
        accept: &mut impl FnMut(&str) -> Result<(), E>,
    ) -> Result<Option<FeedEvent>, E> {
        let follow = (!follows).then_some(false);
        if std::mem::replace(&mut self.query.follow, follow) != follow {
            self.restart();
        }
        let mut empty_since = None;
        loop {
            while let Some(event) = self.ready.pop_front() {
                if self.last.is_none_or(|last| event.id() > last) {
                    if self.query.imported.is_none() && matches!(&event, FeedEvent::Change(change) if change.imported) {
                        self.ready.push_front(event);
                        return Err(ClientError::Usage { detail: IMPORTED.into() }.into());
                    }
                    self.last = Some(event.id());
                    return Ok(Some(event));
                }
            }
            if let Some(end) = self.connection.as_ref().and_then(|connection| connection.reader.caught_up) {
                self.last = self.last.max(Some(end));
                self.restart();
                return Ok(None);
            }
            match &mut self.connection {
                None => {
                    self.connect().await?;
                    self.cluster_id.as_deref().map_or(Ok(()), &mut *accept).inspect_err(|_| self.disconnect())?;
                }
                Some(connection) => match connection.read().await {
                    Ok(Some(events)) => {
                        if self.cluster_id.is_some() || connection.reader.start.is_some() || !events.is_empty() {
                            empty_since = None;
                        }
                        self.was_silent &= events.is_empty();
                        self.ready.extend(events);
                    }
                    Ok(None) => {
                        self.disconnect();
                        // Give up if feeds stay empty for `retry_for`. A node always sends an event id first, so an empty feed comes from a
                        // proxy that reaches no node and wants browsers to reconnect.
                        let now = Instant::now();
                        if now - *empty_since.get_or_insert(now) > self.client.shared.config.retry_for {
                            return Err(ClientError::Unavailable { problem: None, detail: "no node serves the feed".into() }.into());
                        }
                    }
                    Err(error) => {
                        self.disconnect();
                        return Err(error.into());
                    }
                },
            }
        }
    }

    /// The id of the last event returned. The feed continues after it.
    pub fn last_id(&self) -> Option<EventId> {
        self.last
    }

    /// Makes the next read begin a new request at once, after the last returned event.
    fn restart(&mut self) {
        self.start = self.start.or(self.connection.take().and_then(|connection| connection.reader.start));
        self.ready.clear();
        self.was_silent = false;
    }

    fn target(&self) -> String {
        let (query, text) = (&self.query, |flag: Option<bool>| flag.map(|flag| flag.to_string()));
        let values = [
            ("from", query.from.map(|from| from.to_string())),
            ("buyer", query.buyer.clone()),
            ("imported", text(query.imported)),
            ("sales", text(query.sales)),
            ("refunds", text(query.refunds)),
            ("follow", text(query.follow)),
        ];
        with_query(paths::EVENTS, &values)
    }

    /// Drops the connection, and chooses the next node for the reconnect, because this node may be shutting down.
    fn disconnect(&mut self) {
        if let Some(connection) = self.connection.take() {
            self.start = self.start.or(connection.reader.start);
            self.client.shared.endpoints(self.listener).fail_over(connection.node_index);
        }
    }

    async fn connect(&mut self) -> Result<(), ClientError> {
        let shared = self.client.shared.clone();
        if self.was_silent {
            sleep(shared.config.pause_longest.mul_f64(rand::random::<f64>())).await;
        }
        let mut call = Call::read(self.listener, self.target()).with_header("accept", headers::EVENT_STREAM.to_owned());
        call.request.method = Method::GET;
        call.request.authorization.clone_from(&self.client.authorization);
        if let Some(last) = self.last.or(self.start) {
            call = call.with_header(headers::LAST_EVENT_ID, last.to_string());
        }
        let mut pace = Pace::start(&shared.config, shared.flow(Traffic::Other));
        loop {
            let (wait, problem, detail) = match self.open(&call, pace.attempt_deadline()).await? {
                Ok((connection, cluster_id)) => {
                    (self.connection, self.cluster_id, self.was_silent) = (Some(connection), cluster_id, true);
                    return Ok(());
                }
                Err(OpenError::Fault(detail)) => (None, None, detail),
                Err(OpenError::Reply(reply)) => {
                    let problem = read_problem(&reply);
                    if !problem.retry_may_help() {
                        return Err(ClientError::Refused(Box::new(problem)));
                    }
                    let wait = problem.retry_after_ms.map(Duration::from_millis).or(reply.retry_after());
                    (wait, Some(problem.clone()), problem.to_string())
                }
            };
            if !pace.pause(wait).await {
                return Err(give_up(&call, Fate::Settled, None, problem, detail));
            }
        }
    }

    /// Opens the feed at the current node. Returns the connection, and the cluster's id if it is known.
    async fn open(&self, call: &Call, deadline: Instant) -> Result<Result<(Connection, Option<String>), OpenError>, ClientError> {
        let endpoints = self.client.shared.endpoints(self.listener);
        let Some((node_index, node)) = endpoints.current() else {
            return Err(ClientError::Usage {
                detail: "no address is configured for this feed: without a buyer it needs the admin listener".into(),
            });
        };
        let error = match timeout_at(deadline, self.client.shared.transport.open(node, &call.request)).await {
            Ok(Ok(answer)) if answer.status().is_success() && !is_feed(answer.headers()) => {
                endpoints.fail_over(node_index);
                return Err(ClientError::Protocol { detail: format!("{node} answered with another content type than the feed has") });
            }
            Ok(Ok(answer)) if answer.status().is_success() => {
                let id = answer.headers().get(headers::HOLDFAST_CLUSTER).and_then(|id| id.to_str().ok()).map(str::to_owned);
                return Ok(Ok((Connection { node_index, body: answer.into_body(), reader: FeedReader::default(), deadline: None }, id)));
            }
            Ok(Ok(answer)) => read_refusal(answer, deadline).await,
            Ok(Err(Fault::NotSent(detail) | Fault::NoAnswer(detail))) => OpenError::Fault(detail),
            Err(_) => OpenError::Fault(format!("{node} did not answer in time")),
        };
        if !matches!(&error, OpenError::Reply(reply) if reply.status.is_client_error()) {
            endpoints.fail_over(node_index);
        }
        Ok(Err(error))
    }
}

/// Whether the content type, if any, is an event stream. Without this check, a proxy's HTML page would look like a feed without events.
fn is_feed(head: &HeaderMap) -> bool {
    head.get(http::header::CONTENT_TYPE).is_none_or(|kind| kind.as_bytes().starts_with(headers::EVENT_STREAM.as_bytes()))
}

/// Why a connection could not be opened.
pub(crate) enum OpenError {
    Fault(String),
    Reply(Reply),
}

pub(crate) async fn read_refusal(answer: http::Response<Incoming>, deadline: Instant) -> OpenError {
    let (parts, body) = answer.into_parts();
    match timeout_at(deadline, gather(body)).await {
        Ok(Ok(body)) => OpenError::Reply(Reply { status: parts.status, headers: parts.headers, body }),
        Ok(Err(error)) => OpenError::Fault(error.to_string()),
        Err(_) => OpenError::Fault("the answer did not end in time".into()),
    }
}

impl Connection {
    /// The events of the next chunk. `None` if the connection ended or was silent for too long.
    async fn read(&mut self) -> Result<Option<Vec<FeedEvent>>, ClientError> {
        let deadline = *self.deadline.get_or_insert_with(|| Instant::now() + FEED_SILENCE);
        let Ok(Some(Ok(frame))) = timeout_at(deadline, self.body.frame()).await else {
            return Ok(None);
        };
        self.deadline = None;
        let Ok(piece) = frame.into_data() else {
            return Ok(Some(Vec::new()));
        };
        let broken = |detail: String| ClientError::Protocol { detail };
        let data = self.reader.push(&piece).map_err(|_| broken("an event of the feed is too long".into()))?;
        let events = data.iter().map(|data| FeedEvent::from_json(data));
        Ok(Some(events.collect::<Result<_, _>>().map_err(|error| broken(format!("an event of the feed: {error}")))?))
    }
}
