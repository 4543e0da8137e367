//! The editor changes only what was typed, and reports each problem at its field.

use journey_content::Brand;
use journey_dry_run::{Compiled, PreviewReader};
use journey_edit::{Value, document, replace};
use journey_types::{ChannelKind, Timestamp};

use super::format::Format;
use super::preview::{Rendering, Subject};
use super::variants::{self, text_of};
use super::visual::Branding;
use super::{controls, samples, tools};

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
    variant.remove("mjml");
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

/// The variant after a switch of its format, or `None` if the switch needs a confirmation.
fn switched(key: &str, body: &str, format: &str) -> Option<Value> {
    let mut variant = Value::map([("channel", "email".into()), (key, body.into())]);
    let (before, format) = (variant.clone(), Format::named(format).unwrap());
    let brand = Brand {
        name: Some("Tea & {{ co }}".to_owned()),
        address: Some("1 High Street\n London\n".to_owned()),
        ..Brand::default()
    };
    let branding = Branding {
        brand: &brand,
        has_public_url: true,
    };
    let is_switched = format.apply(&mut variant, branding, false);
    assert!(is_switched || variant == before);
    is_switched.then_some(variant)
}

#[test]
fn markdown_becomes_blocks_with_its_template_tags_intact() {
    let name = "{{ customer.traits.a_b_c | default(\"<*you*>\") }}";
    let url = "https://shop.example/?a={{ customer.id | d(\"x y\") }}";
    let markdown = format!("# Hi {name}\n\n**New**\n\n---\n\n[Shop]({url} \"button\")");
    let variant = switched("markdown", &markdown, "Visual").unwrap();
    let mjml = text_of(&variant, "mjml");
    for expected in [
        &format!("<mj-text><h1>Hi {name}</h1></mj-text>"),
        "<mj-text><strong>New</strong></mj-text>",
        "<mj-divider />",
        ">Tea &amp; &#123;&#123; co }}<br>1 High Street, London<br><a href=\"{{ unsubscribe_url }}\"",
        &format!("<mj-button href=\"{url}\""),
    ] {
        assert!(mjml.contains(expected), "{mjml}");
    }
    assert!(variant.get("markdown").is_none());
}

#[test]
fn a_switch_of_the_format_never_loses_the_body() {
    let page = "<!DOCTYPE html>\n<html>\n\n    <table></table></html>";
    let pasted = switched("markdown", page, "HTML").unwrap();
    assert_eq!(text_of(&pasted, "html"), page);
    for (key, body, format) in [
        ("html", page, "Visual"),
        ("html", page, "Markdown"),
        ("mjml", "<mjml></mjml>", "HTML"),
        ("markdown", "{% for a in b %}\n- a\n{% endfor %}", "Visual"),
    ] {
        assert_eq!(switched(key, body, format), None, "{body}");
    }
}

#[test]
fn every_email_of_a_template_is_a_sample_with_a_design() {
    let source = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let gallery = source.join("editors/gallery/templates").read_dir().unwrap();
    let paths = gallery.map(|it| it.unwrap().path());
    for path in paths.chain([source.join("marketing/forms/new.yaml")]) {
        let documents = journey_edit::documents(&std::fs::read_to_string(&path).unwrap()).unwrap();
        let all = documents.iter().flat_map(|it| variants::all(&it.value));
        for variant in all.filter(|it| it.get("markdown").is_some()) {
            assert!(samples::is_sample(variant), "{variant:?}");
            let markdown = text_of(variant, "markdown");
            let design = text_of(&switched("markdown", &markdown, "Visual").unwrap(), "mjml");
            assert_ne!(
                design.contains("confirm_url"),
                design.contains("unsubscribe_url")
            );
        }
    }
    assert!(!samples::is_sample(&variants::all(&content())[0]));
}

#[test]
fn a_body_in_another_format_replaces_the_body() {
    let text = submit(&[("markdown", "One\n\nTwo\n"), ("mjml", "<mjml></mjml>")]);
    assert!(
        text.contains("<mjml>") && !text.contains("markdown"),
        "{text}"
    );
}
