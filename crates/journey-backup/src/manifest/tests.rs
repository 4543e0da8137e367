//! Tests of the order of backup names.

use super::BackupName;

#[test]
fn names_sort_by_time_and_then_by_the_number_of_the_mark() {
    let names = [
        "20261220T151806Z-482",
        "20261220T151807Z-7",
        "20261220T151807Z-10",
        "20261220T151807Z-11",
        "20261220T151808Z-4",
    ];
    let names = names.map(|it| it.parse::<BackupName>().unwrap());
    assert!(names.is_sorted_by(|older, newer| older < newer));
}
