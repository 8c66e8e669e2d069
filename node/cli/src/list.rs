//! Options that take a list, as people type and paste it: with commas, blanks or both between the items.

use thiserror::Error;

/// Why an argument is not a list. `E` is the error of an item.
#[derive(Debug, Error)]
pub(crate) enum ListError<E> {
    #[error("{piece}: {error}")]
    Item { piece: String, error: E },
    #[error("the list is empty")]
    Empty,
}

/// A list from the command line or from an environment variable.
#[derive(Clone, Debug, PartialEq)]
pub struct List<T>(Vec<T>);

/// Splits `text` at commas and whitespace, and parses each piece with `item`. Extra commas are ignored.
pub(crate) fn read<T, E>(text: &str, item: impl Fn(&str) -> Result<T, E>) -> Result<List<T>, ListError<E>> {
    let pieces = text.split(|c: char| c == ',' || c.is_whitespace()).filter(|piece| !piece.is_empty());
    let items: Vec<T> =
        pieces.map(|piece| item(piece).map_err(|error| ListError::Item { piece: piece.to_owned(), error })).collect::<Result<_, _>>()?;
    if items.is_empty() { Err(ListError::Empty) } else { Ok(List(items)) }
}

/// The items of an option that was given once or several times.
pub fn all<T: Clone>(lists: &[List<T>]) -> Vec<T> {
    lists.iter().flat_map(|list| &list.0).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_may_be_separated_by_commas_and_blanks() {
        let read = |text: &str| read(text, str::parse::<u32>).map(|list| list.0);
        for text in ["1,20,3", "1 20 3", "1, 20, 3", " 1 ,20\t3,\n", ",1,,20,3"] {
            assert_eq!(read(text).unwrap(), [1, 20, 3], "{text:?}");
        }
        assert!(read("1,x").unwrap_err().to_string().starts_with("x: "));
        assert!(read(" , ").unwrap_err().to_string().contains("empty"));
    }
}
