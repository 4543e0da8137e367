//! Link rewriting, the pixel and UTM parameters.

use journey_model::{Catalog, Source, check};
use journey_types::{CatalogRevision, Channel, ClusterKey};

use super::*;

const KEY: ClusterKey = ClusterKey::new([7; 16]);
const PUBLIC_URL: &str = "https://links.shop.example";

/// Tracks the fields, and shows each signed link as `{c TARGET}` or `{o }`.
fn tracked(settings: &str, may_track: bool, fields: &[(&str, &str)]) -> Vec<String> {
    let yaml =
        format!("policy: p\ntracking: {{ consent: t, domains: [shop.example], {settings} }}");
    let report = check(&[Source::new("p.yaml", &yaml)], &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents: Vec<_> = report
        .documents
        .into_iter()
        .map(|it| it.published(1))
        .collect();
    let catalog = Catalog::build(CatalogRevision::new(1), &documents).unwrap();
    let tracker = Tracker {
        policy: catalog.policies.tracking.as_deref().unwrap(),
        may_track,
        public_url: PUBLIC_URL,
        keys: &LinkKeys::new(KEY, Some("link key")),
        message_token: "token",
        placeholders: ["promo/spring", "tell", "offer"],
    };
    let owned = fields
        .iter()
        .map(|(name, it)| ((*name).to_owned(), (*it).to_owned()));
    let message = Composition {
        channel: &Channel::new("email").unwrap(),
        rendered: &owned.collect(),
        links: None,
        needs_unsubscribe: false,
    };
    let rendered = tracker
        .apply(|rewrite| catalog.compose_with(message, Some(rewrite)))
        .fields;
    let show = |url: &str| {
        let link = Link::from_path(&KEY, url.strip_prefix(PUBLIC_URL)?)?;
        let kind = if link.kind == LinkKind::Open {
            'o'
        } else {
            'c'
        };
        Some(format!("{{{kind} {}}}", link.payload))
    };
    let shown = fields
        .iter()
        .map(|(name, _)| links::rewrite_text(&rendered[*name], show));
    shown.collect()
}

fn html(source: &str) -> String {
    tracked("opens: false", true, &[("html", source)]).remove(0)
}

#[test]
fn links_are_found_in_every_spelling_of_html() {
    for (source, expected) in [
        (
            r#"<a href="https://shop.example/?a=1&amp;b=2&c=3">é</a>"#,
            r#"<a href="{c https://shop.example/?a=1&b=2&c=3}">é</a>"#,
        ),
        (
            "<A title='a > b'\n HREF = ' http://WWW.Shop.example:8080/ ' download>",
            "<A title='a > b'\n HREF = '{c http://WWW.Shop.example:8080/}' download>",
        ),
        (
            "<a href=https://shop.example/a>",
            r#"<a href="{c https://shop.example/a}">"#,
        ),
        (
            r#"<a href="https:&#x2f;&#47;shop.example/grün tee">"#,
            r#"<a href="{c https://shop.example/gr%C3%BCn%20tee}">"#,
        ),
        // As in a browser, entities are decoded and line breaks are dropped.
        (
            r#"<a href="https://shop.example/&eacute;&#13;&#10;Set-Cookie:b">"#,
            r#"<a href="{c https://shop.example/%C3%A9Set-Cookie:b}">"#,
        ),
    ] {
        assert_eq!(html(source), expected);
    }
}

#[test]
fn other_hosts_schemes_and_elements_are_kept() {
    for url in [
        "mailto:help@shop.example",
        "#top",
        "//shop.example/",
        "ftp://shop.example/",
        "https://other.example/?next=https://shop.example/",
        "https://notshop.example/",
        "https://shop.example.other.example/",
        "https://shop.example@other.example/",
        "https://shop.example:80@other.example/",
        "https://other.example\\.shop.example/",
        "https://other.example#.shop.example/",
        "https://links.shop.example/m/u/token",
    ] {
        let source = format!(r#"<a href="{url}">"#);
        assert_eq!(html(&source), source);
    }
    let long = format!("<a href=https://shop.example/{}>", "a".repeat(2_000));
    for source in [
        &long,
        r#"<abbr href="https://shop.example/"><a data-href="https://shop.example/">"#,
        r#"<a title="href=https://shop.example/">https://shop.example/</a>"#,
        "<a = = href><a href=><a é <a <",
    ] {
        assert_eq!(html(source), source);
    }
}

#[test]
fn text_links_end_before_punctuation() {
    let text = "http is old. See https://shop.example/a. Or (https://shop.example/b_(c)), \
                <https://shop.example/d>\nhttps://other.example/?to=https://shop.example http://";
    assert_eq!(
        tracked("", true, &[("body", text)]),
        [
            "http is old. See {c https://shop.example/a}. Or ({c https://shop.example/b_(c)}), \
             <{c https://shop.example/d}>\nhttps://other.example/?to=https://shop.example http://"
        ]
    );
}

#[test]
fn exempt_links_are_kept_in_both_parts() {
    let settings = "opens: false, utm: { source: a }, except_links: ['https://shop.example/reset']";
    let html = r#"<a href="https://shop.example/login?t=1" data-no-track><a href="https://shop.example/reset/2">"#;
    let text = "https://shop.example/login?t=1 https://shop.example/reset/2";
    let fields = [("html", html), ("body", text)];
    assert_eq!(tracked(settings, true, &fields), [html, text]);
}

#[test]
fn the_pixel_ends_the_html_part() {
    let pixel = r#"<img src="{o }" width="1" height="1" alt="" style="display:block;border:0">"#;
    assert_eq!(
        tracked(
            "",
            true,
            &[("html", "<BODY>é</BODY></html>"), ("body", "é")]
        ),
        [format!("<BODY>é{pixel}</BODY></html>"), "é".to_owned()]
    );
    let fields = [("body", "<p>Hi</p>"), ("text", "Hi")];
    assert_eq!(tracked("", true, &fields)[0], format!("<p>Hi</p>{pixel}"));
}

#[test]
fn without_consent_links_get_only_the_missing_utm_parameters() {
    let settings = "utm: { source: a b, campaign: '{journey}-{step}-{content}' }";
    let fields = [
        ("html", r#"<a href="https://shop.example/?q=&quot;#top">"#),
        ("body", "https://shop.example/?utm_campaign=own"),
    ];
    assert_eq!(
        tracked(settings, false, &fields),
        [
            r#"<a href="https://shop.example/?q=&quot;&amp;utm_source=a%20b&amp;utm_campaign=promo%2Fspring-tell-offer#top">"#,
            "https://shop.example/?utm_campaign=own&utm_source=a%20b"
        ]
    );
}
