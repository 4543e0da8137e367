//! Which links are restricted before and after an upgrade and a rotation.

use journey_types::{ClusterKey, Link, LinkKind};

use super::LinkKeys;

const SALT: ClusterKey = ClusterKey::new([7; 16]);

fn link(payload: &str) -> Link {
    Link {
        kind: LinkKind::Confirm,
        message_token: "token".to_owned(),
        payload: payload.to_owned(),
    }
}

fn is_restricted(keys: &LinkKeys, path: &str) -> Option<bool> {
    keys.verify(path).map(|verified| verified.is_restricted)
}

#[test]
fn format_5_signs_with_the_salt_alone() {
    let keys = LinkKeys::new(SALT, None);
    let path = keys.sign(&link("email"));
    assert_eq!(path, link("email").path(&SALT));
    assert_eq!(is_restricted(&keys, &path), Some(false));
    assert_eq!(keys.form_key(), SALT);
}

#[test]
fn only_the_current_key_signs_an_unrestricted_link() {
    let current = LinkKeys::new(SALT, Some("current"));
    let retired = LinkKeys::new(SALT, Some("retired"));
    let (email, sms) = (link("email"), link("sms"));
    let path = current.sign(&email);
    assert_eq!(is_restricted(&current, &path), Some(false));

    let (_, macs) = path.rsplit_once('.').unwrap();
    let copied_mac = u128::from_str_radix(&macs[..32], 16).unwrap();
    for restricted in [
        email.path(&SALT),
        retired.sign(&email),
        sms.private_path(&SALT, |_| copied_mac),
    ] {
        assert_eq!(is_restricted(&current, &restricted), Some(true));
    }
    let other_cluster = LinkKeys::new(ClusterKey::new([8; 16]), Some("current"));
    assert_eq!(other_cluster.verify(&path), None);
    assert_ne!(current.form_key(), SALT);
    assert_ne!(current.form_key(), retired.form_key());
}
