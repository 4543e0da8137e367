//! The page that a sign-in returns to.

use super::destination;
use crate::routes;

#[test]
fn a_sign_in_returns_only_to_a_page_of_the_console() {
    for page in [
        "/console/queues?queue=care&mine=1",
        "/console/customers/a/b%2Fc",
    ] {
        assert_eq!(destination(page), page);
    }
    let long = format!("/console/{}", "a".repeat(2_000));
    for other in [
        "",
        "https://other.example/console/home",
        "//other.example/console/home",
        "/\\other.example",
        "/console.other.example",
        "/console/home\r\nSet-Cookie: a=b",
        "/console/oidc/start?next=/console/home",
        "/console/sign-in",
        &long,
    ] {
        assert_eq!(destination(other), routes::HOME, "{other}");
    }
}
