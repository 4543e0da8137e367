//! Layouts, partials and brands as documents: publishing, diagnostics and live edits.

mod compose;
mod injection;
mod intact;
mod requests;

use journey_content::fixture::channel;
use journey_content::{Composition, MessageLinks, Rendered};
use journey_expression::fixture::Fixture;
use journey_types::{CatalogRevision, Value, WorkspaceId};

use crate::{Catalog, PublishedDocument, Source, TOMBSTONE_HASH, check};

/// Every published version, and the catalog of them.
#[derive(Default)]
struct Published {
    documents: Vec<PublishedDocument>,
    catalog: Catalog,
}

impl Published {
    fn of(yaml: &str) -> Self {
        let mut published = Self::default();
        published.publish(yaml);
        published
    }

    fn publish(&mut self, yaml: &str) {
        let report = check(&[Source::new("a.yaml", yaml)], &self.catalog);
        assert!(report.is_publishable(), "{}", report.render());
        for document in report.documents {
            self.add(document.published(0));
        }
    }

    fn add(&mut self, document: PublishedDocument) {
        let version = u32::try_from(self.documents.len()).unwrap() + 1;
        self.documents.push(PublishedDocument {
            version,
            ..document
        });
        self.catalog = Catalog::build(CatalogRevision::new(1), &self.documents).unwrap();
    }

    fn errors(&self, yaml: &str) -> String {
        let report = check(&[Source::new("a.yaml", yaml)], &self.catalog);
        assert!(!report.is_publishable(), "{yaml}");
        report.render()
    }

    /// The stored email of the content `mail` for a customer with these traits.
    fn store(&self, traits: &[(&str, &str)]) -> Rendered {
        let mut fixture = Fixture::new();
        fixture.traits.remove("locale");
        for (name, text) in traits {
            fixture
                .traits
                .insert((*name).to_owned(), Value::text(*text));
        }
        let rendered = self.catalog.contents["mail"].render(&channel("email"), &fixture.scope());
        rendered.unwrap()
    }

    /// The marketing email that is sent for a stored one.
    fn send(&self, stored: &Rendered) -> Rendered {
        marketing_email(&self.catalog, stored)
    }
}

fn marketing_email(catalog: &Catalog, stored: &Rendered) -> Rendered {
    catalog.compose(Composition {
        channel: &channel("email"),
        rendered: stored,
        links: Some(&MessageLinks::sample()),
        needs_unsubscribe: true,
    })
}

/// The content `mail` with one email variant.
fn mail(fields: &[(&str, &str)]) -> String {
    let fields = fields
        .iter()
        .map(|(name, text)| format!(", {name}: {}", serde_json::json!(text)));
    let fields: String = fields.collect();
    format!("content: mail\nvariants: [{{ channel: email{fields} }}]\n")
}

fn assert_rejected(yaml: &str, expected: &str) {
    let published = Published::of(
        "partial: footer\nbody: '{{ item.name }}'\n---\nlayout: plain\nhtml: '<p>{{ content }}</p>'\n\
         ---\npartial: theirs\nworkspace: other\nbody: x\n---\nbrand: house\nname: House\n",
    );
    let errors = published.errors(yaml);
    assert!(errors.contains(expected), "{expected}\n{errors}");
}

#[test]
fn mistakes_in_contents_are_reported_with_their_cause() {
    let contents: [(&[(&str, &str)], &str); 13] = [
        (
            &[("body", "{% include 'foter' %}")],
            "did you mean `footer`?",
        ),
        (
            &[("body", "{% include 'theirs' %}")],
            "there is no partial `theirs`",
        ),
        (
            &[("body", "{% include vars.x %}")],
            "the id of a partial in quotes",
        ),
        (
            &[("body", "{% include 'footer' %}")],
            "in the partial `footer`: unknown variable `item`",
        ),
        (
            &[("body", "{{ unsubscribe_ulr }}")],
            "did you mean `unsubscribe_url`?",
        ),
        (
            &[("markdown", "x"), ("layout", "plian")],
            "did you mean `plain`?",
        ),
        (
            &[("markdown", "x"), ("html", "x")],
            "only one of `html`, `markdown` and `mjml`",
        ),
        (
            &[("body", "x"), ("layout", "plain")],
            "needs `markdown`, `html` or `mjml`",
        ),
        (
            &[("mjml", "<mj-section/>"), ("layout", "plain")],
            "need an MJML layout",
        ),
        (
            &[("mjml", "<mjml></mjml>"), ("layout", "plain")],
            "cannot have a `layout`",
        ),
        (
            &[("mjml", "<mj-sectoin></mj-sectoin>")],
            "did you mean `mj-section`?",
        ),
        (&[("mjml", "<mj-section><mj-column>")], "invalid MJML"),
        (
            &[("mjml", &"<div>".repeat(5_000))],
            "nested more than 32 deep",
        ),
    ];
    for (fields, expected) in contents {
        assert_rejected(&mail(fields), expected);
    }
}

