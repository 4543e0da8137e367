//! The checks of the host and the origin.

use axum::http::header::{HOST, ORIGIN};
use axum::http::{HeaderMap, HeaderValue, Method};

use super::rejection_of;

fn rejects(method: &Method, host: &'static str, origin: Option<&'static str>) -> bool {
    let mut headers = HeaderMap::new();
    headers.insert(HOST, HeaderValue::from_static(host));
    if let Some(origin) = origin {
        headers.insert(ORIGIN, HeaderValue::from_static(origin));
    }
    rejection_of(method, &headers, None, false).is_some()
}

#[test]
fn only_localhost_and_ip_addresses_are_accepted() {
    for host in [
        "localhost:7702",
        "127.0.0.1:7702",
        "[::1]:7702",
        "10.0.0.4",
        "LOCALHOST",
    ] {
        assert!(!rejects(&Method::GET, host, None), "{host}");
    }
    for host in [
        "shop.example",
        "127.0.0.1.shop.example:7702",
        "localhost.shop.example",
        "",
    ] {
        assert!(rejects(&Method::GET, host, None), "{host}");
    }
    assert!(rejection_of(&Method::GET, &HeaderMap::new(), None, true).is_some());
}

#[test]
fn changes_come_from_the_console_itself() {
    let host = "localhost:7702";
    assert!(!rejects(&Method::POST, host, Some("http://localhost:7702")));
    // A command-line client sends no origin, and has no session that a page could use.
    assert!(!rejects(&Method::POST, host, None));
    for origin in [
        "http://localhost:8080",
        "http://shop.example",
        "null",
        "http://127.0.0.1:7702",
    ] {
        assert!(rejects(&Method::POST, host, Some(origin)), "{origin}");
    }
}

#[test]
fn any_host_name_is_accepted_with_a_login() {
    let mut headers = HeaderMap::new();
    headers.insert(HOST, HeaderValue::from_static("node1.shop.example:7702"));
    assert_eq!(rejection_of(&Method::GET, &headers, None, true), None);
    let elsewhere = HeaderValue::from_static("https://elsewhere.example");
    headers.insert(ORIGIN, elsewhere);
    assert!(rejection_of(&Method::POST, &headers, None, true).is_some());
}

#[test]
fn a_proxy_can_replace_the_host() {
    let name = "journeys.shop.example";
    for (site, forwarded_host, needs_login, is_admitted) in [
        (Some("same-origin"), None, true, true),
        (None, Some(name), true, true),
        (None, None, true, false),
        (Some("same-site"), Some("other.shop.example"), true, false),
        (Some("cross-site"), None, true, false),
        // Without a login, the name could be that of a page that uses DNS rebinding.
        (Some("same-origin"), Some(name), false, false),
    ] {
        let mut headers = HeaderMap::new();
        headers.insert(HOST, HeaderValue::from_static("127.0.0.1:7702"));
        headers.insert(ORIGIN, format!("https://{name}").parse().unwrap());
        if let Some(site) = site {
            headers.insert("sec-fetch-site", HeaderValue::from_static(site));
        }
        let rejection = rejection_of(&Method::POST, &headers, forwarded_host, needs_login);
        assert_eq!(rejection.is_none(), is_admitted, "{headers:?}");
        assert!(rejection.is_none_or(|text| text.contains("Host")));
    }
}
