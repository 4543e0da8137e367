//! Converts the scope to template values. Only the data that a variant reads is converted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use journey_expression::{EvaluationError, InstanceScope, LearnedField, Scope, zoned};
use journey_types::{CustomerEvent, TimeSpan, Value, find_trait};
use minijinja::value::Value as TemplateValue;

use crate::bare_reads::BareRead;
use crate::escaping::{BODY, DIGEST_BODY_HTML, escape};
use crate::field_names::PUBLIC_REASON;
use crate::language::TextLanguages;
use crate::links::LINK_VARIABLES;
use crate::lists::List;
use crate::locale_filters::{LOCALE, SHIFT, ZONE};
use crate::marks::{LINKS, RECIPIENT_VARIABLES, without_marks};
use crate::named_values::NamedValues;
use crate::requirements::Needs;

/// The data that the templates of one variant read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Reads {
    pub(crate) needs: Needs,
    /// By field of the variant.
    pub(crate) bare: Vec<(String, BareRead)>,
    /// Whether the `body` is written as HTML.
    pub(crate) has_html_body: bool,
    /// Whether texts are joined by `~`.
    pub(crate) joins: bool,
    /// The first link variable, such as `unsubscribe_url`.
    pub(crate) link: Option<&'static str>,
    /// The first variable of a request that is filled in at dispatch, such as `address`.
    pub(crate) recipient: Option<&'static str>,
    /// Whether a template reads `browser_url`.
    pub(crate) browser_url: bool,
    pub(crate) public_reason: bool,
    pub(crate) brand: bool,
    /// The fields of `brand` that are printed without a test or a default.
    pub(crate) bare_brand_fields: BTreeSet<&'static str>,
    /// Found by the first rendering of a variant without a locale.
    pub(crate) languages: OnceLock<TextLanguages>,
    pub(crate) entry: bool,
    pub(crate) input: bool,
    pub(crate) instance: bool,
    pub(crate) vars: bool,
    /// The items of a digest.
    pub(crate) messages: bool,
    /// Paths below `vars`: `visit.properties.total`.
    pub(crate) variables: BTreeSet<String>,
    pub(crate) local: bool,
    /// `context`, or a derived customer field.
    pub(crate) derived: bool,
    pub(crate) customer: bool,
    /// Whether a prediction such as `customer.lifetime_value` is named.
    pub(crate) predictions: bool,
    /// Top-level traits; `*` for all.
    pub(crate) traits: BTreeSet<String>,
}

impl Reads {
    /// Whether the customer's profile and the time are enough to render the variant again.
    pub(crate) const fn is_reproducible(&self) -> bool {
        let reads_instance = self.entry || self.input || self.instance || self.vars;
        !(reads_instance || self.messages || self.derived || self.predictions || self.public_reason)
    }

    /// Records a field of `customer` if it is a prediction.
    pub(crate) fn record_prediction(&mut self, field: Option<&str>) {
        self.predictions |= LearnedField::of("customer").any(|known| Some(known.name()) == field);
    }
}

