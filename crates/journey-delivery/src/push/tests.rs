//! The verdict for several devices.

use std::sync::Mutex;

use journey_types::{AddressId, Channel};

use super::*;
use crate::verdict::AttemptClass;

/// The token says how the provider answers. A device with the token `had` has the message already.
fn device(idx: u8, token: &str) -> Device {
    Device {
        id: AddressId::new([idx; 10]),
        channel: Channel::new("push").unwrap(),
        token: token.to_owned(),
        keys: None,
        platform: String::new(),
        reached_by: Some(if token == "had" { "tag" } else { "older" }.to_owned()),
    }
}

fn answer(token: &str) -> DeviceResult {
    let reason = token.to_owned();
    let retry = |reason, after| Ok(Attempt::retry(AttemptClass::ServerError, reason, after));
    match token {
        "ok" => Ok(Attempt::sent()),
        "busy" => retry(reason, None),
        "wait" => retry(reason, Some(TimeSpan::from_secs(9))),
        "lost" => retry(NO_ANSWER.to_owned(), None),
        "bad" => Ok(Attempt::bad_message(reason)),
        _ => Err(DeadDevice {
            status: "410".to_owned(),
            reason,
        }),
    }
}

/// The verdict, then each event with the index of its device.
async fn outcome(tokens: &str, number: u32) -> String {
    let devices = (0..).zip(tokens.split_whitespace());
    let devices: Vec<Device> = devices.map(|(idx, it)| device(idx, it)).collect();
    let (this, asked) = (
        Try {
            number,
            ..Try::FIRST
        },
        Mutex::new(Vec::new()),
    );
    let send = |it: &Device| {
        asked.lock().unwrap().push(it.token.clone());
        std::future::ready(answer(&it.token))
    };
    let attempt = send_to_devices(&devices, "tag", this, send).await;
    assert!(!asked.lock().unwrap().contains(&"had".to_owned()));
    let mut words = vec![match attempt.verdict {
        Verdict::Sent | Verdict::Delivered { .. } => "sent".to_owned(),
        Verdict::FailedForGood { .. } => "failed".to_owned(),
        Verdict::FailedForNow {
            reason,
            retry_after,
        } => format!("retry {reason} {}", retry_after.map_or(0, |it| it.ms())),
    }];
    for event in attempt.events {
        let key = event.key.as_str();
        let (id, attempt) = key.split_once('~').unwrap_or((key, ""));
        assert!(event.name != DEVICE_REACHED || attempt == number.to_string());
        let idx = id.parse::<AddressId>().map(|it| it.bytes()[0].to_string());
        words.push(format!("{}{}", event.name, idx.unwrap_or_default()));
    }
    words.join(", ")
}

#[tokio::test]
async fn one_verdict_covers_all_devices_and_only_dead_ones_are_removed() {
    for (tokens, number, expected) in [
        ("ok ok", 1, "sent"),
        ("ok dead bad", 1, "sent, device_removed1"),
        (
            "dead dead",
            1,
            "failed, device_removed0, device_removed1, message_bounced",
        ),
        ("dead bad", 1, "failed, device_removed0"),
        ("", 1, "failed"),
        (
            "ok busy dead",
            1,
            "retry busy 0, device_removed2, device_reached0",
        ),
        ("busy wait", 9, "retry busy 9000"),
        ("busy lost busy", 1, "retry no answer 0"),
        // A message of the other lane has replaced the tag of the first device.
        ("ok busy", 4, "retry busy 0, device_reached0"),
        ("ok busy", 5, "sent"),
        ("had busy", 4, "retry busy 0"),
        ("had busy", 5, "sent"),
        ("had dead", 2, "sent, device_removed1"),
        ("had", 2, "sent"),
    ] {
        assert_eq!(outcome(tokens, number).await, expected, "{tokens}");
    }
}
