//! The node's explanation of why a customer entered each journey or not, and which messages it sent.

use journey_client::wire::{Customer, JourneyExplanation};
use maud::{Html, html};

use super::one::PageData;
use super::timeline::journey_choice;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::limits::SENTENCES_SHOWN;
use crate::widgets::condition::describe;
use crate::widgets::format::{counted, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;

pub(super) fn section(data: &PageData) -> Html {
    let (explained, names) = (&data.explained, &data.names);
    html! {
        h2 #why { "Journey history" }
        @match &data.why {
            None => {}
            Some(Ok(response)) => {
                @for journey in &response.journeys { (explanation(journey, true, names)) }
            }
            Some(Err(error)) => p.trouble { (prose(error.text())) }
        }
        @if explained.journeys.is_empty() {
            p {
                "This customer has no journey history yet. "
                "Select a journey to see its entry conditions."
            }
        }
        @for journey in &explained.journeys {
            (explanation(journey, matches!(&*journey.state, "inside" | "parked"), names))
        }
        @if !explained.contacts.is_empty() {
            h3 { "Contacts by other tools" }
            (sentences(&explained.contacts))
        }
        (form(&data.customer, data.journeys.as_deref(), names))
        p.quiet {
            "Covers all activity since " (instant(explained.complete_since.as_ref())) "."
        }
    }
}

/// Requests the explanation for any journey, including one that the customer has never entered.
fn form(customer: &Customer, journeys: Option<&[String]>, names: &Names) -> Html {
    let url = routes::customer(&customer.workspace, &customer.customer_id);
    html! {
        form.inline action=(url) data-keep {
            label { "Check journey " (journey_choice("why", "", "select a journey", journeys, names)) }
            button { "Explain" }
        }
    }
}

fn explanation(journey: &JourneyExplanation, is_open: bool, names: &Names) -> Html {
    let name = match journey.title.as_str() {
        "" => &journey.journey,
        title => title,
    };
    let all = journey.sentences.iter();
    let all: Vec<String> = all
        .map(|sentence| {
            in_words(
                &with_sent_subjects(sentence, journey),
                &journey.journey,
                names,
            )
        })
        .collect();
    let (first, others) = match all.split_first() {
        Some((first, others)) => (first.as_str(), others),
        None => ("", &[][..]),
    };
    html! {
        details.why open[is_open] {
            summary { h3 { (name) } " " (state(&journey.state)) " " (prose(first)) }
            (sentences(others))
            p.quiet { "Journey " (links::titled_journey(&journey.journey, name)) }
        }
    }
}

/// Names each message by the subject that it was sent with. The content's current one may differ.
fn with_sent_subjects(sentence: &str, journey: &JourneyExplanation) -> String {
    let mut sentence = sentence.to_owned();
    for message in &journey.messages {
        let mut others = journey.messages.iter();
        let is_clear = others
            .all(|other| other.content != message.content || other.subject == message.subject);
        // The activity has the subject of each message.
        let name = match message.subject.replace('`', "'") {
            _ if !is_clear => format!("“{}”", message.content),
            subject if subject.is_empty() => continue,
            subject => format!("“{subject}”"),
        };
        let named = format!("Message `{}` was", message.content);
        sentence = sentence.replace(&named, &format!("Message {name} was"));
    }
    sentence
}

/// A sentence of the node, which is written for the command line, in the terms of the console. The
/// word before a name in backticks indicates its kind. Any other name stays as it is.
pub(super) fn in_words(sentence: &str, journey: &str, names: &Names) -> String {
    if sentence.contains("`journeyctl journey launch ") {
        return "To enroll the customers who match now, select Launch on the journey’s page. This \
                needs the trigger “Manual launch or API”."
            .to_owned();
    }
    let pieces: Vec<&str> = sentence.split('`').collect();
    if pieces.len().is_multiple_of(2) {
        return sentence.to_owned();
    }
    let mut text = String::new();
    for pair in pieces.chunks(2) {
        let words = pair[0].replace("an enroll call", "a launch or the API");
        text.push_str(&words.replace("has the status suppressed", "has the status skipped"));
        let Some(&id) = pair.get(1) else { break };
        let word = pair[0].rsplit([' ', '(']).nth(1).unwrap_or_default();
        text.push_str(&match word {
            "if" | "as" => describe(id),
            "condition" | "matches" => format!("({})", describe(id)),
            "Message" | "message" | "UTC" => format!("“{}”", names.message(id)),
            "step" | "to" => format!("“{}”", names.step(journey, id)),
            "segment" => format!("“{}”", names.segment(id)),
            "event" | "reached" | "Reached" | "arm" => format!("“{id}”"),
            _ => format!("`{id}`"),
        });
    }
    text
}

/// Lists the first and the last sentences, and collapses those between them.
fn sentences(sentences: &[String]) -> Html {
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

/// The customer's state in a journey.
fn state(state: &str) -> Html {
    match state {
        "inside" => html! { span.tag.good { "active" } },
        "parked" => html! { span.tag.bad { "parked" } },
        "held_out" => html! { span.tag { "holdout" } },
        "ended" => html! { span.tag { "ended" } },
        "not_entered" => html! { span.tag.warn { "not entered" } },
        other => html! { span.tag { (other) } },
    }
}
