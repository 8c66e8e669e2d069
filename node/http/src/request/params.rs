//! Extracts path and query parameters. An invalid parameter gives the problem `malformed`.

use std::borrow::Cow;
use std::convert::Infallible;
use std::error::Error as _;

use axum::extract::{FromRequestParts, Path, Query};
use http::Uri;
use http::request::Parts;
use serde::de::DeserializeOwned;

use super::asked::CACHE_BUSTER;
use crate::reply::Reply;

/// Parameters in which `+` is literal, because their values cannot have spaces. In other parameters it means a space, as in forms.
const WITHOUT_SPACES: [&str; 2] = ["buyer", "key"];

/// The parameter of a path.
pub(crate) struct PathParam(Option<String>);

impl PathParam {
    /// The decoded text. Fails if it is not UTF-8.
    pub(crate) fn text(&self) -> Result<&str, Reply> {
        self.0.as_deref().ok_or_else(|| Reply::malformed_at("path", "The path is not valid UTF-8. Check its percent-encoding."))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for PathParam {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Infallible> {
        Ok(Self(Path::<String>::from_request_parts(parts, state).await.ok().map(|Path(text)| text)))
    }
}

/// The query. Unknown names are refused, so that a mistyped filter does not list everything.
pub(crate) struct QueryOf<T>(Result<T, Reply>);

impl<T> QueryOf<T> {
    /// The parsed query.
    pub(crate) fn get(self) -> Result<T, Reply> {
        self.0
    }
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for QueryOf<T> {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Infallible> {
        Ok(Self(read(parts.uri.query().unwrap_or_default())))
    }
}

pub(crate) fn read<T: DeserializeOwned>(query: &str) -> Result<T, Reply> {
    let query = plain(query);
    parse(&query).map_err(|reason| {
        // Find the invalid parameter by parsing each alone, which works because all are optional. If none fails, one was sent twice.
        let faulty = query.split('&').find_map(|pair| Some((pair.split('=').next()?, parse::<T>(pair).err()?)));
        match faulty {
            Some((name, reason)) => {
                let reason = reason.strip_prefix(&format!("{name}: ")).unwrap_or(&reason);
                Reply::malformed_at(format!("query/{name}"), format!("The parameter {name:.64} is not valid: {reason:.150}."))
            }
            None => Reply::malformed_at("query", format!("The query is not valid: {reason:.150}.")),
        }
    })
}

/// Removes [`CACHE_BUSTER`] from the query, and percent-encodes literal plus signs.
fn plain(query: &str) -> Cow<'_, str> {
    let is_buster = |pair: &str| pair.split('=').next() == Some(CACHE_BUSTER);
    if !query.contains('+') && !query.split('&').any(is_buster) {
        return Cow::Borrowed(query);
    }
    let pairs = query.split('&').filter(|pair| !is_buster(pair)).map(|pair| match pair.split_once('=') {
        Some((name, value)) if WITHOUT_SPACES.contains(&name) => format!("{name}={}", value.replace('+', "%2B")),
        _ => pair.to_owned(),
    });
    Cow::Owned(pairs.filter(|pair| !pair.is_empty()).map(|pair| pair + "&").collect())
}

fn parse<T: DeserializeOwned>(query: &str) -> Result<T, String> {
    let uri = Uri::builder().path_and_query(format!("/?{query}")).build().map_err(|error| error.to_string())?;
    let parsed = Query::<T>::try_from_uri(&uri);
    parsed.map(|Query(parsed)| parsed).map_err(|rejection| rejection.source().map_or_else(|| rejection.body_text(), ToString::to_string))
}

#[cfg(test)]
mod tests {
    use holdfast_api::OrderQuery;

    use super::*;

    #[test]
    fn a_plus_sign_in_a_buyers_name_is_one() {
        let buyer = |query| read::<OrderQuery>(query).unwrap().buyer.unwrap();
        for query in ["buyer=a+b@example.org", "buyer=a%2Bb@example.org", "limit=5&buyer=a%2bb%40example.org&_=17"] {
            assert_eq!(buyer(query), "a+b@example.org", "{query}");
        }
    }

    #[test]
    fn a_query_without_meaning_is_empty_and_numbers_may_have_a_zero_fraction() {
        for query in ["", "&", "_=1797622739427", "_"] {
            assert_eq!(read::<OrderQuery>(query).unwrap(), OrderQuery::default(), "{query}");
        }
        assert_eq!(read::<OrderQuery>("limit=40.0").unwrap().limit, Some(40));
    }

    #[test]
    fn the_faulty_parameter_is_named() {
        for (query, pointer, reason) in [
            ("buyer=a&colour=red", "query/colour", "unknown field"),
            ("limit=many", "query/limit", "expected a whole number"),
            ("limit=1.5", "query/limit", "expected a whole number"),
            ("status=paid", "query/status", "expected one of `held`"),
            ("limit=1&limit=2", "query", "duplicate field `limit`"),
        ] {
            let problem = read::<OrderQuery>(query).unwrap_err().problem;
            assert_eq!(problem.pointer.as_deref(), Some(pointer), "{query}");
            assert!(problem.detail.contains(reason), "{}", problem.detail);
        }
    }
}
