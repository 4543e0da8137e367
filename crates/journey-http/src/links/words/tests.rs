//! The choice of a page's language.

use axum::http::header::ACCEPT_LANGUAGE;
use axum::http::{HeaderMap, HeaderValue};

use super::Words;

#[test]
fn the_locale_comes_before_the_browser() {
    for (locale, accepted, expected) in [
        (Some("DE_ch"), "fr", "de"),
        (Some("ja"), "zh-TW, pt-BR;q=0.8, en;q=0.5", "pt"),
        (Some("no"), "", "nb"),
        (None, "sv;q=0.9", "sv"),
        (None, "*", "en"),
    ] {
        let headers = HeaderMap::from_iter([(ACCEPT_LANGUAGE, HeaderValue::from_static(accepted))]);
        assert_eq!(Words::choose(locale, &headers).lang, expected);
    }
}
