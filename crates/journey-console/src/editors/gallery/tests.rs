//! The templates compile, and their ids never collide.

use std::collections::BTreeSet;

use journey_model::{Catalog, Source, check};

use super::templates::TEMPLATES;

const DEMO_POLICY: &str = include_str!("../../../../../cluster/journeys/house.yaml");

fn source(name: &str, text: &str) -> Source {
    Source {
        name: name.to_owned(),
        text: text.to_owned(),
    }
}

fn ids(text: &str) -> Vec<String> {
    let documents = journey_edit::documents(text).unwrap();
    documents.into_iter().map(|it| it.id).collect()
}

#[test]
fn every_template_is_valid_alone_and_has_no_warning_beside_the_demo_policy() {
    let none = BTreeSet::new();
    for template in &TEMPLATES[1..] {
        let draft = source("draft", &template.instantiate("", &none, &none).unwrap());
        let alone = check(std::slice::from_ref(&draft), &Catalog::default());
        assert!(alone.is_publishable(), "{}", alone.render());
        // The only warnings are for the links that the user has to replace.
        let is_warned = alone.render().contains("links to the placeholder");
        assert_eq!(is_warned, draft.text.contains("//example.com/"));
        let text = draft.text.replace("//example.com/", "//shop.example/");
        let draft = source("draft", &text);
        let both = check(&[draft, source("house", DEMO_POLICY)], &Catalog::default());
        let mut sources = both.diagnostics.iter().map(|it| &it.source_name);
        assert!(
            both.is_publishable() && sources.all(|it| it == "house"),
            "{}",
            both.render()
        );
    }
}

#[test]
fn ids_avoid_taken_journeys_and_contents() {
    let taken = |id: &str| BTreeSet::from([id.to_owned()]);
    let text = TEMPLATES[1].instantiate("Hi!", &taken("hi"), &taken("hi_2_tips"));
    let expected = ["hi_3", "hi_3_hello", "hi_3_tips", "hi_3_favorites"];
    assert_eq!(ids(&text.unwrap()), expected);
}

#[test]
fn any_name_becomes_the_title_of_a_valid_journey() {
    let (none, long) = (BTreeSet::new(), "long name ".repeat(11) + "!");
    for name in [
        "True",
        "null",
        "2027",
        "欢迎",
        "a: \"b\" # {{ c }}",
        "new journey",
        &long,
    ] {
        let text = TEMPLATES[7].instantiate(name, &none, &none).unwrap();
        let report = check(&[source("draft", &text)], &Catalog::default());
        assert!(report.is_publishable(), "{}", report.render());
        let journey = journey_edit::documents(&text).unwrap().remove(0).value;
        assert_eq!(journey.get("title").and_then(|it| it.as_text()), Some(name));
    }
}
