//! Renders a page of the manual as HTML, with the same anchors as on GitHub.

use std::collections::BTreeMap;

use maud::{Html, html};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// Renders the page at `path` in the manual.
pub(super) fn render(path: &str, markdown: &str) -> Html {
    let events: Vec<Event<'_>> = Parser::new_ext(markdown, Options::ENABLE_TABLES).collect();
    let mut n_uses: BTreeMap<String, usize> = BTreeMap::new();
    let mut source_file = None;
    let mut output = Vec::new();
    for (idx, mut event) in events.iter().cloned().enumerate() {
        if let Event::Start(Tag::Heading { id, .. }) = &mut event {
            let mut anchor = anchor_of(&events[idx..]);
            let n_earlier = n_uses
                .entry(anchor.clone())
                .and_modify(|n| *n += 1)
                .or_default();
            if *n_earlier > 0 {
                anchor = format!("{anchor}-{n_earlier}");
            }
            *id = Some(anchor.into());
        }
        if let Event::Start(Tag::Link { dest_url, .. }) = &event {
            source_file = outside_of_manual(path, dest_url);
        }
        match (&event, &source_file) {
            // The node does not have the rest of the repository, so such a link names its target.
            (Event::Start(Tag::Link { .. }), Some(_)) => {}
            (Event::End(TagEnd::Link), Some(file)) => {
                let note = html! { " " span.quiet { "(" code { (file) } " in the repository)" } };
                output.push(Event::InlineHtml(note.into_string().into()));
            }
            (Event::Start(Tag::Table(_) | Tag::CodeBlock(_)), _) => {
                output.extend([
                    Event::Html(r#"<div class="scroll" tabindex="0">"#.into()),
                    event,
                ]);
            }
            (Event::End(TagEnd::Table | TagEnd::CodeBlock), _) => {
                output.extend([event, Event::Html("</div>".into())]);
            }
            _ => output.push(event),
        }
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, output.into_iter());
    Html::from_already_escaped(html)
}

/// The anchor of the heading that starts with the first event.
fn anchor_of(events: &[Event<'_>]) -> String {
    let mut text = String::new();
    for event in events
        .iter()
        .take_while(|it| !matches!(it, Event::End(TagEnd::Heading(_))))
    {
        if let Event::Text(part) | Event::Code(part) = event {
            text.push_str(&part.to_lowercase());
        }
    }
    text.retain(|c| c.is_alphanumeric() || " -_".contains(c));
    text.replace(' ', "-")
}

/// The path in the repository of a link's target, if the link leaves the manual.
fn outside_of_manual(page: &str, link: &str) -> Option<String> {
    let to_repository = "../".repeat(page.split('/').count());
    let target = link.strip_prefix(&to_repository)?;
    target.split('#').next().map(str::to_owned)
}
