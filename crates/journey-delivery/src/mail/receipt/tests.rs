//! The classification of receipts. The end-to-end tests cover signatures and tokens.

use journey_types::{CustomerEvent, EffectId, Timestamp, Value, read_json};

use super::{Provider, read_receipts};

/// Each line has a provider, the expected event or cause, and the body.
const CASES: &str = r#"
ses dead_address {"eventType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"General"}}
ses dead_address {"notificationType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"NoEmail"}}
ses sender_blocked {"eventType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"General","bouncedRecipients":[{"diagnosticCode":"smtp; 554 5.7.1 blocked using zen.spamhaus.org"}]}}
ses rejected {"eventType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"OnAccountSuppressionList"}}
ses mailbox_full {"eventType":"Bounce","bounce":{"bounceType":"Transient","bounceSubType":"MailboxFull"}}
ses temporary {"eventType":"Bounce","bounce":{"bounceType":"Transient","bouncedRecipients":[{"diagnosticCode":"550 5.1.1 user unknown"}]}}
ses unknown {"eventType":"Bounce","bounce":{"bounceType":"Undetermined"}}
ses - {"eventType":"Complaint","complaint":{"complaintFeedbackType":"not-spam"}}
ses - {"eventType":"DeliveryDelay"}
ses - {"eventType":"Bounce","bounce":{"bounceType":"Transient","bounceSubType":"General","bouncedRecipients":[{}]}}
ses sender_blocked {"eventType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"General","bouncedRecipients":[{"diagnosticCode":"550 5.7.515 Access denied, the domain does not meet the authentication level"}]}}
ses rejected {"eventType":"Bounce","bounce":{"bounceType":"Permanent","bounceSubType":"General","bouncedRecipients":[{"diagnosticCode":"550 Denied by policy"}]}}
postmark sender_account {"RecordType":"Bounce","Type":"SMTPApiError","Details":"Sender Signature not confirmed"}
resend sender_account {"type":"email.failed","data":{"failed":{"reason":"reached_daily_quota"}}}
resend dead_address {"type":"email.bounced","data":{"bounce":{}}}
ses - {"eventType":"Subscription","subscription":{"newTopicPreferences":{"unsubscribeAll":false}}}
sendgrid dead_address [{"event":"bounce","type":"bounce","reason":"550 5.1.1 user unknown"}]
sendgrid sender_blocked [{"event":"bounce","type":"blocked","reason":"550 5.1.1 user unknown"}]
sendgrid mailbox_full [{"event":"bounce","type":"bounce","reason":"552 5.2.2 mailbox full"}]
sendgrid rejected [{"event":"dropped","reason":"Bounced Address"}]
sendgrid unsubscribed [{"event":"open"},7,{"event":"group_unsubscribe"}]
sendgrid - [{"event":"deferred"},{"event":"processed"},{"event":"group_resubscribe"}]
postmark dead_address {"RecordType":"Bounce","Type":"BadEmailAddress"}
postmark temporary {"RecordType":"Bounce","Type":"SoftBounce","Details":"550 5.1.1 user unknown"}
postmark sender_blocked {"RecordType":"Bounce","Type":"Blocked"}
postmark - {"RecordType":"Bounce","Type":"AutoResponder"}
postmark - {"RecordType":"Bounce","Type":"Transient"}
postmark - {"RecordType":"SubscriptionChange","SuppressSending":true,"SuppressionReason":"HardBounce"}
postmark - {"RecordType":"SubscriptionChange","SuppressSending":false}
mailgun dead_address {"event-data":{"event":"failed","severity":"permanent","reason":"generic","delivery-status":{"message":"550 5.1.1 user unknown"}}}
mailgun unknown {"event-data":{"event":"failed","severity":"permanent","reason":"generic"}}
mailgun sender_blocked {"event-data":{"event":"failed","severity":"permanent","reason":"espblock"}}
mailgun temporary {"event-data":{"event":"failed","severity":"permanent","reason":"old"}}
mailgun rejected {"event-data":{"event":"failed","severity":"permanent","reason":"suppress-unsubscribe"}}
mailgun - {"event-data":{"event":"failed","severity":"temporary"}}
resend dead_address {"type":"email.bounced","data":{"bounce":{"type":"Permanent","message":"It can harm your reputation."}}}
resend temporary {"type":"email.bounced","data":{"bounce":{"type":"Temporary"}}}
resend rejected {"type":"email.suppressed","data":{}}
resend - {"type":"email.delivery_delayed","data":{}}
resend - null"#;

fn event(provider: Provider, body: &str, now_ms: i64) -> Option<CustomerEvent> {
    let effect: EffectId = "e1~00000000c0ffee01~1~default~ann~1~7~0".parse().unwrap();
    let receipt = read_receipts(provider, &read_json(body).unwrap()).pop()?;
    let now = Timestamp::from_unix_ms(now_ms);
    Some(receipt.event((&effect).into(), now).unwrap())
}

#[test]
fn only_a_dead_address_is_a_permanent_bounce() {
    for line in CASES.trim().lines() {
        let fields: Vec<&str> = line.splitn(3, ' ').collect();
        let provider = serde_json::from_value(fields[0].into()).unwrap();
        let event = event(provider, fields[2], 0);
        let property = |name: &str| event.as_ref()?.properties.get(name);
        let found = property("cause").and_then(Value::as_text);
        let found = found.or_else(|| Some(event.as_ref()?.name.as_str()));
        assert_eq!(found.unwrap_or("-"), fields[1], "{line}");
        let is_permanent = property("permanent") == Some(&Value::Bool(true));
        assert_eq!(is_permanent, fields[1] == "dead_address", "{line}");
        let is_soft = property("permanent") == Some(&Value::Bool(false));
        assert_eq!(property("fallback").is_some(), is_soft, "{line}");
    }
}

#[test]
fn a_repeat_has_the_same_id_and_a_new_fact_has_another() {
    let event = |body: &str, now_ms| event(Provider::Sendgrid, body, now_ms).unwrap();
    let hard = r#"{"event":"bounce"}"#;
    assert_eq!(event(hard, 1).id, event(hard, 2).id);
    assert_ne!(event(hard, 1).id, event(r#"{"event":"dropped"}"#, 1).id);
    let first = r#"{"event":"unsubscribe","timestamp":5}"#;
    assert_eq!(event(first, 9_000), event(first, 60_000));
    assert_eq!(event(first, 9_000).occurred_at.unix_ms(), 5_999);
    assert_eq!(event(first, 5_500).occurred_at.unix_ms(), 5_500);
    assert_ne!(
        event(first, 9_000).id,
        event(&first.replace('5', "7"), 9_000).id
    );
}

#[test]
fn the_token_is_also_found_without_metadata() {
    let token = "a".repeat(48);
    for (provider, body) in [
        (
            Provider::Sendgrid,
            r#"{"event":"bounce","smtp-id":"<TOKEN.1@a.example>"}"#,
        ),
        (
            Provider::Resend,
            r#"{"type":"email.delivered","data":{"message_id":"<TOKEN.1@a.example>"}}"#,
        ),
        (
            Provider::Mailgun,
            r#"{"event-data":{"event":"delivered","message":{"headers":{"message-id":"TOKEN.1@a.example"}}}}"#,
        ),
        (
            Provider::Ses,
            r#"{"notificationType":"Delivery","mail":{"headers":[{"name":"x-journeyd-message-token","value":"TOKEN"}]}}"#,
        ),
    ] {
        let body = read_json(&body.replace("TOKEN", &token)).unwrap();
        let receipt = read_receipts(provider, &body).remove(0);
        assert_eq!(receipt.message_token.as_ref(), Some(&token), "{body:?}");
    }
}
