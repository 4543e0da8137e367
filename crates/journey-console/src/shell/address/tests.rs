//! Addresses whose parts somebody has typed.

use axum::extract::Query;
use axum::http::Uri;

use super::{decode_segment, path, with_query};
use crate::routes;

const TYPED: [&str; 17] = [
    "ann", "a/b", "a?b=c", "a#b", "100%", "%2F", "Ann B", "ä", "🦊", "a+b&c", "<script>", "\\",
    ".", "..", "~", "~..", "~~",
];

fn asked(address: &str) -> Vec<(String, String)> {
    let uri: Uri = address.parse().unwrap();
    Query::try_from_uri(&uri).unwrap().0
}

#[test]
fn parts_keep_apart_from_one_another() {
    assert_eq!(
        routes::customer("north/west", "a?b#c 100% ä"),
        "/console/customers/north%2Fwest/a%3Fb%23c%20100%25%20%C3%A4"
    );
    // An encoded dot is still a dot to browsers.
    assert_eq!(path(&["c", "..", "x"]), "/c/~../x");
    assert_eq!(path(&["c", "", "x"]), "/c/~/x");
}

#[test]
fn parts_arrive_as_they_were_given() {
    for typed in TYPED.into_iter().chain([""]) {
        let address = path(&[typed, "x"]);
        let uri: Uri = address.parse().unwrap();
        let parts: Vec<_> = uri.path().split('/').collect();
        assert_eq!((parts.len(), parts[2]), (3, "x"), "{address}");
        let decoded = asked(&format!("/?part={}", parts[1]));
        assert_eq!(decode_segment(&decoded[0].1), typed);
    }
}

#[test]
fn values_arrive_as_they_were_given() {
    for typed in TYPED {
        let address = with_query("/find", &[("empty", ""), ("id", typed), ("and", typed)]);
        let given = [("id", typed), ("and", typed)];
        assert_eq!(
            asked(&address),
            given.map(|(n, v)| (n.to_owned(), v.to_owned()))
        );
    }
    assert_eq!(with_query("/find", &[("id", "")]), "/find");
    assert_eq!(with_query("/find?a=1", &[("b", "2")]), "/find?a=1&b=2");
}
