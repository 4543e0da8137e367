//! What is said of leaderships that were given away.

use journey_client::wire::DrainLeadersResponse;

use super::text;

#[test]
fn what_is_left_is_told() {
    let drained = |leads| DrainLeadersResponse {
        changed: true,
        led: 6,
        leads,
    };
    assert_eq!(
        text(3, drained(0)),
        "node 3 leads no partitions until `journeyctl node undrain 3` or its next start; 6 leaderships were transferred"
    );
    assert_eq!(
        text(3, drained(2)),
        "node 3 has transferred 4 leaderships and still has 2: transfers continue in the background, until `journeyctl node undrain 3` or \
         its next start"
    );
}
