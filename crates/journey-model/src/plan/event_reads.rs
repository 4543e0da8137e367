//! The fields that a journey reads from events that end its waits. `vars.<step>` stores only these.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_content::{CallRequest, Content};
use journey_types::{ContentId, CustomerEvent, StepId, Value};

use super::{Place, Plan, StepKind};

/// The fields that are read from the event that ended one wait.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventReads {
    /// Whether the event is read at all, even if only for its presence.
    presence: bool,
    name: bool,
    occurred_at: bool,
    all_properties: bool,
    properties: BTreeSet<String>,
}

impl EventReads {
    /// The event as `vars.<step>` holds it.
    #[must_use]
    pub fn of(&self, event: &CustomerEvent) -> Value {
        let mut fields = BTreeMap::new();
        if self.name {
            fields.insert("name".to_owned(), Value::text(event.name.as_str()));
        }
        if self.occurred_at {
            fields.insert("occurred_at".to_owned(), Value::Time(event.occurred_at));
        }
        let is_read = |name: &String| self.all_properties || self.properties.contains(name);
        let properties = event.properties.iter().filter(|(name, _)| is_read(name));
        let properties = properties.map(|(name, value)| (name.clone(), value.clone()));
        fields.insert("properties".to_owned(), Value::Map(properties.collect()));
        Value::Map(fields)
    }

    /// The names of the properties that are read; `*` stands for all.
    pub(crate) fn property_names(&self) -> impl Iterator<Item = &str> {
        let names = self.properties.iter().map(String::as_str);
        names.chain(self.all_properties.then_some("*"))
    }

    /// Adds a path below `vars.<step>`, such as `["properties", "total"]`. An empty path selects
    /// the whole event.
    fn add(&mut self, path: &[&str]) {
        let is_whole = path.is_empty();
        self.name |= is_whole || path[0] == "name";
        self.occurred_at |= is_whole || path[0] == "occurred_at";
        match path {
            ["properties", name, ..] => {
                self.properties.insert((*name).to_owned());
            }
            ["properties"] | [] => self.all_properties = true,
            _ => {}
        }
    }
}

impl Plan {
    /// The HTTP requests of its `call` steps.
    pub(crate) fn requests(&self) -> impl Iterator<Item = &CallRequest> {
        self.steps.iter().filter_map(|step| {
            let StepKind::Call(call) = &step.kind else {
                return None;
            };
            call.request.as_ref()
        })
    }

    /// Whether an expression or a request of the journey, or a content that it sends, reads
    /// `vars.<name>`.
    #[must_use]
    pub fn reads_variable(&self, name: &str, contents: &BTreeMap<ContentId, Arc<Content>>) -> bool {
        let is_below = |path: &str| path.split(['.', '?']).next() == Some(name);
        let in_expression = self.expressions().into_iter().any(|expression| {
            let reads = expression.dependencies();
            let reads_all = reads.vars && reads.variables.is_empty();
            reads_all || reads.variables.iter().any(|path| is_below(path))
        });
        let in_content = self.steps.iter().any(|step| {
            let StepKind::Message(message) = &step.kind else {
                return false;
            };
            let content = contents.get(&message.content);
            content.is_some_and(|it| it.variables().any(is_below))
        });
        let mut of_requests = self.requests().flat_map(CallRequest::variables);
        in_expression || in_content || of_requests.any(is_below)
    }

    /// Records the fields of wait-ending events that the journey's expressions and the given
    /// content paths read. Variables that the journey writes itself are excluded.
    pub(crate) fn index_event_reads<'p>(
        &mut self,
        paths_of_contents: impl Iterator<Item = &'p str>,
    ) {
        let mut waits: BTreeMap<&str, EventReads> = BTreeMap::new();
        for step in &self.steps {
            if matches!(step.kind, StepKind::WaitUntil(_)) {
                waits.insert(step.id.as_str(), EventReads::default());
            }
        }
        for step in &self.steps {
            let StepKind::Update(assignments) = &step.kind else {
                continue;
            };
            for assignment in assignments {
                if let Place::Var(name) = &assignment.place {
                    waits.remove(name.as_str());
                }
            }
        }
        let mut add = |path: &str| {
            let is_asked = path.ends_with('?');
            let path: Vec<&str> = path.trim_end_matches('?').split('.').collect();
            if let Some(reads) = waits.get_mut(path[0]) {
                reads.presence = true;
                if !is_asked || path.len() > 1 {
                    reads.add(&path[1..]);
                }
            }
        };
        paths_of_contents.for_each(&mut add);
        let of_requests = self.requests().flat_map(CallRequest::variables);
        of_requests.for_each(&mut add);
        for expression in self.expressions() {
            for path in &expression.dependencies().variables {
                add(path);
            }
        }
        let is_read = |(name, reads): (&str, EventReads)| {
            let id: StepId = name.parse().ok()?;
            (reads != EventReads::default()).then_some((id, reads))
        };
        self.event_reads = waits.into_iter().filter_map(is_read).collect();
    }
}
