//! Which settings expire, and when.

use journey_consensus::SettingKind;
use journey_types::Timestamp;

use super::has_expired;
use crate::access::grant::Grant;
use crate::access::token::Token;
use crate::limits::APPROVAL_HOLDS_MS;

#[test]
fn only_tokens_and_approvals_past_their_lifetime_expire() {
    let at = Timestamp::from_unix_ms;
    let token = |expires_at| {
        let grant = Grant::clone(&Grant::of_anybody());
        Token::new(grant, at(0), expires_at).0.to_record()
    };
    let (limited, unlimited) = (token(Some(at(10))), token(None));
    let approval = r#"{"by":"ann","at_ms":0}"#;
    for (kind, value, now_ms, expected) in [
        (SettingKind::Token, limited.as_str(), 9, false),
        (SettingKind::Token, limited.as_str(), 10, true),
        (SettingKind::Token, unlimited.as_str(), 10, false),
        (SettingKind::Token, "an unknown format", 10, false),
        (
            SettingKind::Approval,
            approval,
            APPROVAL_HOLDS_MS - 1,
            false,
        ),
        (SettingKind::Approval, approval, APPROVAL_HOLDS_MS, true),
        (SettingKind::Quota, approval, APPROVAL_HOLDS_MS, false),
    ] {
        let found = has_expired(kind, "name", value, at(now_ms));
        assert_eq!(found, expected, "{kind:?} {value} at {now_ms}");
    }
}
