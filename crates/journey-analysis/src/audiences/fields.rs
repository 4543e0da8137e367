//! `ListFields`: samples customers and archived events, and adds the names from the catalog.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_archive::{Archive, ArchiveError, ArchivedEvent};
use journey_expression::{PropertyType, TimeValue};
use journey_model::Catalog;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1::audience_service_client::AudienceServiceClient;
use journey_proto::v1::{self as wire, FieldType};
use journey_types::{DEFAULT_TRAITS, Lsn, Value, WorkspaceId};
use tokio::time::{Instant, timeout};
use tonic::Status;

use super::limits::{
    DETAILS_SIZE_BYTES_MAX, EXAMPLE_SIZE_BYTES_MAX, EXAMPLES_MAX, FIELD_CUSTOMERS_MAX,
    FIELD_PAGES_MAX, FIELD_SAMPLING_MAX, NAME_SIZE_BYTES_MAX, NAMES_MAX, PROPERTIES_MAX,
};
use crate::requests::admitted_workspace;
use crate::scan::next_batch;

/// The occurrences of one field.
#[derive(Default)]
struct Seen {
    declared: Option<FieldType>,
    by_type: BTreeMap<FieldType, u64>,
    examples: Vec<String>,
}

type Fields = BTreeMap<String, Seen>;

#[derive(Default)]
struct Sample {
    traits: Fields,
    /// The number of occurrences and the properties of each event.
    events: BTreeMap<String, (u64, Fields)>,
}

/// Lists the traits, events and properties that are declared or occur in a sample.
pub async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListFieldsRequest,
) -> Result<wire::ListFieldsResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let scatter = node.scatter(scope).await?;
    let call = |channel, request| async move {
        AudienceServiceClient::new(channel)
            .list_fields(request)
            .await
    };
    let mut sample = Sample::default();
    sample.add_catalog(node.catalog().within(&workspace));
    let here = async {
        sample.add_customers(&scatter.here, &workspace).await?;
        // The archive reader can be busy with an export. The pages read so far are a sample too.
        let events = sample.add_archives(node, &scatter.here, &workspace);
        timeout(FIELD_SAMPLING_MAX, events).await.ok();
        Ok::<_, Status>(())
    };
    let ((), others) = futures::try_join!(here, scatter.ask(node, request, call))?;
    for other in others {
        merge(&mut sample.traits, NAMES_MAX, other.traits);
        for event in other.events {
            if let Some((count, properties)) = entry(&mut sample.events, NAMES_MAX, &event.name) {
                *count += event.count;
                merge(properties, PROPERTIES_MAX, event.properties);
            }
        }
    }
    let mut left_bytes = DETAILS_SIZE_BYTES_MAX;
    let traits = to_wire(sample.traits, &mut left_bytes);
    let events = sample.events.into_iter();
    let events = events.map(|(name, (count, properties))| wire::EventFields {
        name,
        count,
        properties: to_wire(properties, &mut left_bytes),
    });
    let events = events.collect();
    Ok(wire::ListFieldsResponse { traits, events })
}

impl Sample {
    fn add_catalog(&mut self, catalog: &Catalog) {
        declare(&mut self.traits, NAMES_MAX, catalog.schemas.traits());
        for (name, schema) in catalog.schemas.events() {
            if let Some((_, properties)) = entry(&mut self.events, NAMES_MAX, name.as_str()) {
                declare(properties, PROPERTIES_MAX, schema.properties());
            }
        }
        let used = catalog.entries.keys().chain(&catalog.listened_events);
        for name in used.chain(catalog.aggregates.keys()) {
            entry(&mut self.events, NAMES_MAX, name.as_str());
        }
    }

