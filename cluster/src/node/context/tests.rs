//! The addresses that a node announces.

use super::own_place;
use crate::config::Config;

#[test]
fn place_is_what_is_bound_unless_another_address_is_advertised() {
    let (api, peers) = (
        "127.0.0.1:7701".parse().unwrap(),
        "127.0.0.1:7703".parse().unwrap(),
    );
    let mut config = Config::default();
    let bound = own_place(&config, api, Some(peers));
    assert_eq!(bound.api_address, "127.0.0.1:7701");
    assert_eq!(bound.peer_address, "127.0.0.1:7703");
    let alone = own_place(&config, api, None);
    assert_eq!(
        alone.peer_address, "",
        "a node without peers has no such address"
    );
    config.cluster.advertise = Some("node:1".to_owned());
    config.cluster.peer_advertise = Some("node:3".to_owned());
    config.cluster.zone = "east".to_owned();
    config.cluster.weight = 7;
    let told = own_place(&config, api, Some(peers));
    assert_eq!(
        (told.api_address.as_str(), told.peer_address.as_str()),
        ("node:1", "node:3")
    );
    assert_eq!((told.zone.as_str(), told.weight), ("east", 7));
}
