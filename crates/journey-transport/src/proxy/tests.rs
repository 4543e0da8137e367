//! The rules of `NO_PROXY`, and tunnels through a mock proxy.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use super::Proxy;

fn proxy(variables: &[(&str, &str)]) -> Proxy {
    Proxy::from_environment(variables.iter().map(|it| (it.0.into(), it.1.into())))
}

#[test]
fn no_proxy_lists_domains_addresses_and_ranges() {
    let cases = [
        ("", "shop.example", true),
        ("*", "shop.example", false),
        ("a.example, SHOP.example", "Shop.example.", false),
        ("shop.example", "api.shop.example", false),
        (".shop.example", "shop.example", false),
        ("*.shop.example", "api.shop.example", false),
        ("shop.example", "myshop.example", true),
        ("shop.example:443", "shop.example", false),
        ("shop.example:8443", "shop.example", true),
        ("10.0.0.0/8", "10.1.2.3", false),
        ("10.0.0.0/16", "10.1.2.3", true),
        ("10.1.2.3", "10.1.2.3", false),
        ("2.3", "10.1.2.3", true),
        ("fd00::/8", "fd12::1", false),
        ("[fd12::1]:443", "fd12::1", false),
        ("", "localhost", false),
        ("", "::1", false),
    ];
    for (no_proxy, host, applies) in cases {
        let proxy = proxy(&[("HTTPS_PROXY", "proxy:3128"), ("no_proxy", no_proxy)]);
        assert_eq!(proxy.applies_to(host, 443), applies, "{no_proxy} {host}");
    }
    assert!(!proxy(&[("HTTPS_PROXY", "")]).applies_to("shop.example", 443));
}

/// Returns the request that the proxy received, and the client's result.
async fn tunnel(response: &str) -> (String, Result<(), String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let url = format!("http://ann:p%40ss@{address}/");
    let proxy = proxy(&[("https_proxy", &url), ("HTTPS_PROXY", "socks5://ignored")]);
    let serve = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = Vec::new();
        while !request.ends_with(b"\r\n\r\n") {
            request.push(stream.read_u8().await.unwrap());
        }
        stream.write_all(response.as_bytes()).await.unwrap();
        String::from_utf8(request).unwrap()
    };
    let (request, result) = tokio::join!(serve, proxy.connect("localhost", address.port()));
    let request = request.replace(&address.port().to_string(), "PORT");
    (request, result.map(drop).map_err(|it| it.to_string()))
}

#[tokio::test]
async fn a_tunnel_is_requested_with_credentials_and_a_rejection_is_reported() {
    let (request, result) = tunnel("HTTP/1.0 200 Connection established\r\n\r\n").await;
    let expected = "CONNECT localhost:PORT HTTP/1.1\r\nHost: localhost:PORT\r\n\
                    Proxy-Authorization: Basic YW5uOnBAc3M=\r\n\r\n";
    assert_eq!((request.as_str(), result), (expected, Ok(())));
    for (response, reason) in [("HTTP/1.1 407 No\r\n\r\n", "407 Proxy"), ("", "not HTTP")] {
        let error = tunnel(response).await.1.unwrap_err();
        assert!(error.contains(reason) && !error.contains("ann"), "{error}");
    }
}

#[test]
fn unsupported_urls_are_not_bypassed() {
    for url in ["socks5://proxy", "https://proxy", "http://ann:a/b@proxy"] {
        let proxy = proxy(&[("HTTPS_PROXY", url)]);
        assert!(proxy.applies_to("shop.example", 443), "{url}");
        assert!(proxy.0.unwrap().server.is_none(), "{url}");
    }
}
