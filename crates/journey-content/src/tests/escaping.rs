//! Values are escaped once in HTML and never in text.

use std::collections::BTreeMap;

use journey_expression::fixture::Fixture;
use journey_expression::{DerivedReader, Scope};
use journey_types::Value;
use proptest::prelude::*;

use super::ContentSite;
use crate::fixture::{channel, compile, render};
use crate::html::guard;
use crate::plain_text::plain_text;

/// Stands for customer data, and contains no tag that would make its template HTML.
const DATA: &str = r#"{{ "O'Neil & Co <3 a/b" }}"#;
const TEXT: &str = "O'Neil & Co <3 a/b";
const ESCAPED: &str = "O&#x27;Neil &amp; Co &lt;3 a&#x2f;b";

#[test]
fn the_text_part_of_an_email_is_not_escaped() {
    let rendered = render("email", &[("body", DATA), ("html", DATA)]).unwrap();
    assert_eq!((&*rendered["body"], &*rendered["html"]), (TEXT, ESCAPED));
    assert_eq!(rendered.len(), 2);
    for rest in ["", " <https://shop.example>", " <ann@shop.example>", " R&D"] {
        let rendered = render("email", &[("body", &format!("{DATA}{rest}"))]).unwrap();
        assert_eq!(rendered["body"], format!("{TEXT}{rest}"));
    }
}

#[test]
fn a_body_written_as_html_is_escaped() {
    for rest in [
        "<br>",
        " <a href=\"x\">x</a>",
        "<hr/>",
        "&nbsp;",
        "{{ '' | safe }}",
    ] {
        let rendered = render("email", &[("body", &format!("{DATA}{rest}"))]).unwrap();
        assert!(
            rendered["body"].starts_with(ESCAPED),
            "{rest}: {rendered:?}"
        );
    }
}

#[test]
fn customer_data_cannot_turn_a_text_body_into_html() {
    let tags = "{{ '[img src=x]' | replace('[', '<') | replace(']', '>') }}";
    let rendered = render("email", &[("body", tags)]).unwrap();
    assert_eq!(rendered["body"], "&lt;img src=x&gt;");
    let rendered = render("email", &[("body", "{{ 'a &' ~ 'lt; b' }}")]).unwrap();
    assert_eq!(
        (&*rendered["body"], &*rendered["body_format"]),
        ("a &lt; b", "text")
    );
}

struct Digest {
    items: Vec<Value>,
    empty: BTreeMap<String, Value>,
}

impl DerivedReader for Digest {
    fn consent(&self) -> &BTreeMap<String, Value> {
        &self.empty
    }

    fn segments(&self) -> &[Value] {
        &[]
    }

    fn interests(&self) -> &BTreeMap<String, Value> {
        &self.empty
    }

    fn context(&self) -> &BTreeMap<String, Value> {
        &self.empty
    }

    fn messages(&self) -> &[Value] {
        &self.items
    }
}

#[test]
fn the_body_of_a_digest_item_is_escaped_once_in_html_and_not_in_text() {
    let (fixture, email, site) = (Fixture::new(), channel("email"), ContentSite::default());
    let items = [DATA.to_owned(), format!("<b>{DATA}</b>")].map(|body| {
        let content = compile("email", &[("body", &body)], &site).unwrap();
        let item = content.render_digest_item(&email, &fixture.scope());
        let fields = item.unwrap().into_iter();
        Value::Map(
            fields
                .map(|(name, text)| (name, Value::Text(text)))
                .collect(),
        )
    });
    let digest = Digest {
        items: items.into(),
        empty: BTreeMap::new(),
    };
    let scope = Scope {
        derived: &digest,
        ..fixture.scope()
    };
    for body in ["it.body", "it.body | safe"] {
        let list = format!("{{% for it in messages %}}{{{{ {body} }}}};{{% endfor %}}");
        let content = compile("email", &[("body", &list), ("html", &list)], &site).unwrap();
        let rendered = content.render(&email, &scope).unwrap();
        assert_eq!(rendered["body"], format!("{TEXT};<b>{TEXT}</b>;"));
        assert_eq!(rendered["html"], format!("{ESCAPED};<b>{ESCAPED}</b>;"));
    }
}

proptest! {
    #[test]
    fn the_scanner_accepts_any_markup(
        html in "(<a|<li>|</a>|</ul>|<!--|href|&#x|[<>/=\"' &;#aé\u{FDE0}\u{FDE1}\u{FDE2}]){0,40}",
    ) {
        prop_assert!(plain_text(&html).len() <= 4 * html.len());
        let unmarked = html.replace(['\u{FDE0}', '\u{FDE1}', '\u{FDE2}'], "");
        prop_assert_eq!(guard(&unmarked), unmarked);
        prop_assert!(guard(&html).len() <= 5 * html.len());
    }
}
