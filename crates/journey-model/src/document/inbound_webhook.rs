//! An `inbound_webhook` document, which maps the headers and the body of a request to events.
//!
//! The document contains no secret. The node's configuration verifies the request first.

mod embedded_test;
pub(crate) mod read;

use std::collections::BTreeMap;

use journey_expression::{
    CustomerScope, DEFAULT_ZONE, Derived, EvaluationError, Expression, NoHistory, Scope,
};
use journey_types::{CustomerEvent, CustomerId, InboundWebhookId, Timestamp, Value};

use crate::document::canonical::map;
use crate::json_event::problem::LineProblem;
use crate::json_event::{JsonEventReader, LineDefaults};
use crate::plan::ValueSource;
use crate::plan::canonical::value_source;

pub use self::embedded_test::WebhookTest;

/// The rules that map one sender's requests to events.
#[derive(Debug, Clone)]
pub struct InboundWebhook {
    /// The document's id.
    pub id: InboundWebhookId,
    rules: Vec<Rule>,
    /// The embedded tests, which are not part of the document's hash.
    pub tests: Vec<WebhookTest>,
}

/// An item of `events`. It produces one event for each request that it matches.
#[derive(Debug, Clone)]
struct Rule {
    condition: Option<Expression>,
    /// The fields of a native event, by name.
    fields: BTreeMap<&'static str, Expression>,
    properties: BTreeMap<String, ValueSource>,
}

/// A request as expressions see it.
#[derive(Debug, Clone)]
pub struct WebhookRequest {
    /// `headers` and `body`.
    variables: BTreeMap<String, Value>,
    received_at: Timestamp,
}

/// The reason for which a rule that matches a request produces no valid event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MappingError {
    /// The reason code, and a message that names the rule.
    pub problem: LineProblem,
    /// The rule's customer, if it could be evaluated.
    pub customer: Option<CustomerId>,
}

impl WebhookRequest {
    /// Header names are converted to lower case. The values of a repeated header are joined with
    /// commas.
    #[must_use]
    pub fn new(headers: &[(&str, &str)], body: Value, received_at: Timestamp) -> Self {
        let mut joined: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (name, value) in headers {
            let values = joined.entry(name.to_ascii_lowercase()).or_default();
            values.push(value);
        }
        let headers = joined.into_iter();
        let headers = headers.map(|(name, values)| (name, Value::Text(values.join(", "))));
        let variables = BTreeMap::from([
            ("headers".to_owned(), Value::Map(headers.collect())),
            ("body".to_owned(), body),
        ]);
        Self {
            variables,
            received_at,
        }
    }

    /// Calls `evaluate` with a scope that has only the request.
    fn with_scope<T>(&self, evaluate: impl FnOnce(&Scope<'_>) -> T) -> T {
        // These expressions cannot read `customer`, but every scope has one.
        let id = CustomerId::new("unknown").expect("the id is valid");
        evaluate(&Scope {
            event: None,
            entry: None,
            input: Some(&self.variables),
            instance: None,
            vars: None,
            customer: CustomerScope {
                id: &id,
                traits: &BTreeMap::new(),
                lifecycle: None,
                zone: DEFAULT_ZONE,
            },
            history: &NoHistory,
            journeys: &NoHistory,
            derived: Derived::nothing(),
            now: self.received_at,
        })
    }
}

impl InboundWebhook {
    /// Returns one valid event for each rule that matches the request, in the order of the rules.
    ///
    /// # Errors
    /// When one of those rules fails. The request then produces no event at all.
    pub fn events(
        &self,
        request: &WebhookRequest,
        defaults: &LineDefaults,
    ) -> Result<Vec<CustomerEvent>, MappingError> {
        request.with_scope(|scope| {
            let mut events: Vec<CustomerEvent> = Vec::new();
            for (idx, rule) in self.rules.iter().enumerate() {
                if rule.matches(scope) != Ok(true) {
                    continue;
                }
                let event = rule.event(scope, defaults);
                let event = event.and_then(|event| reject_same_id(event, &events));
                events.push(event.map_err(|mut problem| {
                    problem.message = format!("events[{idx}]: {}", problem.message);
                    let customer = rule.customer(scope);
                    MappingError { problem, customer }
                })?);
            }
            Ok(events)
        })
    }
}

impl Rule {
    fn matches(&self, scope: &Scope<'_>) -> Result<bool, EvaluationError> {
        let condition = self.condition.as_ref();
        condition.map_or(Ok(true), |condition| condition.holds(scope))
    }

