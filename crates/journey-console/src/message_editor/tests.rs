//! The editor changes only what was typed, and reports each problem at its field.

use journey_dry_run::{Compiled, PreviewReader};
use journey_edit::{Value, document, replace};
use journey_types::{ChannelKind, Timestamp};

use super::preview::{Rendering, Subject};
use super::variants::{self, text_of};
use super::{controls, tools};

const CONTENT: &str = "\
content: hello
variants:
  - channel: email  # The default
    tone: calm
    subject: Hello
    preheader: Soon gone
    image: https://shop.example/a.png
    markdown: |
      One

      Two
";

fn content() -> Value {
    document(CONTENT, "content", "hello").unwrap().value
}

fn submit(fields: &[(&str, &'static str)]) -> String {
    let mut content = content();
    let variant = &mut content.get_mut("variants").unwrap().items_mut()[0];
    let submitted = |key: &str| fields.iter().find(|it| it.0 == key).map(|it| it.1);
    controls::apply(variant, submitted);
    replace(CONTENT, "content", "hello", &content).unwrap()
}

fn render(subject: &str, markdown: &str) -> Rendering {
    let mut variant = variants::blank("email", ChannelKind::Email);
    variant.set("subject", subject.into());
    variant.set("markdown", markdown.into());
    let subject = Subject {
        compiled: &Compiled::default(),
        content: &content(),
        variant: &variant,
    };
    Rendering::of(subject, &PreviewReader::unknown(Timestamp::EPOCH))
}

#[test]
fn a_form_changes_only_the_edited_fields() {
    let unchanged = [("markdown", "One\r\n\r\nTwo\r\n"), ("sender", "")];
    assert_eq!(submit(&unchanged), CONTENT);
    let expected = CONTENT.replace("Hello", "Hi");
    assert_eq!(
        submit(&[("subject", "Hi"), ("preheader", "")]),
        expected.replace("    preheader: Soon gone\n", "")
    );
}

#[test]
fn variants_stay_distinct_and_one_remains() {
    let mut content = content();
    let copy = variants::all(&content)[0].clone();
    assert!(variants::add(&mut content, copy.clone(), "").is_err());
    assert!(variants::add(&mut content, copy.clone(), "German").is_err());
    assert_eq!(variants::add(&mut content, copy, "pt_br").unwrap(), 1);
    variants::remove(&mut content, 0).unwrap();
    assert_eq!(text_of(&variants::all(&content)[0], "locale"), "pt-BR");
    assert!(variants::remove(&mut content, 0).is_err());
}

#[test]
fn problems_are_reported_at_their_fields() {
    let rendering = render("Hi", "One \"\\n\"\n\n{{ custmer.id }}");
    let [problem] = rendering.problems.as_slice() else {
        panic!("{rendering:?}");
    };
    assert_eq!((problem.field, problem.is_error), (Some("markdown"), true));
    assert!(problem.text.starts_with("Line 3: "), "{problem:?}");
    assert!(rendering.preview.is_none());

    let rendering = render("Hi {{ customer.traits.name }}", "");
    let problem = &rendering.problems[0];
    assert_eq!((problem.field, problem.is_error), (Some("subject"), false));
    assert!(rendering.preview.unwrap().error.is_some());
}

#[test]
fn the_preview_keeps_the_white_space_of_a_template() {
    let mut variant = variants::blank("sms", ChannelKind::Sms);
    variant.set("body", "\n  One: #1\n\n\tTwo \n---\n ".into());
    let subject = Subject {
        compiled: &Compiled::default(),
        content: &content(),
        variant: &variant,
    };
    let rendering = Rendering::of(subject, &PreviewReader::unknown(Timestamp::EPOCH));
    let composed = rendering.preview.unwrap().composed.unwrap();
    assert_eq!(composed["body"], text_of(&variant, "body"));
}

#[test]
fn the_picker_can_insert_any_trait() {
    for name in ["first_name", "First \"Name\"", "2nd"] {
        let subject = format!("{{{{ {} | default(\"you\") }}}}", tools::trait_path(name));
        let rendering = render(&subject, "");
        assert!(rendering.problems.is_empty(), "{rendering:?}");
        assert_eq!(
            rendering.preview.unwrap().composed.unwrap()["subject"],
            "you"
        );
    }
}
