//! Leftovers in templates, and the problems of rendered copies.

use journey_expression::fixture::Fixture;
use journey_types::Value;

use crate::fixture::{channel, compile};
use crate::plain_text::plain_text;
use crate::{ContentSite, broken_links, empty_link, has_postal_address, leftovers};

fn warnings(field: &str, source: &str) -> Vec<String> {
    let found = leftovers(field, source).into_iter();
    found.map(|it| format!("{}; {}", it.1, it.2)).collect()
}

#[test]
fn each_merge_tag_of_another_tool_has_one_warning() {
    for (tag, meant) in [
        ("*|FNAME|*", "first_name"),
        ("*|fname|*", "first_name"),
        ("*|IF:X|*", "{% if"),
        ("*|END:IF|*", "{% endif"),
        ("*|ARCHIVE|*", "browser_url"),
        ("*%7CUNSUB%7C*", "unsubscribe_url"),
        ("{unsubscribe_url}", "unsubscribe_url"),
        ("{contactfield=firstname|there}", "first_name"),
        ("%%FirstName%%", "first_name"),
        ("%%=v(@city)=%%", "NAME"),
        ("%FIRSTNAME%", "first_name"),
        ("<%asm_group_unsubscribe_raw_url%>", "unsubscribe_url"),
        ("[firstname,fallback=friend]", "first_name"),
    ] {
        let found = warnings("html", &format!("<p>Grüße {tag}, {tag}</p>"));
        let is_right = |it: &String| it.starts_with(&format!("`{tag}` is")) && it.contains(meant);
        assert!(found.len() == 1 && is_right(&found[0]), "{tag}: {found:?}");
    }
}

#[test]
fn css_urls_and_ordinary_text_have_no_warning() {
    for source in [
        "<style>*{margin:0} a{color:red} .email{width:100%;height:50%} td[class=x]{}</style>",
        "<style>@media (max-width:600px){.name{width:100%!important}}</style>",
        "Save 20%-30% on name brands, or 100%% of {a, b} and {x=1}",
        "https://shop.example/?q=%C3%A9mail%20first_name%20x&u=a%2Fname%2F",
        "|*a*|b|*c*|\n|**d**|e|**f**|",
        "{{ customer.traits.name | default('{first_name}') }} {{unsubscribe_url}} {# *|X|* #}",
        "{% raw %}*|FNAME|*{% endraw %} [Unsubscribe]({{ unsubscribe_url }})",
        "<a href=\"#top\">Top</a> <a href=\"https://{{ vars.host }}\">a@example.com</a>",
    ] {
        assert_eq!(warnings("html", source), [""; 0], "{source}");
    }
}

#[test]
fn empty_links_sample_links_and_large_emails_have_a_warning() {
    let section = "<mj-section><mj-column><mj-text>Hi</mj-text></mj-column></mj-section>";
    for (field, source, expected) in [
        ("html", "<a href=\"\">Shop</a>", "no URL"),
        ("html", "<a href='#'>Shop</a>", "no URL"),
        ("markdown", "[Shop]()", "no URL"),
        ("markdown", "[Shop](https:// \"button\")", "no URL"),
        ("body", "See https://example.com/a.", "example.com/a`"),
        ("html", "<p>Hello</p>".repeat(9_000).as_str(), "has 108 KB"),
        ("mjml", section.repeat(120).as_str(), "Gmail clips"),
    ] {
        let found = warnings(field, source);
        assert_eq!(found.len(), 1, "{expected}: {found:?}");
        assert!(found[0].contains(expected), "{found:?}");
    }
}

#[test]
fn a_postal_address_is_found_as_text_or_as_a_variable() {
    for (source, brand, expected) in [
        ("<p>Shop, 12 High Street, London</p>", None, true),
        ("Hallo\n\nHauptstraße 5", None, true),
        ("<td>Austin, TX 78701</td>", None, true),
        ("{{ context.company_address }}", None, true),
        ("{{ brand.address }}", Some("The Mill"), true),
        ("<p>The Mill</p>", Some("The Mill\nYork"), true),
        ("{{ brand.address }}", None, false),
        ("Save 20% until 5 May\n© 2027 Shop", Some("The Mill"), false),
    ] {
        assert_eq!(has_postal_address(source, brand), expected, "{source}");
    }
}

