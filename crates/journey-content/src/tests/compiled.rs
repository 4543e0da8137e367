//! Drafts and compiled emails give the same message as the conversion of each copy.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_expression::Budget;
use journey_expression::fixture::Fixture;
use journey_types::{TemplateId, Value};
use proptest::prelude::*;

use crate::fixture::{channel, compile};
use crate::html::guard;
use crate::marks::{HTML_START, TEXT_START, without_value_marks};
use crate::{
    Brand, Composed, Composition, Content, ContentSite, Layout, MessageLinks, Partials, Rendered,
    TemplateLibrary, escape,
};

const HTML: &str = "<html><body><p>Hello NAME, NAME</p><NAME <a href=\"NAME\">NAME</a><img alt=NAME>\
    <a href=\"https://shop.example/?a=1&NAME\">Tea</a><pre>NAME</pre></body></html>";
const MARKDOWN: &str = "# Hello NAME\n\n- [NAME](https://shop.example/NAME)\n- **NAME**";
const MJML: &str = "<mj-section><mj-column><mj-text>Hello NAME!</mj-text>\
    <mj-button href=\"NAME\">NAME</mj-button></mj-column></mj-section>";

fn content(field: &str, source: &str) -> Content {
    let source = source.replace("NAME", "{{ customer.traits.name }}");
    let fields = [
        (field, &*source),
        ("subject", "For {{ customer.traits.name }}"),
    ];
    compile("email", &fields, &ContentSite::default()).unwrap()
}

fn draft(content: &Content, name: &str) -> Rendered {
    let fixture = Fixture::new();
    let traits = BTreeMap::from([("name".to_owned(), Value::text(name))]);
    let mut scope = fixture.scope();
    scope.customer.traits = &traits;
    content.draft(&channel("email"), 0, &scope).unwrap()
}

fn rendered(content: &Content, name: &str) -> Rendered {
    content
        .expand(&channel("email"), &draft(content, name))
        .unwrap()
}

fn compose(library: &TemplateLibrary, rendered: &Rendered) -> Composed {
    let message = Composition {
        channel: &channel("email"),
        rendered,
        links: Some(&MessageLinks::sample()),
        needs_unsubscribe: true,
    };
    let mut track = |url: &str, _| Some(format!("https://t.example/{url}"));
    library.compose(message, &Brand::default(), true, Some(&mut track))
}

proptest! {
    #[test]
    fn holes_do_not_change_an_email(name in "(javascript:|#|[a-z&;=<>'\"/é \n]){0,12}") {
        let library = TemplateLibrary::default();
        for (field, source) in [("html", HTML), ("markdown", MARKDOWN), ("mjml", MJML)] {
            // An empty value outside quotes takes the next attribute as its own.
            let content = content(field, &source.replace("alt=NAME", "alt=xNAME"));
            compose(&library, &rendered(&content, "Ann"));
            let with_holes = rendered(&content, &name);
            // A value that is marked as HTML becomes no hole.
            let mut without_holes = with_holes.clone();
            for text in without_holes.values_mut() {
                *text = text.replace(TEXT_START, &HTML_START.to_string());
            }
            let [found, expected] = [&with_holes, &without_holes].map(|copy| compose(&library, copy).fields);
            prop_assert_eq!(found, expected);
        }
        let marked = HTML.replace("NAME", &format!("{TEXT_START}{}\u{FDE2}", escape(&name)));
        let found = &rendered(&content("html", HTML), &name)["html"];
        prop_assert_eq!(without_value_marks(found), without_value_marks(&guard(&marked)));
    }
}

#[test]
fn copies_share_their_fixed_parts_which_are_most_of_the_html() {
    let (library, content) = (TemplateLibrary::default(), content("mjml", MJML));
    let [ann, bob] = ["Ann", "Bob"].map(|name| compose(&library, &rendered(&content, name)));
    assert!(Arc::ptr_eq(&ann.fixed_parts, &bob.fixed_parts));
    let html = &bob.fields["html"];
    assert!(html.contains("Hello Bob!") && !html.contains("Ann"));
    assert!(bob.fixed_parts.iter().all(|part| html.contains(&part.text)));
    let size_bytes: usize = bob.fixed_parts.iter().map(|part| part.text.len()).sum();
    assert!(size_bytes > html.len() * 3 / 4, "{size_bytes}");
}

#[test]
fn only_its_own_templates_expand_a_draft() {
    let draft = draft(&content("html", HTML), "Ann");
    assert!(!draft["html"].contains("shop.example"));
    assert_eq!(draft["subject"], "For Ann");
    let expand = |source: &str| content("html", source).expand(&channel("email"), &draft);
    assert!(expand(HTML).unwrap()["html"].contains("shop.example"));
    assert!(expand(&HTML.replace("shop", "shed")).is_err());
}

#[test]
fn a_layout_gets_the_subject_of_each_copy() {
    for (tag, expected) in [
        ("subject", "For A &amp; b"),
        ("subject | upper", "FOR A &amp; B"),
    ] {
        let sources = [(
            "html",
            format!("<title>{{{{ {tag} }}}}</title>{{{{ content }}}}"),
        )];
        let layout = Layout::compile(sources.into(), &Partials::new(), &Budget::unlimited());
        let mut library = TemplateLibrary::default();
        let id = TemplateId::new("default").unwrap();
        library.layouts.insert(id, Arc::new(layout.unwrap()));
        let content = content("markdown", MARKDOWN);
        let [_, second] = ["Ann", "A & b"].map(|name| compose(&library, &rendered(&content, name)));
        let html = &second.fields["html"];
        assert!(html.starts_with(&format!("<title>{expected}<")), "{html}");
    }
}
