//! The privacy page as HTML: headings, lists and forms that need no other resource.

use jiff::tz::TimeZone;
use journey_client::wire;
use journey_client::wire::eta::Estimate;
use journey_customer::kernel::OWN_SOURCE;
use maud::{DOCTYPE, Html, html};

use super::words::{Words, fill};

const STYLE: &str = ":root{color-scheme:light dark}\
    body{font:1rem/1.5 system-ui,sans-serif;max-width:42rem;margin:auto;padding:1rem;overflow-wrap:anywhere}\
    h2{margin:2rem 0 .5rem}h3{margin:1rem 0 0}dt{font-weight:600;margin-top:.75rem}dd{margin:0}\
    form{display:flex;flex-wrap:wrap;gap:.5rem;align-items:center;margin:.5rem 0}form span{flex:1}\
    button,input[type=text]{font:inherit;min-height:2.75rem;padding:0 .75rem;box-sizing:border-box}\
    ol{list-style:none;padding:0}ol li{margin:.5rem 0;padding-left:.75rem;border-left:3px solid}\
    ol .ahead{border-left-style:dotted}small{display:block}[role=status]{border:2px solid;padding:.5rem .75rem}";

pub(super) fn notice(words: &Words, text: &str) -> Html {
    frame(words, Some(text), &html! {})
}

fn frame(words: &Words, notice: Option<&str>, content: &Html) -> Html {
    html! {
        (DOCTYPE)
        html lang=(words.lang) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="robots" content="noindex";
                title { (words.title) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body { main {
                h1 { (words.title) }
                @if let Some(notice) = notice { p role="status" { (notice) } }
                (content)
            } }
        }
    }
}

pub(super) fn view(view: &wire::OwnView, words: &Words, notice: Option<&str>) -> Html {
    let page = Page {
        words,
        zone: TimeZone::get(&view.zone).unwrap_or(TimeZone::UTC),
    };
    let content = html! {
        h2 { (words.journeys) }
        @if view.journeys.is_empty() { p { (words.nothing) } }
        @for journey in &view.journeys { (page.journey(journey)) }
        @if view.paused {
            (page.form("resume", "", &html! { span { (words.all_paused) } button { (words.resume) } }))
        } @else {
            (page.form("pause", "", &html! { span { (words.pause_means) } button { (words.pause) } }))
        }
        h2 { (words.messages) }
        @if view.messages.is_empty() { p { (words.nothing) } }
        dl { @for message in &view.messages { (page.message(message)) } }
        @if !view.offers.is_empty() { h2 { (words.offers) } }
        @for offer in &view.offers {
            p { (offer.public_reason) @if let Some(at) = &offer.at { small { (page.time(at)) } } }
        }
        h2 { (words.purposes) }
        @for (purpose, is_allowed) in &view.purposes { (page.purpose(purpose, view.purpose_labels.get(purpose), *is_allowed)) }
        h2 { (words.known) }
        dl {
            dt { (words.identifiers) }
            dd { (view.identifiers.join(", ")) }
            @for known in &view.traits { (page.known(known)) }
            @if !view.inferred.is_empty() { dt { (words.inferred) } dd { (readable(&view.inferred.join(", "))) } }
            @if !view.estimates.is_empty() {
                dt { (words.estimates) }
                @for kind in &view.estimates { dd { (words.estimate(kind)) } }
                dd { small { (words.estimates_note) } }
            }
        }
        h2 { (words.take_or_erase) }
        (page.form("export", "", &html! { button { (words.export) } }))
        (page.form("erase", "", &html! {
            label { input type="checkbox" name="value" value="yes" required; " " (words.erase_means) }
            button { (words.erase) }
        }))
    };
    frame(words, notice, &content)
}

struct Page<'w> {
    words: &'w Words,
    zone: TimeZone,
}

