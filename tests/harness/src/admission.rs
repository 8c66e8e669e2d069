//! What the listeners of a protected cluster ask of a caller: TLS, and a key.
//!
//! [`http`](crate::http) looks each address up here, so every check and every fault works on a protected cluster as it does on an open one.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError, RwLock};

use rustls::ClientConfig;

static LISTENERS: RwLock<BTreeMap<SocketAddr, Admission>> = RwLock::new(BTreeMap::new());

/// How to call one listener. The default is plain HTTP without a key.
#[derive(Clone, Debug, Default)]
pub struct Admission {
    /// Whom to trust.
    pub tls: Option<Arc<ClientConfig>>,
    /// The key of calls that name none.
    pub key: Option<String>,
}

impl Admission {
    /// That of the listener at `address`.
    pub fn at(address: SocketAddr) -> Admission {
        LISTENERS.read().unwrap_or_else(PoisonError::into_inner).get(&address).cloned().unwrap_or_default()
    }
}

/// The listeners of one cluster. Dropping it forgets them, because another test may get their ports.
#[derive(Debug, Default)]
pub struct Admissions(Vec<SocketAddr>);

impl Admissions {
    /// Applies to all later calls and connections to `address`.
    pub fn set(&mut self, address: SocketAddr, admission: Admission) {
        self.0.push(address);
        LISTENERS.write().unwrap_or_else(PoisonError::into_inner).insert(address, admission);
    }
}

impl Drop for Admissions {
    fn drop(&mut self) {
        LISTENERS.write().unwrap_or_else(PoisonError::into_inner).retain(|address, _| !self.0.contains(address));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_goes_to_its_own_listener_only_and_ends_with_the_cluster() {
        let [own, other] = [1, 2].map(|port| SocketAddr::from(([127, 0, 0, 9], port)));
        let mut admissions = Admissions::default();
        admissions.set(own, Admission { tls: None, key: Some("shop.1.x".into()) });
        assert_eq!([own, other].map(|address| Admission::at(address).key), [Some("shop.1.x".into()), None]);
        drop(admissions);
        assert_eq!(Admission::at(own).key, None);
    }
}
