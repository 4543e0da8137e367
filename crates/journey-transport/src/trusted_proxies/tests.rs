//! The client's address behind common proxies.

use http::HeaderMap;

use super::{FORWARDED_FOR, FORWARDED_HOST, TrustedProxies, subscriber_network};

fn client(proxies: &TrustedProxies, peer: &str, lines: &[&str]) -> String {
    let mut headers = HeaderMap::new();
    for line in lines {
        headers.append(FORWARDED_FOR, line.parse().unwrap());
    }
    let address = proxies.client_address(peer.parse().unwrap(), &headers);
    address.to_string()
}

#[test]
fn by_default_only_a_private_peer_can_name_the_client() {
    let proxies = TrustedProxies::default();
    for (peer, forwarded, expected) in [
        ("192.0.2.1", "192.0.2.2", "192.0.2.1"),
        ("127.0.0.1", "192.0.2.3, 192.0.2.2, 10.0.0.1", "192.0.2.2"),
        ("::ffff:10.0.0.1", "192.0.2.3, unknown", "10.0.0.1"),
        ("100.64.0.1", "192.0.2.2", "192.0.2.2"),
        ("::1", "2001:db8::1:2:3:4", "2001:db8::1:2:3:4"),
        ("10.0.0.1", "192.0.2.2:50123", "192.0.2.2"),
        ("10.0.0.1", "[2001:db8::1]:8080", "2001:db8::1"),
        ("10.0.0.1", "[2001:db8::1]", "2001:db8::1"),
        ("10.0.0.1", "", "10.0.0.1"),
    ] {
        assert_eq!(client(&proxies, peer, &[forwarded]), expected);
    }
    let lines = ["192.0.2.3", "192.0.2.2"];
    assert_eq!(client(&proxies, "10.0.0.1", &lines), "192.0.2.2");
}

#[test]
fn a_proxy_with_a_public_address_is_trusted_once_it_is_listed() {
    let chain = ["192.0.2.9, 192.0.2.2, 203.0.113.7"];
    for (entries, expected) in [
        (vec![], "10.0.0.1"),
        (vec!["private"], "203.0.113.7"),
        (vec!["private", "203.0.113.0/24"], "192.0.2.2"),
        (vec!["10.0.0.1", "203.0.113.7"], "192.0.2.2"),
    ] {
        let proxies = TrustedProxies::parse(entries).unwrap();
        assert_eq!(client(&proxies, "10.0.0.1", &chain), expected);
    }
    let error = TrustedProxies::parse(["10.0.0.0/33"]).unwrap_err();
    assert!(error.contains("`10.0.0.0/33`"), "{error}");
}

#[test]
fn only_a_trusted_proxy_can_name_the_host() {
    let mut headers = HeaderMap::new();
    headers.insert(FORWARDED_HOST, "shop.example, inner".parse().unwrap());
    for (peer, expected) in [("10.0.0.1", Some("shop.example")), ("192.0.2.1", None)] {
        let proxies = TrustedProxies::default();
        let host = proxies.forwarded(peer.parse().unwrap(), &headers, FORWARDED_HOST);
        assert_eq!(host, expected);
    }
}

#[test]
fn an_ipv6_subscriber_is_one_client() {
    let network = subscriber_network("2001:db8::1:2:3:4".parse().unwrap());
    assert_eq!(network.to_string(), "2001:db8::");
}