    /// Timelines add rare events, and work without the archive.
    async fn add_customers(
        &mut self,
        partitions: &[PartitionHandle],
        workspace: &WorkspaceId,
    ) -> Result<(), ServerError> {
        let (deadline, mut n_sampled) = (Instant::now() + FIELD_SAMPLING_MAX, 0);
        for partition in partitions {
            let mut scan = partition.scan(None);
            while let Some(batch) = next_batch(&mut scan).await? {
                for customer in batch.iter().filter(|it| it.key().workspace == *workspace) {
                    let state = customer.state().map_err(internal)?;
                    let Some(state) = state.filter(|it| it.is_person()) else {
                        continue;
                    };
                    n_sampled += 1;
                    observe(&mut self.traits, NAMES_MAX, &state.profile.traits);
                    let items = state.timeline_items(&[]);
                    for item in items.iter().filter(|it| it.kind == "event") {
                        if let Some((count, _)) =
                            entry(&mut self.events, NAMES_MAX, item.field("event"))
                        {
                            *count += 1;
                        }
                    }
                }
                if n_sampled >= FIELD_CUSTOMERS_MAX || Instant::now() > deadline {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Reads the newest page of each archive first, and then older pages at even distances.
    async fn add_archives(
        &mut self,
        node: &Node,
        partitions: &[PartitionHandle],
        workspace: &WorkspaceId,
    ) {
        let archives = partitions.iter().map(PartitionHandle::partition);
        let archives = archives.filter_map(|it| node.archives().get(it));
        let mut archives: Vec<(Arc<Archive>, Lsn)> = archives
            .map(|archive| (Arc::clone(&archive), archive.end()))
            .collect();
        let n_rounds = (FIELD_PAGES_MAX / archives.len().max(1)).max(1) as u64;
        for n_left in (0..n_rounds).rev() {
            for (archive, through) in &mut archives {
                let (start, end) = (archive.start().get(), *through);
                if end.get() <= start {
                    continue;
                }
                let archive = Arc::clone(archive);
                let read = node.archive_reader.read(move || page_before(&archive, end));
                // The reader has logged the error, and the other pages are a sample too.
                let (from, events) = read.await.unwrap_or_default();
                let spaced = start + (end.get() - start) * n_left / (n_left + 1);
                *through = Lsn::new(from.get().min(spaced));
                let events = events.iter().map(|it| &it.event);
                for event in events.filter(|it| it.customer.workspace == *workspace) {
                    if let Some((count, properties)) =
                        entry(&mut self.events, NAMES_MAX, event.name.as_str())
                    {
                        *count += 1;
                        observe(properties, PROPERTIES_MAX, &event.properties);
                    }
                }
            }
        }
    }
}

/// The start and the events of the page that ends at an entry.
fn page_before(archive: &Archive, end: Lsn) -> Result<(Lsn, Vec<ArchivedEvent>), ArchiveError> {
    match archive.read_back(end)? {
        Some(page) => Ok((page.from.lsn, page.events()?)),
        None => Ok((end, Vec::new())),
    }
}

/// The entry of a name, unless the map is full or the name is not listed.
fn entry<'m, T: Default>(
    map: &'m mut BTreeMap<String, T>,
    n_max: usize,
    name: &str,
) -> Option<&'m mut T> {
    let is_listed = (1..=NAME_SIZE_BYTES_MAX).contains(&name.len()) && name != DEFAULT_TRAITS;
    if is_listed && map.len() < n_max && !map.contains_key(name) {
        map.insert(name.to_owned(), T::default());
    }
    map.get_mut(name)
}

fn declare(fields: &mut Fields, n_max: usize, types: &BTreeMap<String, PropertyType>) {
    for (name, declared) in types {
        let Some(seen) = entry(fields, n_max, name) else {
            continue;
        };
        seen.declared = Some(match declared {
            PropertyType::Int | PropertyType::Double => FieldType::Number,
            PropertyType::Text => FieldType::Text,
            PropertyType::Bool => FieldType::Bool,
            PropertyType::Time => FieldType::Time,
            PropertyType::List => FieldType::List,
            PropertyType::Map => FieldType::Map,
        });
    }
}

fn observe(fields: &mut Fields, n_max: usize, values: &BTreeMap<String, Value>) {
    // Digits alone are more often a phone number or an id than a Unix time.
    let is_time = |it: &str| it.get(4..5) == Some("-") && TimeValue::parse(it).is_some();
    for (name, value) in values {
        let (kind, texts) = match value {
            Value::Null => continue,
            Value::Bool(_) => (FieldType::Bool, &[][..]),
            Value::Int(_) | Value::Double(_) => (FieldType::Number, &[][..]),
            Value::Time(_) => (FieldType::Time, &[][..]),
            Value::Text(text) if is_time(text) => (FieldType::Time, &[][..]),
            Value::Text(_) => (FieldType::Text, std::slice::from_ref(value)),
            Value::List(items) => (FieldType::List, &items[..]),
            Value::Map(_) => (FieldType::Map, &[][..]),
        };
        if let Some(seen) = entry(fields, n_max, name) {
            seen.add(kind, 1, texts.iter().filter_map(Value::as_text));
        }
    }
}

fn merge(fields: &mut Fields, n_max: usize, others: Vec<wire::Field>) {
    for other in others {
        if let Some(seen) = entry(fields, n_max, &other.name) {
            let examples = other.examples.iter().map(String::as_str);
            seen.add(other.r#type(), other.count, examples);
        }
    }
}

impl Seen {
    fn add<'e>(&mut self, kind: FieldType, count: u64, examples: impl Iterator<Item = &'e str>) {
        *self.by_type.entry(kind).or_default() += count;
        for example in examples.filter(|it| (1..=EXAMPLE_SIZE_BYTES_MAX).contains(&it.len())) {
            if self.examples.len() < EXAMPLES_MAX && self.examples.iter().all(|it| it != example) {
                self.examples.push(example.to_owned());
            }
        }
    }
}

fn to_wire(fields: Fields, left_bytes: &mut usize) -> Vec<wire::Field> {
    let fields = fields.into_iter().map_while(|(name, mut seen)| {
        let size_bytes = name.len() + seen.examples.iter().map(String::len).sum::<usize>();
        *left_bytes = left_bytes.checked_sub(size_bytes)?;
        let frequent = seen.by_type.iter().max_by_key(|(_, count)| **count);
        let kind = seen.declared.or(frequent.map(|(kind, _)| *kind));
        seen.examples.sort_unstable();
        Some(wire::Field {
            name,
            r#type: kind.unwrap_or_default().into(),
            count: seen.by_type.values().sum(),
            examples: seen.examples,
        })
    });
    fields.collect()
}
