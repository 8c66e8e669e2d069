//! Checks the `Host` header of every request.

use http::header::HOST;
use http::{HeaderMap, Request, Version};

use crate::reply::Reply;

/// Refuses an HTTP/1.1 request without exactly one `Host` header (RFC 9112, section 3.2): a proxy may have interpreted it differently.
pub(crate) fn check<B>(request: &Request<B>) -> Result<(), Reply> {
    if request.version() == Version::HTTP_11 && !has_one_host(request.headers()) {
        return Err(Reply::malformed_at("header/host", "An HTTP/1.1 request must have exactly one Host header. Send it."));
    }
    Ok(())
}

fn has_one_host(headers: &HeaderMap) -> bool {
    let mut hosts = headers.get_all(HOST).iter();
    hosts.next().is_some() && hosts.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(version: Version, hosts: &[&str]) -> bool {
        let request = hosts.iter().fold(Request::builder().version(version), |request, host| request.header(HOST, *host));
        check(&request.body(()).unwrap()).is_ok()
    }

    #[test]
    fn an_http_1_1_request_has_one_host() {
        assert!(checked(Version::HTTP_11, &["a"]));
        assert!(!checked(Version::HTTP_11, &[]));
        assert!(!checked(Version::HTTP_11, &["a", "b"]));
        assert!(checked(Version::HTTP_10, &[]), "HTTP/1.0 does not require it");
    }
}
