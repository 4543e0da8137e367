//! The schedule step and the goal step.

use jiff::Timestamp;
use journey_edit::broadcast::{Broadcast, Goal, N_BATCHES, Schedule, zone_names};
use journey_model::IfPassed;
use journey_types::TimeSpan;
use maud::{Html, html};

use super::wizard::{self, Step, Wizard};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::condition;
use crate::widgets::duration::{duration_input, duration_of};
use crate::widgets::ui::{field, select};

/// The value, label and description of each choice.
const TIMINGS: [(&str, &str, &str); 3] = [
    ("now", "Now", "As soon as you confirm the review."),
    ("later", "Later", "At the same moment for all customers."),
    (
        "local",
        "In each customer's time zone",
        "When the customer's own clock shows the time.",
    ),
];
/// The choices for the customers whose local time has passed.
const IF_PASSED: [(&str, &str); 3] = [
    (
        IfPassed::NextDay.word(),
        "Send at that time on the next day",
    ),
    (IfPassed::Now.word(), "Send at once"),
    (IfPassed::Skip.word(), "Do not send"),
];
/// The periods that are offered for spreading.
const SPREADS: [(&str, &str); 7] = [
    ("0s", "All at once"),
    ("30m", "Over 30 minutes"),
    ("1h", "Over 1 hour"),
    ("2h", "Over 2 hours"),
    ("4h", "Over 4 hours"),
    ("8h", "Over 8 hours"),
    ("1d", "Over 24 hours"),
];

pub(super) async fn schedule(app: App, visit: Visit) -> Result<Page, Fault> {
    let wizard = Wizard::open(&app, &visit).await?;
    let schedule = wizard.broadcast.schedule.as_ref();
    let timing = match schedule {
        None => "now",
        Some(schedule) if schedule.is_local => "local",
        Some(_) => "later",
    };
    let part = |pattern: &str| schedule.map(|it| it.time.strftime(pattern).to_string());
    let date = html! { input type="date" name="date" value=[part("%Y-%m-%d")]; };
    let time = part("%H:%M").unwrap_or_else(|| "09:00".to_owned());
    let time = html! { input type="time" name="time" value=(time); };
    let zones = zone_names();
    let zones: Vec<(&str, &str)> = zones.iter().map(|it| (it.as_str(), it.as_str())).collect();
    let zones = select(
        "zone",
        &zones,
        schedule.map_or(visit.time_zone(), |it| &it.zone),
    );
    let if_passed = schedule.map_or(Schedule::IF_PASSED, |schedule| schedule.if_passed);
    let if_passed = select("if_passed", &IF_PASSED, if_passed.word());
    let spreads = select("spread", &SPREADS, &wizard.broadcast.spread.to_string());
    let pace = format!("Spreading sends the messages in {N_BATCHES} batches of about equal size.");
    let fields = html! {
        fieldset {
            legend { "When to send" }
            div.choices { @for (value, label, description) in TIMINGS { label {
                input type="radio" name="timing" value=(value) checked[value == timing]
                    aria-label=(label) aria-description=(description);
                span { strong { (label) } small.hint { (description) } }
            } } }
        }
        div.when-scheduled {
            div.row {
                (field("Date", "", &date))
                (field("Time", "", &time))
                (field("Time zone", "", &zones))
            }
            small.hint {
                "The audience is determined at that time. The time zone also applies to customers "
                "whose own is unknown."
            }
        }
        div.when-local {
            (field("If passed", "For customers whose clock is already past that time when you confirm.", &if_passed))
        }
        (field("Pace", &pace, &spreads))
    };
    Ok(page(&wizard, Step::Schedule, &visit, &fields))
}

pub(super) async fn save_schedule(app: App, sent: Sent) -> Result<Done, Fault> {
    let change = |broadcast: &mut Broadcast| {
        broadcast.spread = TimeSpan::parse(sent.field("spread")).map_err(Fault::bad_request)?;
        broadcast.schedule = match (sent.field("timing"), sent.field("date"), sent.field("time")) {
            ("now", ..) => None,
            (_, "", _) | (_, _, "") => return Err(Fault::bad_request("Enter a date and a time.")),
            (timing, date, time) => {
                let time = format!("{date} {time}");
                let mut schedule = Schedule::parse(&time, sent.field("zone"), timing == "local")?;
                schedule.check(Timestamp::now())?;
                let choice = IfPassed::of_word(sent.field("if_passed"));
                if let Some(choice) = choice.filter(|_| schedule.is_local) {
                    schedule.if_passed = choice;
                }
                Some(schedule)
            }
        };
        Ok(())
    };
    wizard::save(&app, &sent, Step::Schedule, change).await
}

pub(super) async fn goal(app: App, visit: Visit) -> Result<Page, Fault> {
    let wizard = Wizard::open(&app, &visit).await?;
    let suggestions = condition::suggestions(&app).await;
    let goal = wizard.broadcast.goal.as_ref();
    let event = html! {
        input name="event" value=[goal.map(|it| &it.event)] list="events" autocomplete="off";
    };
    let revenue = html! { input name="revenue" value=[goal.map(|it| &it.revenue)]; };
    let fields = html! {
        p { "A goal is optional. It counts the customers who convert after the broadcast." }
        (field("Conversion event", "Leave empty for no goal.", &event))
        (duration_input("within", "Conversion window", goal.map_or(Goal::WITHIN, |it| &it.within)))
        (field("Revenue property", "The property of the event that holds the amount, such as total.", &revenue))
        (condition::datalists(&suggestions))
    };
    Ok(page(&wizard, Step::Goal, &visit, &fields))
}

pub(super) async fn save_goal(app: App, sent: Sent) -> Result<Done, Fault> {
    let change = |broadcast: &mut Broadcast| {
        let (event, revenue) = (sent.field("event").trim(), sent.field("revenue").trim());
        if event.is_empty() && !revenue.is_empty() {
            let text = "Enter a conversion event, or remove the revenue property.";
            return Err(Fault::bad_request(text));
        }
        let within = duration_of(&sent, "within")?;
        broadcast.goal = (!event.is_empty()).then(|| Goal {
            event: event.to_owned(),
            within: within.unwrap_or_else(|| Goal::WITHIN.to_owned()),
            revenue: revenue.to_owned(),
        });
        Ok(())
    };
    wizard::save(&app, &sent, Step::Goal, change).await
}

fn page(wizard: &Wizard, step: Step, visit: &Visit, fields: &Html) -> Page {
    let body = html! {
        form.broadcast-form id=(step.label()) method="post" action=(wizard.url(step))
            data-autosave { (wizard.fieldset(step, fields)) }
    };
    wizard.page(step, visit, &body)
}
