//! Finds the client of a request that has passed through reverse proxies or load balancers.

use std::net::{IpAddr, Ipv6Addr};

use http::HeaderMap;
use ipnet::IpNet;

/// The header to which each proxy appends the address of its peer.
pub const FORWARDED_FOR: &str = "x-forwarded-for";
/// The header in which a proxy passes the `Host` that the client has sent.
pub const FORWARDED_HOST: &str = "x-forwarded-host";
/// The header in which a proxy passes the scheme that the client has used.
pub const FORWARDED_PROTO: &str = "x-forwarded-proto";

/// The entry that stands for [`PRIVATE_NETWORKS`].
const PRIVATE: &str = "private";

/// Loopback, RFC 1918, the shared address space of RFC 6598, and unique local IPv6 addresses.
const PRIVATE_NETWORKS: [&str; 7] = [
    "127.0.0.0/8",
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "::1/128",
    "fc00::/7",
];

/// The networks whose `X-Forwarded-*` headers are used. The default is all private networks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrustedProxies(Vec<IpNet>);

impl Default for TrustedProxies {
    fn default() -> Self {
        Self::parse([PRIVATE]).expect("the private networks are valid")
    }
}

impl TrustedProxies {
    /// Parses IP addresses, networks in CIDR notation and the word `private`.
    ///
    /// # Errors
    /// A message that names the invalid entry.
    pub fn parse<'e>(entries: impl IntoIterator<Item = &'e str>) -> Result<Self, String> {
        let mut networks = Vec::new();
        for entry in entries {
            if entry == PRIVATE {
                for network in PRIVATE_NETWORKS {
                    networks.push(parse_network(network)?);
                }
            } else {
                networks.push(parse_network(entry)?);
            }
        }
        Ok(Self(networks))
    }

    /// The address of the client: the nearest address that is not a trusted proxy. The client can
    /// forge only the entries of `X-Forwarded-For` before that one.
    #[must_use]
    pub fn client_address(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        if self.contains(peer) {
            self.client_behind(peer, headers)
        } else {
            peer.to_canonical()
        }
    }

    /// As [`Self::client_address`], for a peer that is known to be a proxy.
    #[must_use]
    pub fn client_behind(&self, proxy: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines = headers.get_all(FORWARDED_FOR).iter().rev();
        let entries = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));
        let mut client = proxy;
        for address in entries.map_while(parse_forwarded_address) {
            client = address;
            if !self.contains(address) {
                break;
            }
        }
        client.to_canonical()
    }

    /// The first value of [`FORWARDED_HOST`] or [`FORWARDED_PROTO`], if the peer is a trusted proxy.
    #[must_use]
    pub fn forwarded<'h>(
        &self,
        peer: IpAddr,
        headers: &'h HeaderMap,
        name: &str,
    ) -> Option<&'h str> {
        let line = headers.get(name).filter(|_| self.contains(peer))?;
        line.to_str().ok()?.split(',').next().map(str::trim)
    }

    fn contains(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.0.iter().any(|network| network.contains(&address))
    }
}

/// The key of a client in a rate limit. An IPv6 subscriber has a whole /64 network.
#[must_use]
pub fn subscriber_network(client: IpAddr) -> IpAddr {
    match client {
        IpAddr::V4(_) => client,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64)).into(),
    }
}

fn parse_network(entry: &str) -> Result<IpNet, String> {
    let single = entry.parse::<IpAddr>().ok().map(IpNet::from);
    single.or_else(|| entry.parse().ok()).ok_or_else(|| {
        format!("`{entry}` is not an IP address, a network such as 203.0.113.0/24, or `{PRIVATE}`")
    })
}

/// The load balancers of Azure and AWS can append the client's port to its address.
fn parse_forwarded_address(entry: &[u8]) -> Option<IpAddr> {
    let parse = |text: &str| text.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    let entry = str::from_utf8(entry).ok()?.trim();
    parse(entry).or_else(|| {
        let (address, port) = entry.rsplit_once(':')?;
        port.parse::<u16>().ok().and_then(|_| parse(address))
    })
}

#[cfg(test)]
mod tests;
