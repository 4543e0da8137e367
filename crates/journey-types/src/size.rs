//! Human-readable sizes such as `512KiB`, `64MiB` and `4.7GiB`.

/// The units in ascending order.
const UNITS: [(&str, u64); 5] = [
    ("B", 1),
    ("KiB", 1 << 10),
    ("MiB", 1 << 20),
    ("GiB", 1 << 30),
    ("TiB", 1 << 40),
];

/// Parses an integer with a unit, and returns the size in bytes.
#[must_use]
pub fn parse_size(text: &str) -> Option<u64> {
    let mut units = UNITS.iter().rev();
    let (unit, unit_bytes) = units.find(|(unit, _)| text.ends_with(unit))?;
    let number: u64 = text.strip_suffix(unit)?.trim_end().parse().ok()?;
    number.checked_mul(*unit_bytes)
}

/// Formats a size, rounded, in the largest unit that fits.
#[must_use]
pub fn size_text(bytes: u64) -> String {
    let mut units = UNITS.iter().rev();
    let (unit, unit_bytes) = units
        .find(|(_, unit_bytes)| bytes >= *unit_bytes)
        .unwrap_or(&UNITS[0]);
    let (bytes, unit_bytes) = (u128::from(bytes), u128::from(*unit_bytes));
    let tenths = (bytes * 10 + unit_bytes / 2) / unit_bytes;
    if tenths >= 100 || tenths.is_multiple_of(10) {
        return format!("{}{unit}", (bytes + unit_bytes / 2) / unit_bytes);
    }
    format!("{}.{}{unit}", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::{parse_size, size_text};

    #[test]
    fn sizes_are_read_and_written_with_their_unit() {
        let read = [
            "0B",
            "512KiB",
            "64 MiB",
            "2GiB",
            "20000000TiB",
            "5",
            "KiB",
            "1.5GiB",
        ];
        let bytes = [
            Some(0),
            Some(512 << 10),
            Some(64 << 20),
            Some(2 << 30),
            None,
            None,
            None,
            None,
        ];
        assert_eq!(read.map(parse_size), bytes);
        let written = [0, 999, 1 << 10, 1_600, 500_000_000, 5_000_000_000, u64::MAX];
        let texts = [
            "0B",
            "999B",
            "1KiB",
            "1.6KiB",
            "477MiB",
            "4.7GiB",
            "16777216TiB",
        ];
        assert_eq!(written.map(size_text), texts);
    }
}
