//! The buffer's size is bounded.

use std::io::Write as _;

use super::{RecentLines, SIZE_BYTES_MAX};

#[test]
fn the_oldest_lines_make_room() {
    let recent = RecentLines::default();
    let n_lines = SIZE_BYTES_MAX / 4;
    for n in 0..n_lines {
        let line = format!("{n:07}\n");
        (&recent).write_all(line.as_bytes()).unwrap();
    }
    let text = recent.text();
    assert!(text.len() <= SIZE_BYTES_MAX, "{}", text.len());
    let last = format!("{:07}", n_lines - 1);
    assert_eq!(text.lines().next_back(), Some(&*last));
    assert!(!text.contains("0000001\n"));
}