impl Page<'_> {
    fn form(&self, wish: &str, name: &str, content: &Html) -> Html {
        html! {
            form method="post" {
                input type="hidden" name="wish" value=(wish);
                input type="hidden" name="name" value=(name);
                input type="hidden" name="lang" value=(self.words.lang);
                (content)
            }
        }
    }

    fn time(&self, at: &pbjson_types::Timestamp) -> String {
        let at = jiff::Timestamp::from_second(at.seconds).unwrap_or(jiff::Timestamp::MAX);
        at.to_zoned_datetime(self.zone.clone())
            .strftime(self.words.time)
            .to_string()
    }

    fn eta(&self, eta: &wire::Eta) -> Option<String> {
        Some(match eta.estimate.as_ref()? {
            Estimate::At(at) => self.time(at),
            Estimate::Date(date) => {
                let date: jiff::civil::Date = date.parse().ok()?;
                date.strftime(self.words.date).to_string()
            }
        })
    }

    fn milestone(&self, milestone: &wire::Milestone) -> Html {
        html! {
            @if let Some(at) = &milestone.reached_at {
                li { (milestone.public_title) small { (self.time(at)) } }
            } @else {
                li.ahead { (milestone.public_title) small { (self.words.ahead) } }
            }
        }
    }

    fn journey(&self, journey: &wire::OwnJourney) -> Html {
        let words = self.words;
        let next = match journey.next_kind.as_str() {
            "message" => words.next_message,
            "task" => words.next_task,
            "end" => words.next_end,
            _ => words.next_step,
        };
        // The end of the instance would contradict the milestones and their ETA.
        let hides_end = journey.next_kind == "end" && !journey.milestones.is_empty();
        html! {
            h3 { (journey.title) @if !journey.key.is_empty() { " (" (journey.key) ")" } }
            @if let Some(eta) = journey.eta.as_ref().and_then(|it| self.eta(it)) {
                p { strong { (fill(words.eta, &eta)) } }
            }
            @if !journey.milestones.is_empty() {
                ol { @for milestone in &journey.milestones { (self.milestone(milestone)) } }
            }
            ul {
                @if !journey.step.is_empty() { li { (fill(words.now_at, &journey.step)) } }
                @if journey.paused { li { (words.paused) } }
                @if !journey.waits_for.is_empty() {
                    li { (fill(words.waits_for, &readable(&journey.waits_for.join(", ")))) }
                }
                @if !journey.next_kind.is_empty() && !hides_end { li {
                    (fill(next, &journey.next_step))
                    @if let Some(at) = &journey.next_at { " " (fill(words.about, &self.time(at))) }
                } }
                @if journey.steps_left > 0 { li { (fill(words.steps_left, &journey.steps_left.to_string())) } }
            }
        }
    }

    fn message(&self, message: &wire::OwnMessage) -> Html {
        html! {
            dt {
                @if message.content.is_empty() { (message.channel) }
                @else { (message.content) " (" (message.channel) ")" }
            }
            dd {
                (message.public_reason)
                @if let Some(at) = &message.at { small { (self.time(at)) } }
            }
        }
    }

    fn purpose(&self, purpose: &str, label: Option<&String>, is_allowed: bool) -> Html {
        let (words, name) = (
            self.words,
            label.cloned().unwrap_or_else(|| readable(purpose)),
        );
        let (wish, state, action) = if is_allowed {
            ("refuse", words.allowed, words.refuse)
        } else {
            ("grant", words.refused, words.grant)
        };
        let content = html! { span { (fill(state, &name)) } button aria-label={ (action) ": " (name) } { (action) } };
        self.form(wish, purpose, &content)
    }

    fn known(&self, known: &wire::OwnTrait) -> Html {
        let (words, name) = (self.words, readable(&known.name));
        let source = match known.source.as_str() {
            "" => words.from_records.to_owned(),
            OWN_SOURCE => words.from_you.to_owned(),
            source => fill(words.from_source, source),
        };
        html! {
            dt { (name) }
            dd {
                @if known.correctable {
                    (self.form("correct", &known.name, &html! {
                        input type="text" name="value" value=(known.value) aria-label=(name);
                        button aria-label={ (words.correct) ": " (name) } { (words.correct) }
                    }))
                } @else { (known.value) }
                @if let Some(at) = &known.set_at { small { (source) ", " (self.time(at)) } }
            }
        }
    }
}

/// An id with spaces instead of underscores.
fn readable(id: &str) -> String {
    id.replace('_', " ")
}
