//! Why each journey let a customer in or not, what it sent and why: the node's own sentences.

use journey_client::wire::{Customer, JourneyExplanation};
use maud::{Markup, html};

use super::one::Known;
use super::timeline::journey_choice;
use crate::format::{counted, instant};
use crate::limits::SENTENCES_SHOWN;
use crate::links;
use crate::prose::prose;

pub(super) fn section(known: &Known) -> Markup {
    let explained = &known.explained;
    html! {
        h2 #why { "Journey history" }
        @match &known.why {
            None => {}
            Some(Ok(answer)) => {
                @for journey in &answer.journeys { (one(journey, true)) }
            }
            Some(Err(error)) => p.trouble { (error) }
        }
        @if explained.journeys.is_empty() {
            p {
                "This customer has no journey history yet. "
                "Select a journey to see its entry conditions."
            }
        }
        @for journey in &explained.journeys {
            (one(journey, matches!(&*journey.state, "inside" | "parked")))
        }
        @if !explained.contacts.is_empty() {
            h3 { "Contacts by other tools" }
            (sentences(&explained.contacts))
        }
        (form(&known.customer, known.journeys.as_deref()))
        p.quiet {
            "Covers all activity since " (instant(explained.complete_since.as_ref())) "."
        }
    }
}

/// Asks about a journey that the customer may never have come to.
fn form(customer: &Customer, journeys: Option<&[String]>) -> Markup {
    let address = links::customer_address(&customer.workspace, &customer.customer_id);
    html! {
        form.inline action=(address) data-keep {
            label { "Check journey " (journey_choice("why", "", "select a journey", journeys)) }
            button { "Explain" }
        }
    }
}

fn one(journey: &JourneyExplanation, is_open: bool) -> Markup {
    let name = match journey.title.as_str() {
        "" => &journey.journey,
        title => title,
    };
    let (first, others) = match journey.sentences.split_first() {
        Some((first, others)) => (first.as_str(), others),
        None => ("", &[][..]),
    };
    html! {
        details.why open[is_open] {
            summary { h3 { (name) } " " (state(&journey.state)) " " (prose(first)) }
            (sentences(others))
            p.quiet { "Journey " (links::journey(&journey.journey)) }
        }
    }
}

/// The first and the last of them; what stands between opens by a click.
fn sentences(sentences: &[String]) -> Markup {
    let (n_first, n_last) = SENTENCES_SHOWN;
    let list = |sentences: &[String]| {
        html! { ul { @for sentence in sentences { li { (prose(sentence)) } } } }
    };
    if sentences.len() <= n_first + n_last + 1 {
        return list(sentences);
    }
    let (first, others) = sentences.split_at(n_first);
    let (between, last) = others.split_at(others.len() - n_last);
    let title = format!("Show {}", counted(between.len() as u64, "more line"));
    html! {
        (list(first))
        details { summary { (title) } (list(between)) }
        (list(last))
    }
}

/// How a customer stands in a journey.
fn state(state: &str) -> Markup {
    match state {
        "inside" => html! { span.tag.good { "active" } },
        "parked" => html! { span.tag.bad { "parked" } },
        "held_out" => html! { span.tag { "holdout" } },
        "ended" => html! { span.tag { "ended" } },
        "not_entered" => html! { span.tag.warn { "not entered" } },
        other => html! { span.tag { (other) } },
    }
}
