//! The controls of a policy: topics, tracking, caps, quiet hours, suppression and the safety brake.

use journey_edit::broadcast::DEFAULT_PURPOSE;
use journey_edit::{Value, id_from_title};
use journey_model::{Catalog, SERVICE_PURPOSE, TRACKING_PURPOSE};

use super::controls::{Field, field};
use super::form::{Form, text_list};
use super::rows::{NAME, Rows, VALUE};
use super::times::CUSTOMER_ZONE;
use super::topics;

const OFF: &str = "off";

pub(super) fn controls(form: &mut Form<'_>, published: &Catalog, has_safe_defaults: bool) {
    let hint = "Customers subscribe to each topic separately. Messages with the topic “service”, \
                such as receipts, need no subscription.";
    form.section("Subscription topics", hint, |form| {
        topics::controls(form, published)
    });
    let hint = "Counts opens and clicks in emails. Needs the public URL under Sender and brand.";
    form.section("Tracking", hint, |form| tracking(form, published));
    let hint = "Limits how many messages each customer gets.";
    form.section("Frequency caps", hint, |form| caps(form, published));
    let hint = "Holds messages back at night.";
    form.section("Quiet hours", hint, |form| quiet_hours(form, published));
    let hint = "Stops email to addresses that harm your reputation as a sender.";
    form.section("Suppression", hint, |form| {
        form.nested("channels", |channels| {
            channels.nested("email", |email| suppression(email, has_safe_defaults));
        });
    });
    let hint = "Pauses a journey or a broadcast whose emails bounce or are reported as spam.";
    form.section("Safety brake", hint, |it| {
        safety_brake(it, has_safe_defaults)
    });
}

/// One control turns tracking on, and sets the default of the purpose that it needs consent for.
fn tracking(form: &mut Form<'_>, published: &Catalog) {
    const MODES: [(&str, &str); 3] = [
        (OFF, "Off"),
        ("denied", "For customers who opt in"),
        ("granted", "For everyone who has not opted out"),
    ];
    // The rows of the topics may have changed the purpose since the form was shown.
    let policy = &form.surroundings.journey.value;
    let consent = policy.get("tracking").and_then(|it| it.get("consent"));
    let purpose = consent.and_then(Value::as_text).unwrap_or(TRACKING_PURPOSE);
    let default = (policy.get("purposes")).and_then(|it| it.get(purpose)?.get("default"));
    let is_on = policy.get("tracking").is_some();
    let shown = match default.and_then(Value::as_text) {
        _ if !is_on => OFF,
        Some(default) => default,
        None if published.policies.grants_by_default(purpose) => "granted",
        None => "denied",
    };
    let label = field("tracking_mode", "Track opens and clicks");
    let chosen = form.select(label.switch(), &MODES, shown);
    if is_on {
        form.nested("tracking", tracking_settings);
    }
    match chosen {
        None => {}
        Some(OFF) => form.write("tracking", None),
        Some(default) => {
            let mut purposes = form.value.get("purposes").cloned().unwrap_or_default();
            let mut rule = purposes.get(purpose).cloned().unwrap_or_default();
            rule.set("default", default.into());
            purposes.set(purpose, rule);
            form.write("purposes", Some(purposes));
            if !is_on {
                form.write("tracking", Some(Value::map([("consent", purpose.into())])));
            }
        }
    }
}

fn tracking_settings(form: &mut Form<'_>) {
    form.cover(&["consent"]);
    let hint = "Required. Only links to these domains and their subdomains are tracked. \
                For example: shop.example, blog.example";
    form.words(field("domains", "Link domains").hint(hint));
    let keys = ["opens", "scanner_window", "utm"];
    form.more("More tracking options", &keys, |form| {
        form.on_by_default(field("opens", "Track opens with a pixel"));
        let hint = "Earlier opens and clicks count as a spam filter's. Default: 10s after sending.";
        let seconds = |it: &str| {
            it.parse::<u32>()
                .map_or_else(|_| it.to_owned(), |n| format!("{n}s"))
        };
        let label = field("scanner_window", "Scanner window").hint(hint);
        form.parsed(label, |it| Some(seconds(it).into()));
        form.nested("utm", |utm| {
            utm.row(|utm| {
                utm.text(field("source", "UTM source"));
                utm.text(field("medium", "UTM medium"));
                utm.text(field("campaign", "UTM campaign").hint("{journey} inserts the journey."));
            });
        });
    });
}

