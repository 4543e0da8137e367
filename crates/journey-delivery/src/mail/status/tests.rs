//! Which status says that an address is dead.

use super::{MailStatus, quoted_reply, reply_code_in};
use crate::mail::BounceCause;

fn status(text: &str) -> MailStatus {
    text.parse().unwrap()
}

#[test]
fn only_address_statuses_state_a_dead_address() {
    let is_dead = |text| status(text).cause() == Some(BounceCause::DeadAddress);
    for dead in ["5.1.1", "5.1.2", "5.1.10", "5.4.4"] {
        assert!(is_dead(dead), "{dead}");
    }
    for alive in [
        "4.1.1", "5.2.2", "5.2.3", "5.1.8", "5.3.4", "5.4.7", "5.6.0", "5.7.1", "2.0.0", "5.0.0",
        "5.2.0", "5.2.1", "5.1.90",
    ] {
        assert!(!is_dead(alive), "{alive}");
    }
}

#[test]
fn codes_are_found_in_text_but_not_in_ip_addresses() {
    let text = "host [5.1.1.9] port 587 said: 550-5.0.0 full (#5.2.2).";
    assert_eq!(MailStatus::find(text), Some(status("5.2.2")));
    assert_eq!(reply_code_in(text), Some(550));
    assert_eq!(MailStatus::find("host 5.1.1.9, version v5.1.1"), None);
}

#[test]
fn the_quoted_reply_starts_at_the_receivers_code() {
    for (text, reply) in [
        ("host said:\n  550 no", Some("550 no")),
        ("server returned '550 no'", Some("'550 no'")),
        ("550 5.1.351 Bad address -> 554 no", Some("554 no")),
        (
            "550 ann -> bob is unknown",
            Some("550 ann -> bob is unknown"),
        ),
        ("<<< 550 no\n550 User unknown", Some("550 no")),
        ("<<< 451 later\n<<< 550 no\n<<< 503 no", Some("550 no")),
        (
            "<<< 550-not\n<<< 550 here\n<<< 554 no",
            Some("550-not 550 here"),
        ),
        ("<<< 250 ok\n550 Host unknown", Some("550 Host unknown")),
        ("no mailbox among 550,000", None),
    ] {
        assert_eq!(quoted_reply(text).as_deref(), reply, "{text}");
    }
}

#[test]
fn other_words_are_no_status() {
    for text in [
        "", "5", "5.1", "5.1.1.1", "5.a.1", "3.1.1", "5.1.1000", "+5.1.1", "550",
    ] {
        assert!(text.parse::<MailStatus>().is_err(), "{text}");
    }
    assert_eq!(status("5.1.10").to_string(), "5.1.10");
}