#[test]
fn mistakes_in_shared_documents_are_reported_with_their_cause() {
    let documents = [
        (
            "content: a\nvariants: [{ channel: sms, markdown: x }]",
            "only available on email channels",
        ),
        (
            "partial: a\nbody: '{% include \"b\" %}'\n---\npartial: b\nbody: '{% include \"a\" %}'",
            "cycle: `a` → `b` → `a`",
        ),
        ("partial: a\nbody: '{% if x %}'", "invalid template"),
        (
            "layout: a\nhtml: <p></p>",
            "must contain `{{ content }}` exactly once",
        ),
        (
            "layout: a\nhtml: '{{ content }}{{ content }}'",
            "exactly once",
        ),
        (
            "layout: a\ntext: '{{ content }}'",
            "exactly one of `html` and `mjml`",
        ),
        (
            "layout: a\nmjml: '{{ content }}'",
            "must start with `<mjml>`",
        ),
        (
            "layout: a\nhtml: '{{ content }}{{ customer.id }}'",
            "a layout cannot read `customer.id`",
        ),
        (
            "layout: a\nhtml: '{{ content }}{{ brand.colour }}'",
            "did you mean `brand.color`?",
        ),
        ("layout: default\nhtml: '{{ content }}'", "is reserved"),
        ("brand: house\ncolor: 'red;x'", "`color` must be a color"),
        ("brand: house\nlogo: 'javascript:x'", "`logo` must be a URL"),
        ("brand: house\nsender: Shop <shop>", "`sender` must be"),
        ("brand: house\nreply_to: Support", "`reply_to` must be"),
        (
            "brand: house\npublic_url: a.example",
            "`public_url` must be",
        ),
        (
            "brand: house\npublic_url: http://a?b",
            "`public_url` must be",
        ),
        (
            "brand: own\nworkspace: shop\npublic_url: https://a.example",
            "shared by all workspaces",
        ),
        (
            "brand: second\nname: X",
            "the brand `house` already applies",
        ),
    ];
    for (yaml, expected) in documents {
        assert_rejected(yaml, expected);
    }
}

#[test]
fn a_problem_after_an_include_is_underlined_in_the_source() {
    let published = Published::of("partial: long\nbody: \"one\\ntwo\\nthree, and much more text\"");
    let yaml = "content: mail\nvariants:\n  - channel: email\n    body: |\n      {% include 'long' %}\n      {{ custmer.id }}\n";
    let errors = published.errors(yaml);
    assert!(errors.contains(" --> a.yaml:6:10\n"), "{errors}");
}

#[test]
fn partials_cannot_multiply_without_bound() {
    let doubling = (0..30).map(|n| {
        let include = format!("{{% include \"p{}\" %}}", n + 1);
        format!("partial: p{n}\nbody: '{include}{include}'\n---\n")
    });
    let yaml = doubling.collect::<String>() + "partial: p30\nbody: ''";
    assert!(
        Published::default()
            .errors(&yaml)
            .contains("at most 64 includes")
    );
}