fn caps(form: &mut Form<'_>, published: &Catalog) {
    const PERIODS: [(&str, &str); 6] = [
        ("1d", "24 hours"),
        ("7d", "7 days"),
        ("30d", "30 days"),
        ("calendar_day", "Calendar day"),
        ("calendar_week", "Calendar week"),
        ("calendar_month", "Calendar month"),
    ];
    let cap = Value::map([
        ("max", Value::Int(3)),
        ("per", "7d".into()),
        ("purposes", text_list(&[DEFAULT_PURPOSE])),
    ]);
    let rows = Rows::named("caps", "Cap", "limit", cap);
    form.entries(&rows, |row| {
        let id = |name: &str| Some(id_from_title(name, |_| false).into());
        row.parsed(field(NAME, "Cap name").required(), id);
        row.nested(VALUE, |cap| {
            cap.row(|cap| {
                cap.number(field("max", "Maximum messages").required());
                cap.choice(field("per", "Per").required(), &PERIODS);
                action(cap, field("then", "Over the cap"));
            });
            let legend = "Topics (select none to count all messages)";
            topics::checkboxes(cap, published, "purposes", legend);
        });
    });
}

/// Removes the keys that belong to the previous action.
fn action(form: &mut Form<'_>, label: Field<'_>) {
    let before = form.text_of(label.key);
    form.choice(label, &[("defer", "Send later"), ("skip", "Do not send")]);
    if form.text_of(label.key) != before {
        form.write("for", None);
        form.write("content", None);
    }
}

fn quiet_hours(form: &mut Form<'_>, published: &Catalog) {
    let night = Value::map([
        ("from", "21:00".into()),
        ("to", "08:00".into()),
        ("except", text_list(&[SERVICE_PURPOSE])),
    ]);
    let switch = field("is_quiet", "Use quiet hours");
    form.optional(switch, "quiet_hours", night, |hours| {
        hours.row(|hours| {
            hours.time(field("from", "From").required());
            hours.time(field("to", "To").required());
            action(hours, field("then", "During quiet hours"));
        });
        hours.zone(field("zone", "Time zone"), &[CUSTOMER_ZONE]);
        topics::checkboxes(hours, published, "except", "Exempt topics");
    });
}

fn suppression(email: &mut Form<'_>, has_safe_defaults: bool) {
    const NEVER: &str = "never";
    let (default, limit) = if has_safe_defaults {
        ("Default: a hard bounce or a spam complaint", "Default: 8.")
    } else {
        ("Default: never", "Default: 0.")
    };
    let options = [
        ("", default),
        ("bounced complained", "A hard bounce or a spam complaint"),
        ("bounced", "A hard bounce"),
        ("complained", "A spam complaint"),
        (NEVER, "Never"),
    ];
    let mut causes = email.texts("suppress_on");
    causes.sort();
    let shown = match email.value.get("suppress_on").map(Value::items) {
        Some([]) => NEVER.to_owned(),
        _ => causes.join(" "),
    };
    let label = field("suppress_on", "Suppress an address after");
    if let Some(chosen) = email.select(label, &options, &shown) {
        let causes: Vec<_> = chosen.split(' ').filter(|it| *it != NEVER).collect();
        email.write(
            "suppress_on",
            (!chosen.is_empty()).then(|| text_list(&causes)),
        );
    }
    let hint = format!("Consecutive soft bounces, or 0 for no limit. {limit}");
    email.row(|email| {
        email.number(field("soft_bounce_limit", "Soft bounce limit").hint(&hint));
        let hint = "For example 10/s, so that complaints arrive before a broadcast ends.";
        email.text(field("rate", "Maximum sending rate").hint(hint));
    });
}

fn safety_brake(form: &mut Form<'_>, has_safe_defaults: bool) {
    const CUSTOM: &str = "custom";
    let default = if has_safe_defaults {
        "Default: above 5% bounces or 0.08% complaints"
    } else {
        "Default: never"
    };
    let options = [("", default), (CUSTOM, "At my own limits"), (OFF, "Never")];
    form.cover(&["safety_brake"]);
    let shown = match form.value.get("safety_brake") {
        None => "",
        Some(Value::Bool(false)) => OFF,
        Some(_) => CUSTOM,
    };
    let chosen = form.select(
        field("brake_mode", "Pause sending").switch(),
        &options,
        shown,
    );
    if shown == CUSTOM {
        form.nested("safety_brake", |brake| {
            brake.row(|brake| {
                brake.percentage(field("bounce_rate", "Bounce rate (%)"));
                brake.percentage(field("complaint_rate", "Complaint rate (%)"));
                brake.number(field("min_messages", "Minimum emails").hint("Default: 1000."));
            });
        });
    }
    let limits = Value::map([
        ("bounce_rate", "5%".into()),
        ("complaint_rate", "0.08%".into()),
    ]);
    match chosen {
        None => {}
        Some(CUSTOM) => form.write("safety_brake", Some(limits)),
        Some(OFF) => form.write("safety_brake", Some(Value::Bool(false))),
        Some(_) => form.write("safety_brake", None),
    }
}
