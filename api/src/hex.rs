//! Bytes as the contract writes them: two lower-case hex digits each.

/// The text of `bytes`.
pub fn encode(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(2 * bytes.len());
    text.extend(bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]).filter_map(|digit| char::from_digit(digit.into(), 16)));
    text
}

/// The bytes of `text`, if it has exactly `N`.
pub fn decode<const N: usize>(text: &str) -> Option<[u8; N]> {
    let (mut bytes, mut digits) = ([0; N], text.chars().map(|digit| digit.to_digit(16)));
    for byte in &mut bytes {
        *byte = u8::try_from(digits.next()?? << 4 | digits.next()??).ok()?;
    }
    digits.next().is_none().then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_bytes_of_the_right_number_are_read() {
        assert_eq!((encode(&[10, 240]).as_str(), decode("0af0")), ("0af0", Some([10, 240])));
        assert_eq!(["0af", "0af00", "0a+f", "0aé"].map(decode::<2>), [None; 4]);
    }
}
