//! Unicode normalization, so that texts that look equal have equal bytes. An umlaut, for example, can be one character or two.

use std::borrow::Cow;

use holdfast_inventory::{NameError, check_sku, check_sku_text};
use unicode_normalization::{UnicodeNormalization, is_nfc};

/// The text in its normal form (NFC).
pub(crate) fn normalized(text: &str) -> Cow<'_, str> {
    if text.is_ascii() || is_nfc(text) { Cow::Borrowed(text) } else { Cow::Owned(text.nfc().collect()) }
}

/// Folds text for searching: lower case, no accents, plain quotes and dashes, and `ss` for `ß`. Each character is lowered by itself,
/// because `str::to_lowercase` would turn a Greek sigma into a different letter at the end of a word.
pub(crate) fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let mut folded = String::with_capacity(text.len());
    // Remove only the common accents. Other combining marks, as in Japanese and Hindi, change the letter.
    for c in text.nfkd().flat_map(char::to_lowercase).filter(|c| !('\u{300}'..='\u{36f}').contains(c)).nfc() {
        match c {
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' => folded.push('d'),
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            '‘' | '’' | '‚' | 'ʼ' => folded.push('\''),
            '“' | '”' | '„' | '«' | '»' => folded.push('"'),
            '\u{2010}'..='\u{2015}' => folded.push('-'),
            c => folded.push(c),
        }
    }
    folded
}

/// Validates the name of a SKU, and normalizes it to NFC, as the state stores it.
pub(crate) fn normal(name: &str) -> Result<Cow<'_, str>, NameError> {
    // Shortcut for simple ASCII names, because this runs for every order line.
    if check_sku(name).is_ok() {
        return Ok(Cow::Borrowed(name));
    }
    let name = normalized(name);
    check_sku_text(&name).map(|()| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_ignores_case_and_accents_but_keeps_other_marks() {
        for (text, typed) in [("Müller", "muller"), ("Straße", "STRASSE"), ("İŁØẞ", "iloss"), ("ΟΔΌΣ", "οδος"), ("ＡＢ１", "ab1")]
        {
            assert_eq!(folded(text), folded(typed));
        }
        assert_eq!(folded("„L’elisir“ – Première"), "\"l'elisir\" - premiere");
        assert!(!folded("ガ").contains(&folded("カ")) && !folded("각").contains(&folded("가")));
    }

    #[test]
    fn equal_texts_are_one_name() {
        assert_eq!(normal("Tee gro\u{308}\u{df}er").as_deref(), Ok("Tee gr\u{f6}\u{df}er"));
        for same in ["tee-m", "BLK/42 EU", "gr\u{f6}\u{df}er", "100 % #5"] {
            assert!(matches!(normal(same), Ok(Cow::Borrowed(name)) if name == same), "{same}");
        }
        for bad in ["", " a", "a\tb", &"x".repeat(129)] {
            assert!(normal(bad).is_err(), "{bad}");
        }
        assert!(normal("..").is_ok(), "0.1.0 created such SKUs; `SkuName::of_text` refuses new ones");
    }
}
