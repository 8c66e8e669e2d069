//! Event streams last for hours, and keys do not. So the right to a stream is checked again while it is open.
//!
//! A stream that ends so is opened again by its client, with the id of the last event, and then refused or not.

use std::time::Duration;

use http::HeaderValue;
use tokio::time::sleep;

use super::Caller;
use super::caller::Who;
use crate::limits::STREAM_CHECK;
use crate::port::Port;
use crate::spec::Call;

impl<P: Port> Caller<P> {
    /// Returns when the request that opened a stream would be refused. In mode `open` it only waits for another policy.
    pub(crate) async fn until_refused(self, call: &'static Call, authorization: Option<HeaderValue>) {
        let (mut policies, authorization) = (self.port.policy_changes(), authorization.as_ref().map(HeaderValue::as_bytes));
        loop {
            policies.borrow_and_update();
            // Before the check: a credential that ends in between would seem to have no end.
            let pause = self.next_check(authorization);
            let Ok(now) = self.gate.admit(call, authorization) else { return };
            let may_expire = !matches!(now.who, Who::Open);
            tokio::select! {
                biased;
                changed = policies.changed() => if changed.is_err() { return },
                () = sleep(pause), if may_expire => {}
            }
        }
    }

    /// Time until the credential ends, or until the next regular check.
    fn next_check(&self, authorization: Option<&[u8]>) -> Duration {
        let now = self.port.time().now.0;
        let ends = authorization.and_then(|header| self.gate.policy.keyring(&self.port).ends_ms(header, now));
        ends.map_or(STREAM_CHECK, |ends| Duration::from_millis(ends.saturating_sub(now).max(1)).min(STREAM_CHECK))
    }
}
