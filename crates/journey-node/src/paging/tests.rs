//! A page ends where clients would refuse it.

use journey_proto::v1 as wire;

use super::Page;
use crate::limits::PAGE_SIZE_BYTES_MAX;

fn customer(size_bytes: usize) -> wire::Customer {
    wire::Customer {
        lifecycle: "x".repeat(size_bytes),
        ..Default::default()
    }
}

#[test]
fn a_page_ends_by_number_or_by_bytes() {
    let mut small = Page::new(2);
    assert!(small.push(customer(1)) && small.push(customer(1)));
    assert!(small.is_full() && !small.push(customer(1)));
    let mut large = Page::new(1_000);
    while large.push(customer(100_000)) {}
    let n = large.into_items().len();
    assert!((PAGE_SIZE_BYTES_MAX / 110_000..=PAGE_SIZE_BYTES_MAX / 100_000).contains(&n));
}

#[test]
fn an_item_larger_than_a_page_comes_alone() {
    let mut page = Page::new(1_000);
    assert!(page.push(customer(PAGE_SIZE_BYTES_MAX + 1)));
    assert!(!page.push(customer(1)));
    assert_eq!(page.into_items().len(), 1);
}
