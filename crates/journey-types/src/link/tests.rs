//! A link cannot be changed, and its format is stable.

use super::{Link, LinkKind};
use crate::ClusterKey;

const KEY: ClusterKey = ClusterKey::new([1; 16]);

fn link(kind: LinkKind, payload: &str) -> Link {
    Link {
        kind,
        message_token: "abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnop".to_owned(),
        payload: payload.to_owned(),
    }
}

#[test]
fn every_kind_and_payload_is_read_back() {
    for kind in LinkKind::ALL {
        for payload in ["", "email\nmarketing", "https://shop.example/ü?a=1&b=<\"."] {
            let path = link(kind, payload).path(&KEY);
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/.-_".contains(&byte);
            assert!(path.bytes().all(is_plain), "{path}");
            assert_eq!(Link::from_path(&KEY, &path), Some(link(kind, payload)));
        }
    }
}

#[test]
fn any_change_is_rejected() {
    let link = link(LinkKind::Unsubscribe, "email\nmarketing");
    for path in [link.path(&KEY), link.private_path(&KEY, |_| 7)] {
        assert_eq!(Link::from_path(&KEY, &path).as_ref(), Some(&link));
        assert_eq!(Link::from_path(&ClusterKey::new([2; 16]), &path), None);
        for idx in 0..path.len() {
            assert_eq!(Link::from_path(&KEY, &path[..idx]), None);
            for other in (' '..='~').filter(|other| !path[idx..].starts_with(*other)) {
                let changed = format!("{}{other}{}", &path[..idx], &path[idx + 1..]);
                assert_eq!(Link::from_path(&KEY, &changed), None, "{changed}");
            }
        }
    }
}

#[test]
fn links_that_were_sent_stay_valid() {
    let sent = "/m/u/abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnop.ZW1haWwKbWFya2V0aW5n.\
                addd6e04d28777b50aeea37dafc09e92";
    let expected = link(LinkKind::Unsubscribe, "email\nmarketing");
    assert_eq!(expected.path(&KEY), sent);
    let sent = "/m/u/abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnop.ZW1haWwKbWFya2V0aW5n.\
                00000000000000000000000000000007bbb47e85d5b59c3c";
    assert_eq!(expected.private_path(&KEY, |_| 7), sent);
    assert!(Link::has_private_mac(sent, |_| 7) && !Link::has_private_mac(sent, |_| 8));
}