#[test]
fn a_new_partial_reaches_its_published_contents_unless_it_breaks_them() {
    let body = "{% for size in [1, 2] %} {%- include 'row' -%} {% endfor %}";
    let journey = "journey: j\nentry: [{ api: enroll }]\nsteps: { a: { message: { content: mail, channels: [email] } } }";
    let content = mail(&[("body", body)]);
    let mut published = Published::of(&format!(
        "{content}---\npartial: row\nbody: '({{{{ size }}}})'\n---\n{journey}"
    ));
    assert_eq!(published.store(&[])["body"], "(1)(2)");

    published.publish("partial: row\nbody: |\n  [{{ size }}]\n");
    assert_eq!(published.store(&[])["body"], "[1][2]");

    let renamed = "partial: row\nbody: '{{ item }};'\n";
    let errors = published.errors(renamed);
    assert!(
        errors.contains("this partial breaks the published content `mail`"),
        "{errors}"
    );
    let errors = published.errors("partial: row\nbody: '{{ entry.id }}'");
    assert!(errors.contains("only entered by enroll calls"), "{errors}");

    // The first version of the content no longer compiles, and stays in the catalog's input.
    let content = mail(&[("body", &body.replace("size", "item"))]);
    published.publish(&format!("{content}---\n{renamed}"));
    assert_eq!(published.store(&[])["body"], "1;2;");
}

#[test]
fn a_queued_email_gets_the_current_layout_or_else_the_built_in_one() {
    let layout = |text| format!("layout: frame\nhtml: '<main>{text} {{{{ content }}}}</main>'\n");
    let content = mail(&[("markdown", "Hello"), ("layout", "frame")]);
    let mut published = Published::of(&format!("{content}---\n{}", layout("old")));
    let stored = published.store(&[]);
    assert!(published.send(&stored)["html"].starts_with("<main>old <p>Hello</p></main>"));

    published.publish(&layout("new"));
    assert!(published.send(&stored)["html"].starts_with("<main>new <p>Hello</p></main>"));

    let last = published.documents.last().unwrap().clone();
    published.add(PublishedDocument {
        hash: TOMBSTONE_HASH.to_owned(),
        ..last
    });
    let html = &published.send(&stored)["html"];
    assert!(html.starts_with("<!doctype html>") && html.contains("<p>Hello</p>"));
}

#[test]
fn a_layout_cannot_stop_being_mjml_while_sections_use_it() {
    let content = mail(&[("mjml", "<mj-section></mj-section>"), ("layout", "frame")]);
    let layout = "layout: frame\nmjml: '<mjml><mj-body>{{ content }}</mj-body></mjml>'";
    let published = Published::of(&format!("{content}---\n{layout}"));
    let errors = published.errors("layout: frame\nhtml: '{{ content }}'");
    assert!(
        errors.contains("this layout breaks the published content `mail`"),
        "{errors}"
    );
}

#[test]
fn a_workspace_uses_its_own_brand_or_else_the_shared_one() {
    let brands = "brand: house\nname: House\n---\nbrand: shop\nworkspace: shop\nname: A & B\ncolor: '#ffee00'";
    let published = Published::of(&format!("{}---\n{brands}", mail(&[("markdown", "Hello")])));
    let stored = published.store(&[]);
    let html_in = |workspace| {
        let catalog = published
            .catalog
            .within(&WorkspaceId::new(workspace).unwrap());
        marketing_email(catalog, &stored).remove("html").unwrap()
    };
    let (own, shared) = (html_in("shop"), html_in("other"));
    assert!(own.contains("A &amp; B") && !own.contains("House"), "{own}");
    assert!(own.contains("background:#ffee00;color:#000000"), "{own}");
    assert!(shared.contains("House") && shared.contains("background:#2563eb;color:#ffffff"));
}

#[test]
fn a_document_places_the_problems_of_its_templates_in_the_file() {
    let yaml = "content: hello\nvariants:\n  - channel: email\n    subject: \"Dear {{ custmer.id }}\"\n    body: |\n      Hello,\n      {{ customer.first_name | uper }}\n";
    let sources = [Source::new("a.yaml", yaml)];
    let report = check(&sources, &Catalog::default());
    assert!(!report.is_publishable());
    let rendered = report.render();
    for piece in [
        " --> a.yaml:4:23\n",
        "did you mean `customer`?",
        " --> a.yaml:7:19\n",
        "did you mean `traits.first_name`? The full path is `customer.traits.first_name`",
        " --> a.yaml:7:32\n",
        "did you mean `upper`?",
    ] {
        assert!(rendered.contains(piece), "{piece}\n{rendered}");
    }
}

#[test]
fn a_date_format_has_the_names_of_the_customers_language() {
    let published = Published::of(&mail(&[("body", "{{ now | date('%A, %-d. %B %%B') }}")]));
    let stored = published.store(&[("locale", "de")]);
    assert_eq!(stored["body"], "Montag, 5. Januar %B");
}