#[test]
fn a_blank_value_is_a_problem_only_where_it_leaves_a_gap() {
    let (mut fixture, email) = (Fixture::new(), channel("email"));
    fixture.traits.insert("x".to_owned(), Value::text(" "));
    let link = "the link “Shop” has no URL";
    let button =
        "<mj-section><mj-column><mj-button href=\"X\">Shop</mj-button></mj-column></mj-section>";
    for (field, source, expected) in [
        ("subject", "Hi X, welcome", "subject: “Hi , welcome”"),
        ("html", "<p>Hi {{ vars.no | d('') }},</p>", "html: “Hi ,”"),
        ("markdown", "News\n\n你好X，", "markdown: “你好，”"),
        ("markdown", "[Shop](X)", link),
        ("html", "<a href=\"X\"><b>Shop</b></a>", link),
        ("mjml", button, link),
        ("html", "<p class='a X'>Hi {{ '' | d('you') }}</p>", ""),
        ("body", "1 item{{ 1 | pluralize }} {{ 'new' if false }}", ""),
        ("markdown", "[Unsubscribe]({{ unsubscribe_url }})", ""),
    ] {
        let source = source.replace('X', "{{ customer.traits.x }}");
        let content = compile("email", &[(field, &source)], &ContentSite::default()).unwrap();
        let stored = content.render(&email, &fixture.scope()).unwrap();
        let blank = content.blank_value(&email, None, &fixture.scope());
        let found: String = blank.into_iter().chain(empty_link(&stored)).collect();
        assert_eq!(found, expected, "{source}");
    }
}

fn broken_urls<'s>(field: &str, source: &'s str) -> Vec<&'s str> {
    let found = broken_links(field, source).into_iter();
    let urls = found.map(|(range, message, _)| {
        assert!(message.contains(&source[range.clone()]), "{message}");
        &source[range]
    });
    urls.collect()
}

#[test]
fn each_broken_link_is_named_once() {
    let urls = [
        "/sale",
        "@shop",
        "htps://shop.example/a",
        "shop.example:8080/a",
        "https:/shop.example",
        "https://https://shop.example",
    ];
    let links = |link: &str| urls.map(|url| link.replace("URL", url).repeat(2)).concat();
    assert_eq!(broken_urls("markdown", &links("[a](URL \"button\")")), urls);
    assert_eq!(broken_urls("html", &links("<a href='URL'>a</a>")), urls);
    assert_eq!(broken_urls("mjml", &links("<mj-image src=\"URL\"/>")), urls);
    assert_eq!(broken_urls("body", &links("See URL now. ")), [urls[2]]);
    let personal = "[a](/cart/{{ customer.id }})";
    assert_eq!(
        broken_urls("markdown", personal),
        ["/cart/{{ customer.id }}"]
    );
}

#[test]
fn working_links_and_links_with_another_warning_are_not_broken() {
    let urls = "https://shop.example/a|HTTP://shop.example|mailto:a@shop.example|tel:+15550100|\
                shop://cart|com.shop.app://cart|sftp://shop.example|#top|/m/i/a.png|{{ vars.url }}|\
                https://{{ vars.host }}/a|https://||%%URL%%";
    for url in urls.split('|') {
        let source = format!("[a]({url}) <a data-href=\"x\" href=\"{url}\">a</a>");
        assert_eq!(broken_urls("markdown", &source), [""; 0], "{url}");
    }
}

#[test]
fn a_space_in_a_url_is_encoded_in_the_text_part() {
    let button = "<mj-button href=\"https://shop.example/spring sale\">Shop now</mj-button>";
    let text = "Shop now (https://shop.example/spring%20sale)";
    assert_eq!(plain_text(button), text);
}
