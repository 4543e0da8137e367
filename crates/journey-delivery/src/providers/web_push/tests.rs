//! Encryption against the example of RFC 8291, and VAPID keys.

use super::*;

const BROWSER: &str =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
const SENDER: &str =
    "BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8";

fn keys() -> WebPushKeys {
    WebPushKeys::from_base64(BROWSER, "BTBZMqHH6r4Tts7J_aSIgg").unwrap()
}

#[test]
fn the_example_of_rfc_8291_has_the_same_bytes() {
    let shared = "kyrL1jIIOHEzg3sM2ZWRHDRB62YACZhhSlknJ672kSs";
    let [public, shared, salt] =
        [SENDER, shared, "DGv6ra1nlYgDCS1FRnbzlw"].map(|it| URL_SAFE_NO_PAD.decode(it).unwrap());
    let payload = b"When I grow up, I want to be a watermelon";
    let body = encrypt_with(&keys(), &public, &shared, &salt, payload).unwrap();
    assert_eq!(
        URL_SAFE_NO_PAD.encode(body),
        "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS\
         6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qu\
         lcy4a-fN"
    );
}

#[test]
fn the_largest_payload_fills_the_body_and_a_point_off_the_curve_fails() {
    let body = encrypt(&keys(), &[b'x'; PAYLOAD_SIZE_BYTES_MAX]).unwrap();
    assert_eq!(body.len(), 4_096);
    let mut invalid = keys();
    invalid.p256dh[64] ^= 1;
    assert!(encrypt(&invalid, b"x").is_err());
}

#[test]
fn a_key_file_needs_a_matching_pair() {
    let (file, public_key) = generate_vapid_key().unwrap();
    assert!(read_vapid_key(file.as_bytes()).is_some());
    assert!(read_vapid_key(file.replace(&public_key, SENDER).as_bytes()).is_none());
}

#[test]
fn the_audience_is_the_origin_without_a_default_port() {
    for (endpoint, origin) in [
        ("https://push.example/a?b", "https://push.example"),
        ("https://ann@push.example:443/a", "https://push.example"),
        ("https://[::1]:8443/a", "https://[::1]:8443"),
    ] {
        assert_eq!(origin_of(&endpoint.parse().unwrap()), origin);
    }
}
