//! Writes numbers into answers, without the cost of `std::fmt`.

use bytes::BufMut;

/// Appends a number in decimal digits.
pub(crate) fn put_number(out: &mut impl BufMut, mut number: u64) {
    let mut digits = [0_u8; 20];
    let mut at = digits.len();
    loop {
        at -= 1;
        digits[at] = b"0123456789"[(number % 10) as usize];
        number /= 10;
        if number == 0 {
            break;
        }
    }
    out.put_slice(&digits[at..]);
}
