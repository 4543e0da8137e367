//! Removes the links, forms and buttons that a user cannot use from a rendered page.
//!
//! A page therefore needs no condition around a control, and cannot forget one.
//!
//! | Element | Without the right |
//! |---|---|
//! | A link in a menu or a toolbar, or one that looks like a button | Removed |
//! | Any other link | Its text stays |
//! | A form with `data-autosave` or `data-readable` | Its fields are disabled and its buttons removed |
//! | Any other form, or a button with `formaction` | Removed |

use axum::http::Method;
use htmlparser::{ElementEnd, Token, Tokenizer};

use super::Rights;

/// The classes of links that have no meaning as text.
const BUTTON_CLASSES: [&str; 2] = ["button", "tile"];

#[derive(Default)]
struct StartTag<'h> {
    name: &'h str,
    attributes: Vec<(&'h str, &'h str)>,
}

impl StartTag<'_> {
    fn get(&self, name: &str) -> Option<&str> {
        let found = self.attributes.iter().find(|(known, _)| *known == name);
        found.map(|(_, value)| *value)
    }

    fn has_class(&self, class: &str) -> bool {
        let classes = self.get("class").unwrap_or_default();
        classes.split(' ').any(|own| own == class)
    }

    fn method(&self, attribute: &str) -> Option<Method> {
        self.get(attribute)?.to_uppercase().parse().ok()
    }
}

/// The state that an element passes on to its content.
#[derive(Clone, Default)]
struct Scope {
    is_removed: bool,
    is_menu: bool,
    is_disabled: bool,
    form_method: Method,
}

struct OpenElement<'h> {
    name: &'h str,
    is_unwrapped: bool,
    scope: Scope,
}

impl Rights {
    /// The page at `path` without the controls that the user cannot use.
    pub(crate) fn restrict(&self, path: &str, html: String) -> String {
        if self.is_unlimited() {
            return html;
        }
        let mut output = String::with_capacity(html.len());
        let mut open = Vec::<OpenElement<'_>>::new();
        let (mut tag, mut copied_to) = (StartTag::default(), 0);
        let masked = masked(&html);
        for token in Tokenizer::from_fragment(&masked, doctype_size(&html)..html.len()) {
            let Ok(token) = token else { break };
            let scope = open.last().map(|it| it.scope.clone()).unwrap_or_default();
            let (is_kept, insertion) = if let Token::ElementStart { local, .. } = token {
                tag = StartTag {
                    name: local.as_str(),
                    attributes: Vec::new(),
                };
                continue;
            } else if let Token::Attribute { local, value, .. } = token {
                let value = value.map_or("", |value| value.as_str());
                tag.attributes.push((local.as_str(), value));
                continue;
            } else if let Token::ElementEnd { end, .. } = token {
                if let ElementEnd::Close(_, name) = end {
                    let idx = open.iter().rposition(|it| it.name == name.as_str());
                    let closed = idx.and_then(|idx| open.drain(idx..).next());
                    (closed.is_none_or(|it| it.is_kept()), "")
                } else {
                    let element = self.open(path, &tag, scope);
                    let is_field = ["input", "select", "textarea"].contains(&tag.name);
                    let is_disabled = is_field && element.scope.is_disabled;
                    let is_kept = element.is_kept();
                    open.extend(
                        (end == ElementEnd::Open && tag.name != "input").then_some(element),
                    );
                    (is_kept, if is_disabled { " disabled" } else { "" })
                }
            } else {
                (!scope.is_removed, "")
            };
            let span = token.span();
            if is_kept {
                output.extend([
                    &html[copied_to..span.start()],
                    insertion,
                    &html[span.range()],
                ]);
            }
            copied_to = span.end();
        }
        output + &html[copied_to..]
    }

    fn open<'h>(&self, path: &str, tag: &StartTag<'h>, mut scope: Scope) -> OpenElement<'h> {
        let mut is_unwrapped = false;
        match tag.name {
            "a" if !self.allows(&Method::GET, tag.get("href").unwrap_or_default()) => {
                is_unwrapped = true;
                scope.is_removed |=
                    scope.is_menu || BUTTON_CLASSES.iter().any(|it| tag.has_class(it));
            }
            "form" => {
                scope.form_method = tag.method("method").unwrap_or_default();
                if !self.allows(&scope.form_method, tag.get("action").unwrap_or(path)) {
                    scope.is_disabled = true;
                    scope.is_removed |= tag
                        .get("data-autosave")
                        .or(tag.get("data-readable"))
                        .is_none();
                }
            }
            "button" => {
                let method = tag
                    .method("formmethod")
                    .unwrap_or_else(|| scope.form_method.clone());
                scope.is_removed |= match tag.get("formaction") {
                    Some(url) => !self.allows(&method, url),
                    None => scope.is_disabled,
                };
            }
            _ => scope.is_menu |= tag.name == "nav" || tag.has_class("tools"),
        }
        OpenElement {
            name: tag.name,
            is_unwrapped,
            scope,
        }
    }
}

impl OpenElement<'_> {
    const fn is_kept(&self) -> bool {
        !self.is_unwrapped && !self.scope.is_removed
    }
}

/// The text with the same offsets, but without the characters that the tokenizer rejects. Customers'
/// data can contain them.
fn masked(html: &str) -> String {
    html.replace(|letter: char| letter.is_ascii_control(), " ")
        .replace(['\u{fffe}', '\u{ffff}'], "   ")
}

fn doctype_size(html: &str) -> usize {
    html.len() - html.trim_start_matches("<!DOCTYPE html>").len()
}

#[cfg(test)]
mod tests {
    use journey_client::wire::{Caller, Role};
    use maud::{DOCTYPE, Html, html};

    use crate::routes;
    use crate::shell::rights::Rights;

    fn for_role(role: Role, page: Html) -> String {
        let caller = Caller {
            roles: vec![role.into()],
            ..Caller::default()
        };
        Rights::of(&caller).restrict(routes::SENDER, page.into_string())
    }

    #[test]
    fn a_link_without_the_right_becomes_text_or_is_removed() {
        let page = || {
            html! {
                (DOCTYPE)
                nav { a href=(routes::CUSTOMERS) { "Customers" } a href=(routes::HOME) { "Home" } }
                p { "By\u{1}\u{ffff} " a href=(routes::customer("default", "<ann>")) { b { "<ann>" } } br; "." }
                a.button href=(routes::IMPORT) { "Import" }
            }
        };
        assert_eq!(for_role(Role::Care, page()), page().into_string());
        let expected = html! {
            (DOCTYPE)
            nav { a href=(routes::HOME) { "Home" } }
            p { "By\u{1}\u{ffff} " b { "<ann>" } br; "." }
        };
        assert_eq!(for_role(Role::Viewer, page()), expected.into_string());
    }

    #[test]
    fn a_form_without_the_right_is_disabled_or_removed() {
        let page = || {
            html! {
                form method="post" data-autosave { input name="a" required; textarea { "b" } button { "Save" } }
                form method="post" action=(routes::FORMS) { input name="c"; button { "Create" } }
                form method="post" action=(routes::YAML) {
                    button { "Validate" } button formaction=(routes::YAML_PUBLISH) { "Publish" }
                }
            }
        };
        assert_eq!(for_role(Role::Author, page()), page().into_string());
        let expected = html! {
            form method="post" data-autosave { input name="a" required disabled; textarea disabled { "b" } }
            form method="post" action=(routes::YAML) { button { "Validate" } }
        };
        assert_eq!(for_role(Role::Care, page()), expected.into_string());
    }
}
