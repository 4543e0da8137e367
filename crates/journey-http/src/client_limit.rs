//! Limits the form submissions of each client on this node.

use std::net::{IpAddr, Ipv6Addr};

use axum::extract::ConnectInfo;
use axum::http::request::Parts;
use journey_node::rate_limit::{RateLimiter, SlidingWindow, WhenFull, WindowLimit};
use journey_types::Timestamp;

use crate::limits::{FORM_CLIENT_SUBMISSIONS_MAX, FORM_CLIENT_WINDOW, FORM_CLIENTS_MAX};

const LIMIT: WindowLimit = WindowLimit {
    n_max: FORM_CLIENT_SUBMISSIONS_MAX,
    period: FORM_CLIENT_WINDOW,
};

/// Counts the submissions by the client's IP address.
#[derive(Debug)]
pub(crate) struct ClientLimit(RateLimiter<SlidingWindow>);

impl Default for ClientLimit {
    fn default() -> Self {
        Self(RateLimiter::new(FORM_CLIENTS_MAX, WhenFull::Reset))
    }
}

impl ClientLimit {
    /// Counts a submission, and returns whether it is within the limit.
    pub(crate) fn admit(&self, request: &Parts, now: Timestamp) -> bool {
        self.0.admit(client_of(request), &[LIMIT], now).is_ok()
    }
}

/// The nearest public address of a request. A peer on a private network is taken as a proxy, which
/// appends its own peer to `X-Forwarded-For`. The client can forge only the entries before that.
fn client_of(request: &Parts) -> Option<IpAddr> {
    let peer = request.extensions.get::<ConnectInfo<Option<IpAddr>>>()?.0?;
    let headers = request.headers.get_all("x-forwarded-for").iter().rev();
    let entries = headers.flat_map(|it| it.as_bytes().rsplit(|byte| *byte == b','));
    let forwarded = entries.map_while(|it| str::from_utf8(it).ok()?.trim().parse().ok());
    let mut client = peer;
    for address in [peer].into_iter().chain(forwarded) {
        client = address.to_canonical();
        let is_private = match client {
            IpAddr::V4(it) => it.is_private() || it.is_loopback(),
            IpAddr::V6(it) => it.is_unique_local() || it.is_loopback(),
        };
        if !is_private {
            break;
        }
    }
    Some(match client {
        IpAddr::V4(_) => client,
        // One subscriber line has a whole /64 network.
        IpAddr::V6(it) => Ipv6Addr::from_bits(it.to_bits() & (u128::MAX << 64)).into(),
    })
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    fn request(peer: &str, forwarded: &str) -> Parts {
        let request = Request::builder().header("x-forwarded-for", forwarded);
        let request = request.extension(ConnectInfo(peer.parse::<IpAddr>().ok()));
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn only_a_private_peer_can_name_the_client() {
        for (peer, forwarded, client) in [
            ("192.0.2.1", "192.0.2.2", "192.0.2.1"),
            ("127.0.0.1", "192.0.2.3, 192.0.2.2, 10.0.0.1", "192.0.2.2"),
            ("::ffff:10.0.0.1", "192.0.2.3, unknown", "10.0.0.1"),
            ("::1", "2001:db8::1:2:3:4", "2001:db8::"),
        ] {
            assert_eq!(client_of(&request(peer, forwarded)), client.parse().ok());
        }
    }

    #[test]
    fn a_client_is_admitted_again_after_the_window() {
        let (limit, now) = (ClientLimit::default(), Timestamp::EPOCH);
        let client = request("192.0.2.1", "");
        assert_eq!((0..30).filter(|_| limit.admit(&client, now)).count(), 10);
        assert!(limit.admit(&client, now.plus(FORM_CLIENT_WINDOW)));
    }
}
