//! Segments with their members.

use journey_client::wire::Segment;

use super::{facts, table};

#[test]
fn a_segment_shows_whether_it_is_backfilling() {
    let mut segment = Segment {
        id: "vip/north".to_owned(),
        when: "customer.traits.plan == \"<gold>\"".to_owned(),
        members: 1_400,
        partitions_behind: 2,
        ..Default::default()
    };
    let html = table(std::slice::from_ref(&segment), &Default::default()).into_string();
    assert!(
        html.contains("href=\"/console/segments/vip%2Fnorth\""),
        "{html}"
    );
    assert!(
        html.contains("1,400") && html.contains("backfilling"),
        "{html}"
    );
    assert!(html.contains("plan is “&lt;gold&gt;”"), "{html}");
    assert!(facts(&segment).into_string().contains("may be incomplete"));
    segment.partitions_behind = 0;
    assert!(
        !table(&[segment], &Default::default())
            .into_string()
            .contains("backfilling")
    );
}
