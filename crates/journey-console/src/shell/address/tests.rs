//! URLs with parts that users have typed.

use axum::extract::Query;
use axum::http::Uri;

use super::{decode_segment, segment, with_query};
use crate::routes;

const TYPED: [&str; 17] = [
    "ann", "a/b", "a?b=c", "a#b", "100%", "%2F", "Ann B", "ä", "🦊", "a+b&c", "<script>", "\\",
    ".", "..", "~", "~..", "~~",
];

fn query_of(url: &str) -> Vec<(String, String)> {
    let uri: Uri = url.parse().unwrap();
    Query::try_from_uri(&uri).unwrap().0
}

#[test]
fn each_parameter_is_one_segment() {
    assert_eq!(
        routes::customer("north/west", "a?b#c 100% ä"),
        "/console/customers/north%2Fwest/a%3Fb%23c%20100%25%20%C3%A4"
    );
    // An encoded dot is still a dot to browsers.
    assert_eq!(segment(".."), "~..");
    assert_eq!(segment(""), "~");
}

#[test]
fn segments_survive_a_round_trip() {
    for typed in TYPED.into_iter().chain([""]) {
        let url = format!("/{}/x", segment(typed));
        let uri: Uri = url.parse().unwrap();
        let parts: Vec<_> = uri.path().split('/').collect();
        assert_eq!((parts.len(), parts[2]), (3, "x"), "{url}");
        let decoded = query_of(&format!("/?part={}", parts[1]));
        assert_eq!(decode_segment(&decoded[0].1), typed);
    }
}

#[test]
fn query_values_survive_a_round_trip() {
    for typed in TYPED {
        let url = with_query("/find", &[("empty", ""), ("id", typed), ("and", typed)]);
        let given = [("id", typed), ("and", typed)];
        assert_eq!(
            query_of(&url),
            given.map(|(n, v)| (n.to_owned(), v.to_owned()))
        );
    }
    assert_eq!(with_query("/find", &[("id", "")]), "/find");
    assert_eq!(with_query("/find?a=1", &[("b", "2")]), "/find?a=1&b=2");
}
