//! The audit log: who requested which change, newest first, and whether the hash chain is intact.

mod actions;

use std::collections::BTreeSet;

use axum::Router;
use data_encoding::HEXLOWER;
use journey_client::audit::{digest_of, first_break, read};
use journey_client::wire::AuditEntry;
use maud::{Html, html};

use self::actions::{AREAS, action_of};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, instant};
use crate::widgets::table::Table;
use crate::widgets::ui::{self, field};

const TITLE: &str = "Audit log";
/// About two screens of entries.
const ENTRIES_PER_PAGE: usize = 50;

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::AUDIT, view(show))
}

/// Empty values match every entry.
#[derive(Debug, Default)]
struct Filter<'a> {
    user: &'a str,
    area: &'a str,
    text: &'a str,
    /// Only entries with a lower number. Unlike an offset, it is not moved by new entries.
    before: Option<u64>,
}

impl Filter<'_> {
    fn matches(&self, entry: &AuditEntry) -> bool {
        let (area, action) = action_of(&entry.call);
        let has_text = || {
            let words = format!("{action} {} {}", entry.call, entry.subject).to_lowercase();
            let text = self.text.to_lowercase();
            text.split_whitespace().all(|word| words.contains(word))
        };
        self.before.is_none_or(|before| entry.number < before)
            && (self.user.is_empty() || self.user == user_of(entry))
            && (self.area.is_empty() || self.area == area)
            && has_text()
    }

    fn url(&self, before: &str) -> String {
        let query = [
            ("user", self.user),
            ("area", self.area),
            ("text", self.text),
            ("before", before),
        ];
        with_query(routes::AUDIT, &query)
    }
}

fn user_of(entry: &AuditEntry) -> &str {
    match entry.caller.as_str() {
        "" => "Anonymous",
        caller => caller,
    }
}

/// Reads the whole log, which the cluster limits to 10,000 entries, because the check needs all.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let entries = read(&app.client, 0).await?;
    let filter = Filter {
        user: visit.query("user"),
        area: visit.query("area"),
        text: visit.query("text"),
        before: visit.query("before").parse().ok(),
    };
    Ok(Page::new(Section::Audit, TITLE, render(&entries, &filter)))
}

fn render(entries: &[AuditEntry], filter: &Filter<'_>) -> Html {
    let mut matching = entries.iter().rev().filter(|it| filter.matches(it));
    let shown: Vec<_> = matching.by_ref().take(ENTRIES_PER_PAGE).collect();
    let oldest = matching.next().and(shown.last());
    let subtitle = "Who requested which change or export, and whether it succeeded.";
    html! {
        (ui::heading(TITLE, subtitle, &html! {}))
        @if let Some(last) = entries.last() {
            (chain_status(entries, last))
            (filter_form(entries, filter))
            @if shown.is_empty() {
                (ui::empty("No matching entries", "Try another user, area or text.", &html! {
                    a.button href=(routes::AUDIT) { "Clear filters" }
                }))
            } @else { (table(&shown)) }
            div.actions {
                @if filter.before.is_some() { a.button href=(filter.url("")) { "Newest" } }
                @if let Some(oldest) = oldest {
                    a.button href=(filter.url(&oldest.number.to_string())) { "Older" }
                }
            }
        } @else {
            (ui::empty("No changes yet", "Publishing a journey or creating a key adds an entry here.", &html! {}))
        }
    }
}

fn chain_status(entries: &[AuditEntry], last: &AuditEntry) -> Html {
    html! {
        @if let Some(reason) = first_break(entries) {
            p.callout.bad role="alert" { b { "The hash chain is broken: " } (reason) "." }
        } @else {
            details.callout.good {
                summary {
                    b { "The hash chain is intact." } " Entries checked: " (count(entries.len() as u64)) "."
                }
                p {
                    "Each entry contains a digest of the previous one. To detect a rewrite of the whole log, keep "
                    "this checkpoint outside the cluster: "
                    code { (last.number) ":" (HEXLOWER.encode(&digest_of(last))) }
                }
            }
        }
    }
}

fn filter_form(entries: &[AuditEntry], filter: &Filter<'_>) -> Html {
    let users: BTreeSet<&str> = entries.iter().map(user_of).collect();
    let users = users.into_iter().map(|it| (it, it));
    let users: Vec<_> = [("", "All users")].into_iter().chain(users).collect();
    let areas = AREAS.iter().map(|(area, _)| (*area, *area));
    let areas: Vec<_> = [("", "All areas")].into_iter().chain(areas).collect();
    html! { form.row.audit-filter action=(routes::AUDIT) {
        (field("User", "", &ui::select("user", &users, filter.user)))
        (field("Area", "", &ui::select("area", &areas, filter.area)))
        (field("Text", "", &html! { input type="search" name="text" value=(filter.text); }))
        button { "Filter" }
    } }
}

fn table<'e>(entries: &[&'e AuditEntry]) -> Table<&'e AuditEntry> {
    Table::of(entries.iter().copied())
        .class("audit")
        .key("Action", |it| action_of(&it.call).1)
        .text("Outcome", |it| match it.outcome.as_str() {
            "" => html! {},
            "OK" => html! { span.tag.good { "OK" } },
            failure => html! { span.tag.bad { "Failed" } " " code { (failure) } },
        })
        .text("Details", |it| &it.subject)
        .text("User", user_of)
        .text("Time", |it| instant(it.at.as_ref()))
        .number("Entry", |it| it.number)
}

#[cfg(test)]
mod tests;
