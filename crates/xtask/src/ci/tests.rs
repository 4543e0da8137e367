//! Tests of the skip summary.

use super::skip_summary;

#[test]
fn skips_are_grouped_by_reason_and_listed_once() {
    let report = "no moto\tbucket\nno browser\tsearch\nno browser\tedit\nno browser\tsearch\n";
    let expected = "\
Skipped in whole or in part: no browser
    edit
    search
Skipped in whole or in part: no moto
    bucket
";
    assert_eq!(skip_summary(report), expected);
    assert_eq!(skip_summary(""), "");
}