/// The variables for rendering. Unset optional values (a device, a lifecycle stage) are omitted, so
/// that a template that prints them without `default(…)` fails. `of_message` has the variables that
/// do not come from the scope.
pub(crate) fn context(
    reads: &Reads,
    scope: &Scope<'_>,
    is_html: bool,
    of_message: Vec<(&'static str, TemplateValue)>,
) -> Result<TemplateValue, EvaluationError> {
    let mut roots = BTreeMap::from([
        ("now", TemplateValue::from(scope.now.to_string())),
        (ZONE, TemplateValue::from(scope.customer.zone)),
    ]);
    if let Some(locale) = scope.customer.traits.get("locale").and_then(Value::as_text) {
        roots.insert(LOCALE, TemplateValue::from(locale));
    }
    if let Some(instance) = scope.instance.filter(|it| it.shift != TimeSpan::ZERO) {
        roots.insert(SHIFT, TemplateValue::from(instance.shift.ms()));
    }
    if reads.link.is_some() {
        let placeholders = LINKS.map(|mark| TemplateValue::from(mark.to_string()));
        roots.extend(LINK_VARIABLES.into_iter().zip(placeholders));
    }
    if reads.recipient.is_some() {
        let placeholder = |(name, mark): (_, char)| (name, TemplateValue::from(mark.to_string()));
        roots.extend(RECIPIENT_VARIABLES.map(placeholder));
    }
    if reads.public_reason {
        roots.insert(PUBLIC_REASON, data(&scope.derived.public_reason()));
    }
    if reads.customer {
        roots.insert("customer", customer(reads, scope));
    }
    if reads.derived {
        roots.insert("context", map(scope.derived.context().iter(), reads));
    }
    if reads.entry
        && let Some(entry) = scope.entry
    {
        roots.insert("entry", event(entry, reads));
    }
    if reads.input {
        let input = scope.input.into_iter().flatten();
        roots.insert("input", map(input, reads));
    }
    if reads.instance
        && let Some(instance) = scope.instance
    {
        roots.insert("instance", instance_value(&instance));
    }
    if reads.vars
        && let Some(vars) = scope.vars
    {
        roots.insert("vars", map(vars.iter(), reads));
    }
    if reads.messages {
        let messages = scope.derived.messages().iter();
        let messages = messages.map(|message| digest_item(message, reads, is_html));
        roots.insert("messages", List::of(messages));
    }
    if reads.local {
        let zoned = zoned(scope.now.unix_ms(), scope.customer.zone)?;
        let weekday = zoned.weekday().to_monday_one_offset();
        let fields = [
            ("hour", TemplateValue::from(zoned.hour())),
            ("minute", TemplateValue::from(zoned.minute())),
            ("weekday", TemplateValue::from(weekday)),
            ("date", TemplateValue::from(zoned.date().to_string())),
        ];
        roots.insert("local", TemplateValue::from_pairs(fields));
    }
    roots.extend(of_message);
    Ok(TemplateValue::from_pairs(roots))
}

/// An item of a digest. In an HTML field its `body` is escaped here and marked as safe, so that it
/// is escaped exactly once, with or without the filter `safe`.
fn digest_item(message: &Value, reads: &Reads, is_html: bool) -> TemplateValue {
    let Value::Map(fields) = message else {
        return converted(message, reads);
    };
    let text_of = |name: &str| fields.get(name).and_then(Value::as_text);
    let visible = fields.iter().filter(|(name, _)| *name != DIGEST_BODY_HTML);
    TemplateValue::from_pairs(visible.map(|(name, value)| {
        let value = match value.as_text() {
            Some(text) if is_html && name == BODY => {
                let html = text_of(DIGEST_BODY_HTML).map_or_else(|| escape(text), str::to_owned);
                TemplateValue::from_safe_string(html)
            }
            // An item was rendered from clean data, and can contain link placeholders.
            Some(text) => TemplateValue::from(text),
            None => converted(value, reads),
        };
        (name.clone(), value)
    }))
}

fn customer(reads: &Reads, scope: &Scope<'_>) -> TemplateValue {
    let (customer, derived) = (&scope.customer, scope.derived);
    let traits = if reads.traits.contains("*") {
        named(customer.traits, true, reads)
    } else {
        let names = reads.traits.iter();
        let found = names.filter_map(|name| Some((name, find_trait(customer.traits, name)?)));
        map(found, reads)
    };
    let mut fields = BTreeMap::from([
        ("id", data(customer.id.as_str())),
        ("zone", TemplateValue::from(customer.zone)),
        ("traits", traits),
    ]);
    if reads.derived {
        fields.insert("consent", map(derived.consent().iter(), reads));
        fields.insert("interests", map(derived.interests().iter(), reads));
        let segments = derived.segments().iter().map(|it| converted(it, reads));
        fields.insert("segments", List::of(segments));
    }
    if reads.predictions {
        let predicted =
            |it: LearnedField| Some((it.name(), converted(derived.learned(it)?, reads)));
        fields.extend(LearnedField::of("customer").filter_map(predicted));
    }
    if let Some(lifecycle) = customer.lifecycle {
        fields.insert("lifecycle", data(lifecycle));
    }
    if let Some(locale) = customer.traits.get("locale").and_then(Value::as_text) {
        fields.insert("locale", data(locale));
    }
    TemplateValue::from_pairs(fields)
}

fn instance_value(instance: &InstanceScope<'_>) -> TemplateValue {
    let mut fields = BTreeMap::from([
        ("step", TemplateValue::from(instance.step.as_str())),
        (
            "entered_at",
            TemplateValue::from(instance.entered_at.to_string()),
        ),
    ]);
    // Empty text is false in `{% if instance.shift %}`.
    let shift = (instance.shift != TimeSpan::ZERO).then(|| instance.shift.to_string());
    fields.insert("shift", TemplateValue::from(shift.unwrap_or_default()));
    if let Some(key) = instance.key {
        fields.insert("key", data(key));
    }
    TemplateValue::from_pairs(fields)
}

fn event(event: &CustomerEvent, reads: &Reads) -> TemplateValue {
    let mut fields = BTreeMap::from([
        ("name", data(event.name.as_str())),
        ("id", data(event.id.as_str())),
        ("source", data(event.source.as_str())),
        ("customer_id", data(event.customer.customer.as_str())),
        (
            "occurred_at",
            TemplateValue::from(event.occurred_at.to_string()),
        ),
        ("properties", named(&event.properties, false, reads)),
    ]);
    for (name, text) in [("channel", &event.channel), ("device", &event.device)] {
        if let Some(text) = text {
            fields.insert(name, data(text.as_str()));
        }
    }
    TemplateValue::from_pairs(fields)
}

fn map<'v>(fields: impl Iterator<Item = (&'v String, &'v Value)>, reads: &Reads) -> TemplateValue {
    let converted = |(name, value): (&String, &'v Value)| (data(name), converted(value, reads));
    TemplateValue::from_pairs(fields.map(converted))
}

fn named(fields: &BTreeMap<String, Value>, are_traits: bool, reads: &Reads) -> TemplateValue {
    let fields = fields
        .iter()
        .map(|(name, value)| (without_marks(name).into_owned(), converted(value, reads)));
    let fields = fields.collect();
    TemplateValue::from_object(NamedValues { fields, are_traits })
}

/// Text from outside the template, which must not contain marks.
pub(crate) fn data(text: &str) -> TemplateValue {
    TemplateValue::from(&*without_marks(text))
}

/// Times are RFC 3339 text.
fn converted(value: &Value, reads: &Reads) -> TemplateValue {
    match value {
        // `~` would render null as a word.
        Value::Null if reads.joins => TemplateValue::from(""),
        Value::Null => TemplateValue::from(()),
        Value::Bool(flag) => TemplateValue::from(*flag),
        Value::Int(number) => TemplateValue::from(*number),
        Value::Double(number) => TemplateValue::from(*number),
        Value::Text(text) => data(text),
        Value::Time(instant) => TemplateValue::from(instant.to_string()),
        Value::List(items) => List::of(items.iter().map(|item| converted(item, reads))),
        Value::Map(fields) => map(fields.iter(), reads),
    }
}
