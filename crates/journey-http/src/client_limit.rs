//! Limits the form submissions of each client on this node.

use axum::http::request::Parts;
use journey_node::rate_limit::{RateLimiter, SlidingWindow, WhenFull, WindowLimit};
use journey_transport::{TrustedProxies, subscriber_network};
use journey_types::Timestamp;

use crate::limits::{FORM_CLIENT_SUBMISSIONS_MAX, FORM_CLIENT_WINDOW, FORM_CLIENTS_MAX};
use crate::peer::client_address;

const LIMIT: WindowLimit = WindowLimit {
    n_max: FORM_CLIENT_SUBMISSIONS_MAX,
    period: FORM_CLIENT_WINDOW,
};

/// Counts the submissions by the client's IP address.
#[derive(Debug)]
pub(crate) struct ClientLimit {
    proxies: TrustedProxies,
    limiter: RateLimiter<SlidingWindow>,
}

impl ClientLimit {
    pub(crate) fn new(proxies: TrustedProxies) -> Self {
        let limiter = RateLimiter::new(FORM_CLIENTS_MAX, WhenFull::Reset);
        Self { proxies, limiter }
    }

    /// Counts a submission, and returns whether it is within the limit.
    pub(crate) fn admit(&self, request: &Parts, now: Timestamp) -> bool {
        let client = client_address(&self.proxies, request).map(subscriber_network);
        self.limiter.admit(client, &[LIMIT], now).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use axum::extract::ConnectInfo;
    use axum::http::Request;

    use super::*;

    fn request(peer: &str, forwarded: &str) -> Parts {
        let request = Request::builder().header("x-forwarded-for", forwarded);
        let request = request.extension(ConnectInfo(peer.parse::<IpAddr>().ok()));
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn each_client_of_a_proxy_has_its_own_limit() {
        let limit = ClientLimit::new(TrustedProxies::default());
        let admit = |client: String| limit.admit(&request("10.0.0.1", &client), Timestamp::EPOCH);
        assert!((0..30).all(|host| admit(format!("192.0.2.{host}:50123"))));
        let of_one_subscriber = (0..30).filter(|host| admit(format!("2001:db8::{host}")));
        assert_eq!(of_one_subscriber.count(), 10);
    }

    #[test]
    fn a_client_is_admitted_again_after_the_window() {
        let limit = ClientLimit::new(TrustedProxies::default());
        let now = Timestamp::EPOCH;
        let client = request("192.0.2.1", "");
        assert_eq!((0..30).filter(|_| limit.admit(&client, now)).count(), 10);
        assert!(limit.admit(&client, now.plus(FORM_CLIENT_WINDOW)));
    }
}
