//! Recognizes the label of a row that adds up other rows.

/// Labels that mark a row as a total, in lower case.
const LABELS: [&str; 39] = [
    "total",
    "totals",
    "subtotal",
    "grand total",
    "sum",
    "total result",
    "summe",
    "gesamt",
    "gesamtsumme",
    "zwischensumme",
    "insgesamt",
    "ergebnis",
    "gesamtergebnis",
    "totaal",
    "eindtotaal",
    "subtotaal",
    "total général",
    "sous-total",
    "somme",
    "totale",
    "totale complessivo",
    "total general",
    "total geral",
    "suma",
    "razem",
    "celkem",
    "summa",
    "totalt",
    "i alt",
    "yhteensä",
    "összesen",
    "toplam",
    "итого",
    "всего",
    "σύνολο",
    "合計",
    "合计",
    "总计",
    "합계",
];

/// Whether the text is nothing but a label of a sum.
pub(crate) fn is_label(text: &str) -> bool {
    text.len() < 32 && LABELS.contains(&text.to_lowercase().trim_end_matches([':', ' ']))
}