    fn event(
        &self,
        scope: &Scope<'_>,
        defaults: &LineDefaults,
    ) -> Result<CustomerEvent, LineProblem> {
        let evaluate = |prefix: &str, name: &str, expression: &Expression| {
            expression.evaluate(scope).map_err(|error| {
                LineProblem::new("mapping_failed", format!("`{prefix}{name}`: {error}"))
            })
        };
        let mut fields = BTreeMap::new();
        for (name, expression) in &self.fields {
            fields.insert((*name).to_owned(), evaluate("", name, expression)?);
        }
        let occurred_at = fields.entry("occurred_at".to_owned()).or_default();
        match *occurred_at {
            Value::Null => *occurred_at = Value::Text(scope.now.to_string()),
            Value::Time(time) => *occurred_at = Value::Text(time.to_string()),
            _ => {}
        }
        let mut properties = BTreeMap::new();
        for (name, source) in &self.properties {
            let value = match source {
                ValueSource::Literal(value) => value.clone(),
                ValueSource::Expression(expression) => evaluate("properties.", name, expression)?,
            };
            properties.insert(name.clone(), value);
        }
        fields.insert("properties".to_owned(), Value::Map(properties));
        let event = JsonEventReader::new(defaults.clone()).event(Value::Map(fields))?;
        // Ingestion rejects a time in the future. Here, a test's example can have any date.
        event.validate(event.occurred_at)?;
        Ok(event)
    }

    fn customer(&self, scope: &Scope<'_>) -> Option<CustomerId> {
        let text_of = |name: &str| match self.fields.get(name)?.evaluate(scope).ok()? {
            Value::Text(text) => Some(text),
            other => Some(other.as_integer()?.to_string()),
        };
        match text_of("customer_id") {
            Some(id) => CustomerId::new(id).ok(),
            None => CustomerId::anonymous(&text_of("anonymous_id")?).ok(),
        }
    }
}

/// Ingestion would drop the later of two events with the same id as a duplicate, without an error.
fn reject_same_id(
    event: CustomerEvent,
    earlier: &[CustomerEvent],
) -> Result<CustomerEvent, LineProblem> {
    let is_same = |it: &CustomerEvent| it.id == event.id && it.customer == event.customer;
    if earlier.iter().any(is_same) {
        let message = "an earlier rule produces an event with the same `id`; add a suffix, as in \
                       `body.id + '/identify'`";
        return Err(LineProblem::new("duplicate_id", message));
    }
    Ok(event)
}

/// The canonical form: the text of each expression, without the tests.
pub(crate) fn canonical(webhook: &InboundWebhook) -> Value {
    let of_rule = |rule: &Rule| {
        let mut fields = BTreeMap::new();
        for (name, expression) in &rule.fields {
            fields.insert((*name).to_owned(), Value::text(expression.source()));
        }
        if let Some(condition) = &rule.condition {
            fields.insert("where".to_owned(), Value::text(condition.source()));
        }
        let properties = rule.properties.iter();
        let properties = properties.map(|(name, source)| (name.clone(), value_source(source)));
        fields.insert("properties".to_owned(), Value::Map(properties.collect()));
        Value::Map(fields)
    };
    let rules = webhook.rules.iter().map(of_rule);
    map([
        ("inbound_webhook", Value::text(webhook.id.as_str())),
        ("events", Value::List(rules.collect())),
    ])
}

#[cfg(test)]
mod tests;
