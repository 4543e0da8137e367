//! Addresses made for each effect.

use super::{ReturnPath, UnsubscribeLink};
use crate::mail::message;

#[test]
fn a_return_path_names_the_effect_where_it_is_asked_to() {
    let of = |text: &str| ReturnPath::parse(text).unwrap().of(&message());
    assert_eq!(of("bounces@shop.example"), "bounces@shop.example");
    let named = of("bounces+{effect}@shop.example");
    let id = named.strip_prefix("bounces+").unwrap();
    let id = id.strip_suffix("@shop.example").unwrap();
    let effect = crate::mail::marks::unpacked(id).unwrap();
    assert_eq!(effect.to_string(), message().effect_id);
    // An id that is too long there is left to the `Message-ID`.
    let long = message();
    let long = crate::Delivery {
        effect_id: long.effect_id.replace("ann", &"a".repeat(60)),
        ..long
    };
    let path = ReturnPath::parse("bounces+{effect}@shop.example").unwrap();
    assert_eq!(path.of(&long), "bounces+0@shop.example");
}

#[test]
fn return_paths_that_would_not_come_back_are_refused() {
    for (text, expected) in [
        ("bounces", "is not an e-mail address"),
        ("bounces{effect}@shop.example", "delimited by characters"),
        ("{effect}+{effect}@shop.example", "delimited by characters"),
        ("b+{efect}@shop.example", "a placeholder other than"),
        ("b ounces@shop.example", "a space"),
        ("rückläufer@shop.example", "non-ASCII"),
    ] {
        let refused = ReturnPath::parse(text).unwrap_err();
        assert!(refused.contains(expected), "{text}: {refused}");
    }
}

#[test]
fn a_link_carries_whose_it_is() {
    let mut delivery = message();
    delivery.customer_id = "ann lee&x=1".to_owned();
    let of = |text: &str| UnsubscribeLink::parse(text).unwrap().of(&delivery);
    assert_eq!(
        of("https://shop.example/u?c={customer}&p={purpose}"),
        "https://shop.example/u?c=ann%20lee%26x%3D1&p=marketing"
    );
    assert_eq!(
        of("mailto:leave@shop.example?subject={customer}"),
        "mailto:leave@shop.example?subject=ann%20lee%26x%3D1"
    );
    let takes_one_click = |text| UnsubscribeLink::parse(text).unwrap().takes_one_click();
    assert!(takes_one_click("https://shop.example/u"));
    assert!(!takes_one_click("mailto:leave@shop.example"));
}

#[test]
fn links_that_mail_readers_could_not_use_are_refused() {
    for text in [
        "",
        "shop.example/u",
        "http://shop.example/u",
        "https://",
        "https://shop.example/a b",
        "https://shop.example/>\r\nBcc: x@y.example",
        "mailto:",
        "mailto:leave",
    ] {
        let refused = UnsubscribeLink::parse(text).unwrap_err();
        assert!(
            refused.contains("must be `https://host/path`"),
            "{text}: {refused}"
        );
    }
    let refused = UnsubscribeLink::parse("https://shop.example/{user}").unwrap_err();
    assert!(refused.contains("other than {effect}, {customer} and {purpose}"));
}
