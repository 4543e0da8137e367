//! Spellings of one address are equal, and different addresses stay apart.

use journey_types::{AddressId, ClusterKey, WorkspaceId};

use super::Address;

#[test]
fn spellings_of_one_address_are_equal() {
    for (one, other) in [
        ("bob.lee@home.example", " Bob.Lee@Home.Example "),
        ("dana@home.example", "\"Roy, Dana\" <dana@home.example>"),
        ("dana@home.example", "<MAILTO:dana@home.example.>"),
        ("cem@xn--bcher-kva.example", "cem@BÜCHER.example"),
        ("zoë@home.example", "Zoe\u{308}@home.example"),
        ("+491715550100", "+49 (0) 171 555-0100"),
        ("+491715550100", "0049 171 5550100"),
        ("+491715550100", "whatsapp:+491715550100"),
        ("+491715550100", "491715550100"),
        ("+491715550100", "+49 0171 5550100 ext. 7"),
        ("+491715550100", "\u{202a}+49 (0) 171 5550100\u{202c}"),
    ] {
        assert!(Address::new(one).unwrap().is_spelled(other), "{other}");
    }
}

#[test]
fn different_addresses_stay_apart() {
    for (one, other) in [
        ("ann@home.example", "ann+shop@home.example"),
        ("ann.lee@home.example", "annlee@home.example"),
        ("+491715550100", "01715550100"),
        ("fcm-Token_A", "fcm-token_a"),
        ("https://push.example/A@b", "https://push.example/a@b"),
    ] {
        assert!(!Address::new(one).unwrap().is_spelled(other), "{other}");
    }
    assert_eq!(Address::new("  "), None);
}

#[test]
fn a_number_keeps_the_key_under_which_it_was_stored() {
    let (key, workspace) = (ClusterKey::new([1; 16]), WorkspaceId::default_workspace());
    for (text, keys) in [
        ("+44 7700 900123", &["447700900123"][..]),
        ("+44 07700 900123", &["447700900123", "4407700900123"][..]),
        (
            "+1 415 555 0123 x7",
            &["14155550123", "+1 415 555 0123 x7"][..],
        ),
        ("+52 55 5555 0123", &["525555550123", "5215555550123"][..]),
    ] {
        let expected = keys.iter().map(|it| AddressId::of(&key, &workspace, it));
        let ids = Address::new(text).unwrap().ids(&key, &workspace, None);
        assert_eq!(ids, expected.collect::<Vec<_>>(), "{text}");
    }
}
