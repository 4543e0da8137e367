//! Derives the dependencies of an expression from its nodes.

use std::collections::BTreeSet;

use journey_types::{AggregateId, JourneyId, Value, trait_key};

use crate::calendar::ZONE_TRAITS;
use crate::node::{EventField, Node, Place, SelectMode};

/// The inputs that can change the value of an expression.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Dependencies {
    /// Reads `event`.
    pub event: bool,
    /// The properties of `event` that it reads; `*` when it reads them all.
    pub event_properties: BTreeSet<String>,
    /// Reads `entry`.
    pub entry: bool,
    /// Reads `input`.
    pub input: bool,
    /// Reads `instance`.
    pub instance: bool,
    /// Reads `instance.shift`.
    pub shift: bool,
    /// Reads `vars`.
    pub vars: bool,
    /// The paths read below `vars`: `visit.properties.total`. A path that ends in `?` is only
    /// tested for presence.
    pub variables: BTreeSet<String>,
    /// The literals that it compares such a path with. An operand of `&&`, `||` or `!`, and the
    /// condition of `?:`, count as compared with `true`.
    pub variable_literals: Vec<(String, Value)>,
    /// The [`trait_key`] of each trait that it reads; `*` for `customer.traits` as a whole.
    pub traits: BTreeSet<String>,
    /// Reads `customer.lifecycle`.
    pub lifecycle: bool,
    /// Reads `customer.consent`.
    pub consent: bool,
    /// Reads `customer.segments`.
    pub segments: bool,
    /// History aggregates it reads.
    pub aggregates: BTreeSet<AggregateId>,
    /// Reads `customer.interests`.
    pub interests: bool,
    /// `emotion`, `struggle`, `hesitation` or `intent`.
    pub care: bool,
    /// `hesitation`.
    pub hesitation: bool,
    /// `prediction`.
    pub prediction: bool,
    /// `habits`.
    pub habits: bool,
    /// The path of a prediction from purchases that it reads, such as `customer.churn_risk`.
    pub purchases: Option<&'static str>,
    /// Global variables that it reads; `*` when it reads them all.
    pub context: BTreeSet<String>,
    /// Whether time alone can change the value: through a `history` window, a decaying interest or
    /// an expiring global variable.
    pub ages: bool,
    /// Journeys whose state it reads.
    pub journeys: BTreeSet<JourneyId>,
    /// Reads `now` or `local`.
    pub time: bool,
    /// Reads `customer.zone` or `local`.
    pub zone: bool,
}

/// The path below `vars` that a node refers to.
fn variable(node: &Node) -> Option<String> {
    let (operand, name) = match node {
        Node::Select { operand, field, .. } => (&**operand, &**field),
        Node::Index { operands, .. } => {
            let [operand, Node::Literal(Value::Text(name))] = &**operands else {
                return None;
            };
            (operand, name.as_str())
        }
        _ => return None,
    };
    if matches!(operand, Node::Place(Place::Vars)) {
        return Some(name.to_owned());
    }
    Some(format!("{}.{name}", variable(operand)?))
}

impl Dependencies {
    pub(crate) fn of(node: &Node) -> Self {
        let mut dependencies = Self::default();
        dependencies.read(node);
        dependencies
    }

    /// Records the literals that this node compares a variable with.
    fn record_literals(&mut self, node: &Node) {
        let mut note = |path: &Node, literal: &Value| {
            let is_test = matches!(path, Node::Select { mode, .. } if *mode == SelectMode::Test);
            let path = variable(path).filter(|_| !is_test);
            self.variable_literals
                .extend(path.map(|path| (path, literal.clone())));
        };
        if let Node::Equal { operands, .. } | Node::Compare { operands, .. } | Node::In(operands) =
            node
        {
            match &**operands {
                [path, Node::Literal(Value::List(items))] => {
                    items.iter().for_each(|item| note(path, item));
                }
                [Node::Literal(_), _] if matches!(node, Node::In(_)) => {}
                [path, Node::Literal(value)] | [Node::Literal(value), path] => note(path, value),
                _ => {}
            }
        } else if let Node::Logic { operands, .. } = node {
            operands.iter().for_each(|it| note(it, &Value::Bool(true)));
        } else if let Node::Not(operand) = node {
            note(operand, &Value::Bool(true));
        } else if let Node::Conditional(parts) = node {
            note(&parts[0], &Value::Bool(true));
        }
    }

