//! The parts that several pages for operators share.

use std::str::FromStr;

use journey_client::ClientError;
use maud::{Html, html};

use crate::shell::address::with_query;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Visit;
use crate::widgets::prose::prose;

/// A numeric parameter of the route, such as `node`.
pub(super) fn number_param<N: FromStr>(visit: &Visit, name: &str) -> Result<N, Fault> {
    let text = visit.param(name);
    let invalid = |_| Fault::not_found(format!("`{text}` is not a valid {name} number."));
    text.parse().map_err(invalid)
}

/// The link to the next page of a list, if there is one.
pub(super) fn next_page(list_url: &str, token: &str) -> Html {
    html! { @if !token.is_empty() {
        p { a href=(with_query(list_url, &[("from", token)])) rel="next" { "Next page" } }
    } }
}

pub(super) fn hidden_fields(fields: &[(&str, &str)]) -> Html {
    html! { @for (name, value) in fields { input type="hidden" name=(name) value=(value); } }
}

pub(super) fn comma_separated(items: impl Iterator<Item = Html>) -> Html {
    html! { @for (idx, item) in items.enumerate() { @if idx > 0 { ", " } (item) } }
}

/// A part of a page, or its error. The other parts of the page stay usable.
pub(super) fn or_error<T>(result: Result<T, ClientError>, render: impl FnOnce(T) -> Html) -> Html {
    match result {
        Ok(value) => render(value),
        Err(error) => html! { p.trouble { (prose(Fault::from(error).text())) } },
    }
}

/// The result of a change that can fail in whole or in part.
pub(super) fn done(is_success: bool, next: impl Into<String>, text: String) -> Done {
    if is_success {
        Done::success(next, text)
    } else {
        Done::failure(next, text)
    }
}

/// A page as a visitor without a session gets it.
#[cfg(test)]
pub(super) fn read_only(path: &str, page: String) -> String {
    crate::shell::rights::Rights::without_sign_in(false).restrict(path, page)
}

#[cfg(test)]
#[track_caller]
pub(super) fn assert_contains(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(page.contains(text), "`{text}` is missing in {page}");
    }
}
