//! How origins are written and matched.

use super::AllowedOrigin;

#[test]
fn an_origin_matches_as_browsers_send_it() {
    for (allowed, sent, expected) in [
        ("https://shop.example", "https://shop.example", true),
        (" HTTPS://Shop.Example:443/", "https://shop.example", true),
        ("http://localhost:3000", "http://localhost:3000", true),
        ("capacitor://localhost", "capacitor://localhost", true),
        ("https://*.shop.example", "https://eu.shop.example", true),
        ("https://*.shop.example", "https://shop.example", false),
        ("https://*.shop.example", "https://myshop.example", false),
        ("https://*.shop.example", "http://eu.shop.example", false),
        ("https://shop.example", "https://shop.example:8443", false),
        ("https://shop.example", "https://shop.example.org", false),
        ("https://shop.example", "null", false),
    ] {
        let found = AllowedOrigin::parse(allowed).unwrap().matches(sent);
        assert_eq!(found, expected, "{allowed} and {sent}");
    }
}

#[test]
fn other_texts_are_not_origins() {
    for text in [
        "",
        "*",
        "shop.example",
        "https://",
        "https://*",
        "https://a.*.example",
        "https://shop.example/cart",
    ] {
        assert_eq!(AllowedOrigin::parse(text), None, "{text}");
    }
}
