//! What is told of caps.

use journey_client::timestamp_to_wire;
use journey_types::Timestamp;

use super::*;

#[test]
fn a_cap_tells_what_is_used_and_when_the_next_message_may_go() {
    let weekly = wire::CapUse {
        cap: "weekly".to_owned(),
        scope: "marketing".to_owned(),
        used: 3,
        reserved: 0,
        max: 3,
        per_ms: 7 * 86_400_000,
        free_at: None,
    };
    let free_at = Timestamp::parse("2026-01-05T09:00:00Z").unwrap();
    let customer = wire::Customer {
        caps: vec![
            wire::CapUse {
                used: 1,
                scope: String::new(),
                ..weekly.clone()
            },
            wire::CapUse {
                free_at: Some(timestamp_to_wire(free_at)),
                ..weekly.clone()
            },
            weekly,
        ],
        ..Default::default()
    };
    assert_eq!(
        lines(&customer),
        "cap         weekly: 1 of 3 messages in 7d\n\
         cap         weekly for marketing: 3 of 3 messages in 7d, next allowed at 2026-01-05T09:00:00Z\n\
         cap         weekly for marketing: 3 of 3 messages in 7d; the next allowed time is known once the queued messages are dispatched\n"
    );
}
