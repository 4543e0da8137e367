//! `trusted-proxies`: the reverse proxies and load balancers in front of the node.

use journey_transport::TrustedProxies;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a list of IP addresses and networks")]
enum Entries {
    List(Vec<String>),
    /// An environment variable cannot hold a list.
    CommaSeparated(String),
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<TrustedProxies, D::Error> {
    let parsed = match Entries::deserialize(deserializer)? {
        Entries::List(entries) => TrustedProxies::parse(entries.iter().map(String::as_str)),
        Entries::CommaSeparated(text) => {
            let entries = text.split(',').map(str::trim);
            TrustedProxies::parse(entries.filter(|entry| !entry.is_empty()))
        }
    };
    parsed.map_err(D::Error::custom)
}