    fn read(&mut self, node: &Node) {
        self.record_literals(node);
        if let Some(path) = variable(node) {
            self.vars = true;
            let is_asked = matches!(node, Node::Select { mode, .. } if *mode == SelectMode::Test);
            let mark = if is_asked { "?" } else { "" };
            self.variables.insert(format!("{path}{mark}"));
            return;
        }
        match node {
            Node::Literal(_) | Node::Time(_) | Node::Span(_) | Node::Variable { .. } => {}
            Node::Place(place) | Node::PlaceIfAny { place, .. } => self.place(*place),
            Node::Select { operand, field, .. } => {
                if !self.name(operand, field) {
                    self.read(operand);
                }
            }
            Node::Index { operands, .. } => match &**operands {
                [place, Node::Literal(Value::Text(name))] if self.name(place, name) => {}
                operands => self.read_all(operands),
            },
            Node::In(operands) => match &**operands {
                [Node::Literal(Value::Text(name)), place] if self.name(place, name) => {}
                operands => self.read_all(operands),
            },
            Node::Logic { operands, .. }
            | Node::Arithmetic { operands, .. }
            | Node::Compare { operands, .. }
            | Node::Equal { operands, .. } => self.read_all(&**operands),
            Node::Not(operand)
            | Node::Negate(operand)
            | Node::ItemIfAny(operand)
            | Node::Matches { text: operand, .. } => {
                self.read(operand);
            }
            Node::Conditional(parts) => self.read_all(&**parts),
            // An RFC 3339 literal is a `Node::Time`.
            Node::Call {
                function: crate::node::Function::Timestamp,
                arguments,
            } if matches!(arguments[..], [Node::Literal(Value::Text(_))]) => {
                self.zone();
            }
            Node::List(items)
            | Node::Call {
                arguments: items, ..
            } => self.read_all(items),
            Node::Map(entries) => {
                for (key, value) in entries {
                    self.read(key);
                    self.read(value);
                }
            }
            Node::Each(each) => {
                self.read(&each.range);
                self.read_all(each.condition.iter().chain(&each.mapped));
            }
            Node::History(read) => {
                self.aggregates.insert(read.aggregate);
                self.ages |= read.window.is_some();
            }
            Node::Journeys { journey, .. } => {
                self.journeys.insert(journey.clone());
            }
        }
    }

    /// Records a read of one trait, event property or global variable. Returns `false` for any other
    /// place.
    fn name(&mut self, place: &Node, name: &str) -> bool {
        match place {
            Node::Place(Place::CustomerTraits) => {
                self.traits.insert(trait_key(name).into_owned());
            }
            Node::Place(Place::Event(EventField::Properties)) => self.event_property(name),
            Node::Place(Place::Context) => self.context(name),
            _ => return false,
        }
        true
    }

    fn read_all<'n>(&mut self, nodes: impl IntoIterator<Item = &'n Node>) {
        for node in nodes {
            self.read(node);
        }
    }

    fn place(&mut self, place: Place) {
        match place {
            Place::Event(EventField::Properties) => self.event_property("*"),
            Place::Event(_) => self.event = true,
            Place::Entry(_) => self.entry = true,
            Place::InstanceKey | Place::InstanceStep | Place::InstanceEnteredAt => {
                self.instance = true;
            }
            Place::InstanceShift => (self.instance, self.shift) = (true, true),
            Place::Input | Place::Headers | Place::Body => self.input = true,
            Place::Vars => self.vars = true,
            // The id of a customer never changes.
            Place::CustomerId => {}
            Place::CustomerTraits => {
                self.traits.insert("*".to_owned());
            }
            Place::CustomerLocale => {
                self.traits.insert("locale".to_owned());
            }
            Place::CustomerZone => self.zone(),
            Place::CustomerLifecycle => self.lifecycle = true,
            Place::CustomerConsent => self.consent = true,
            Place::CustomerSegments => self.segments = true,
            Place::CustomerInterests => {
                self.interests = true;
                self.ages = true;
            }
            Place::Context => self.context("*"),
            Place::Care(field) => {
                (self.care, self.ages) = (true, true);
                self.hesitation |= field.path().starts_with("hesitation");
            }
            Place::Learned(field) if field.is_habit() => self.habits = true,
            Place::Learned(field) if field.is_of_purchases() => {
                (self.purchases, self.ages) = (Some(field.path()), true);
            }
            Place::Learned(_) => self.prediction = true,
            Place::Now => self.time = true,
            // Local time also depends on the customer's zone.
            Place::LocalHour | Place::LocalMinute | Place::LocalWeekday | Place::LocalDate => {
                self.time = true;
                self.zone();
            }
        }
    }

    fn event_property(&mut self, name: &str) {
        self.event = true;
        self.event_properties.insert(name.to_owned());
    }

    fn context(&mut self, name: &str) {
        self.context.insert(name.to_owned());
        self.ages = true;
    }

    /// Records a dependency on the time zone traits.
    fn zone(&mut self) {
        self.zone = true;
        self.traits.extend(ZONE_TRAITS.map(str::to_owned));
    }
}
