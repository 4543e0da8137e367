//! Positions in texts whose lengths differ in bytes, characters and UTF-16 units.

use journey_client::wire::Diagnostic;

use super::Place;

fn find(text: &str, line: u32, column: u32, length: u32) -> Place<'_> {
    let finding = Diagnostic {
        line,
        column,
        length,
        ..Diagnostic::default()
    };
    Place::of(&finding, text)
}

#[test]
fn offsets_are_in_utf16_units() {
    // `ä` is two bytes and one unit, `🎉` four bytes and two units.
    let text = "title: Grüße 🎉\nnext: ä🎉 rset, x\n";
    let place = find(text, 2, 10, 4);
    assert_eq!(
        (place.before, place.marked, place.after),
        ("next: ä🎉 ", "rset", ", x")
    );
    let units: Vec<u16> = text.encode_utf16().collect();
    assert_eq!(
        String::from_utf16(&units[place.from..place.to]).unwrap(),
        "rset"
    );
}

#[test]
fn a_position_after_the_end_marks_nothing() {
    for (line, column, length) in [(9, 1, 1), (1, 99, 3), (2, 1, 1)] {
        let place = find("journey", line, column, length);
        assert_eq!((place.marked, place.to), ("", 7));
    }
    assert_eq!(find("", 1, 1, 1).to, 0);
}

#[test]
fn a_long_line_is_truncated_around_the_mark() {
    let text = format!("{}x{}", "ä".repeat(100), "ö".repeat(100));
    let place = find(&text, 1, 101, 1);
    assert_eq!(place.before, "ä".repeat(40));
    assert_eq!(place.after, "ö".repeat(40));
    assert_eq!(place.from, 100);
}
