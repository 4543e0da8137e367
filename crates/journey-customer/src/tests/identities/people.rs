//! Several customers and the relay messages between them, delivered in any order, and each of them
//! twice.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{
    ClusterKey, CustomerEvent, CustomerKey, Generation, StoredFormat, TimeSpan, Timestamp,
    WorkspaceId,
};

use crate::kernel::{
    CanaryPlaces, Command, CustomerState, DecideContext, ExpectedValues, Rejection, RelayBody,
    RelayMessage, Reply, apply, decide,
};
use crate::messaging::DeliverySettings;
use crate::profile::{IngestMode, RowsOfIds};
use crate::reporting::JourneyCounts;
use crate::tests::records::Records;
use crate::tests::script::{World, read_value};

#[derive(Clone)]
pub(super) struct People {
    pub(super) catalog: Arc<Catalog>,
    pub(super) states: BTreeMap<String, CustomerState>,
    /// As if each customer had a partition of its own.
    counts: BTreeMap<String, JourneyCounts>,
    pub(super) now: Timestamp,
    n_events: usize,
    pub(super) records: Records,
}

pub(super) const KEY: ClusterKey = ClusterKey::new([1; 16]);

fn key(id: &str) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: id.parse().unwrap(),
    }
}

impl People {
    /// Runs lines of [`Self::line`], each with all of its consequences.
    pub(super) fn after(yaml: &str, script: &str) -> Self {
        let world = World::new(yaml);
        let mut people = Self {
            catalog: world.catalog,
            states: BTreeMap::new(),
            counts: BTreeMap::new(),
            now: world.now,
            n_events: 0,
            records: Records::default(),
        };
        people.script(script);
        people
    }

    pub(super) fn script(&mut self, script: &str) {
        for line in script.split(';') {
            self.now = self.now.plus(TimeSpan::from_secs(1));
            self.line(line).unwrap();
            self.settle();
        }
    }

    pub(super) fn settle(&mut self) {
        while let Some(next) = self.deliveries().pop() {
            *self = next;
        }
    }

    /// `ID merge OTHER`, `ID split`, `ID erase`, `ID readmit`, `ID expire`, `ID after SPAN`, or
    /// `ID EVENT name=value …`.
    pub(super) fn line(&mut self, line: &str) -> Result<Reply, Rejection> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let id = key(words[0]).customer;
        let request = |body| RelayMessage::request(&id, body).into();
        let command = match words[1] {
            "merge" => request(RelayBody::merge(&id, &key(words[2]).customer)),
            "split" => request(RelayBody::Split),
            "erase" => request(RelayBody::Erase),
            "readmit" => request(RelayBody::Readmit),
            "expire" => Command::Expire,
            "after" => {
                self.now = self.now.plus(TimeSpan::parse(words[2]).unwrap());
                Command::FireTimers
            }
            _ => Command::ingest(self.event(&words), IngestMode::Live),
        };
        self.command(words[0], &command)
    }

    pub(super) fn event(&mut self, words: &[&str]) -> CustomerEvent {
        self.n_events += 1;
        let mut said: BTreeMap<_, _> = words[2..]
            .iter()
            .map(|it| it.split_once('=').unwrap())
            .collect();
        let ago = TimeSpan::parse(said.remove("@ago").unwrap_or("0s")).unwrap();
        CustomerEvent {
            customer: key(words[0]),
            source: said.remove("@source").unwrap_or("app").parse().unwrap(),
            id: said
                .remove("@id")
                .map_or_else(|| format!("e{}", self.n_events), str::to_owned)
                .parse()
                .unwrap(),
            name: words[1].parse().unwrap(),
            occurred_at: self.now.minus(ago),
            channel: None,
            device: None,
            properties: said
                .into_iter()
                .map(|(name, value)| (name.to_owned(), read_value(value)))
                .collect(),
        }
    }

    pub(super) fn command(&mut self, id: &str, command: &Command) -> Result<Reply, Rejection> {
        let context = DecideContext {
            stamp: self.now,
            catalog: &self.catalog,
            cluster_key: &KEY,
            generation: Generation::new(id.len() as u64),
            workspace_zone: "UTC",
            delivery: &DeliverySettings::default(),
            unsubscribe_source: crate::messaging::UnsubscribeSource::Worker,
            has_incident_room: true,
            rows_of_ids: RowsOfIds::NotAsked,
            stored_messages: None,
            may_be_behind: false,
            n_sweeps: 0,
            waves: &[],
            expected_values: &ExpectedValues::default(),
            canary_places: &CanaryPlaces::default(),
            dwell_norms: &crate::insight::DwellTimes::default(),
            learned: &crate::insight::Learned::default(),
            stored_format: StoredFormat::NEWEST,
            restore: Default::default(),
            former_incarnations: &[],
        };
        let state = self
            .states
            .entry(id.to_owned())
            .or_insert_with(|| CustomerState::new(key(id)));
        let decision = decide(state, command, &context)?;
        let counts = self.counts.entry(id.to_owned()).or_default();
        for fact in &decision.events {
            apply(state, fact);
            for (_, _, count) in fact.body.meta().counts() {
                counts.record(count, &state.key, fact.stamp, StoredFormat::NEWEST);
            }
        }
        assert_eq!(*state, decision.state);
        let (n_inside, n_at_steps) = (
            state.instances.len() as u64,
            counts.steps.values().map(|it| it.now()).sum(),
        );
        let n_treated = state.instances.values().filter(|it| !it.held_out).count() as u64;
        let n_roots = state.instances.values().filter(|it| it.parent.is_none());
        let journeys: BTreeSet<_> = state.instances.values().map(|it| &it.journey).collect();
        let n_held_out = counts.held_out_now();
        assert_eq!(
            (
                counts.active() + n_held_out,
                n_held_out,
                n_at_steps,
                counts.people()
            ),
            (
                n_roots.count() as u64,
                n_inside - n_treated,
                n_treated,
                journeys.len() as u64
            ),
            "{id}"
        );
        for answer in self.records.answer(state, &context) {
            self.command(answer.to.clone().as_str(), &answer.into())
                .unwrap();
        }
        Ok(decision.reply)
    }

    /// Every world in which one more relay message has arrived.
    pub(super) fn deliveries(&self) -> Vec<Self> {
        let mut ways = BTreeSet::new();
        let messages = self.states.values().flat_map(|it| &it.identity.outgoing);
        let first = messages.filter(|it| ways.insert((&it.from, &it.to)));
        let worlds: Vec<Self> = first
            .filter_map(|message| {
                let (mut next, command) = (self.clone(), Command::Receive(Arc::clone(message)));
                next.command(message.to.as_str(), &command).ok()?;
                assert_eq!(
                    next.command(message.to.as_str(), &command),
                    Ok(Reply::Duplicate)
                );
                let receipt = RelayMessage::request(
                    &message.from,
                    RelayBody::Delivered {
                        numbers: vec![message.number],
                    },
                );
                next.command(message.from.as_str(), &receipt.into())
                    .unwrap();
                Some(next)
            })
            .collect();
        assert_eq!(
            worlds.is_empty(),
            ways.is_empty(),
            "parcels wait for one another"
        );
        worlds
    }

    /// All final states when each producer's lines run in order, in any interleaving.
    pub(super) fn endings(&self, producers: &[&[&str]]) -> BTreeSet<String> {
        let (mut endings, mut seen) = (BTreeSet::new(), BTreeSet::new());
        let mut open = vec![(self.clone(), producers.to_vec())];
        while let Some((world, left)) = open.pop() {
            if !seen.insert(xxhash_rust::xxh3::xxh3_128(
                format!("{:?}{left:?}", world.states).as_bytes(),
            )) {
                continue;
            }
            let n_open = open.len();
            open.extend(
                world
                    .deliveries()
                    .into_iter()
                    .map(|next| (next, left.clone())),
            );
            for (at, lines) in left.iter().enumerate().filter(|(_, it)| !it.is_empty()) {
                let (mut next, mut left) = (world.clone(), left.clone());
                left[at] = &lines[1..];
                if !matches!(next.line(lines[0]), Err(Rejection::NotNow { .. })) {
                    open.push((next, left));
                }
            }
            if open.len() == n_open {
                endings.insert(world.summary());
            }
        }
        endings
    }

    /// The steps of a customer's running instances, each after its key.
    pub(super) fn steps(&self, id: &str) -> Vec<String> {
        let instances = self.states[id].instances.values();
        instances
            .map(|it| format!("{}{}", it.key.as_deref().unwrap_or_default(), it.step))
            .collect()
    }

    pub(super) fn counts(&self) -> JourneyCounts {
        let mut sum = JourneyCounts::default();
        self.counts.values().for_each(|it| sum.add(it));
        sum
    }

    /// Each person's identifiers, traits, event counts and instance keys.
    pub(super) fn summary(&self) -> String {
        let counts = self.counts();
        assert_eq!(
            (counts.n_moved_in, counts.entered),
            (
                counts.n_moved_out,
                counts.steps.get("wait").map_or(0, |it| it.entered)
            )
        );
        let people = self.states.iter().filter_map(|(id, state)| {
            let links = std::iter::successors(Some(state), |it| {
                Some(&self.states[it.merged_into()?.as_str()])
            });
            if state.merged_into().is_some() {
                assert!(
                    links
                        .last()
                        .unwrap()
                        .identifiers()
                        .any(|it| it.as_str() == id),
                    "{id} is nobody's"
                );
                return None;
            }
            if !state.is_person() {
                let state = CustomerState {
                    key: key("nobody"),
                    ..state.clone()
                };
                assert!(
                    state.identity.erasure.forgotten.is_some()
                        && state.identity.is_pseudonymized
                        && !format!("{state:?}").contains("secret"),
                    "{state:?}"
                );
                return Some(format!("{id} erased"));
            }
            let mut words = vec![id.clone()];
            words.extend(state.identifiers().map(|it| format!("+{it}")));
            words.extend(
                state
                    .profile
                    .traits
                    .iter()
                    .map(|(name, value)| format!("{name}={value}").replace('"', "")),
            );
            words.extend(
                state
                    .history
                    .values()
                    .map(|it| format!("seen {}", it.n_events)),
            );
            words.extend(
                state
                    .instances
                    .values()
                    .map(|it| format!("#{}", it.key.as_deref().unwrap_or_default()))
                    .collect::<BTreeSet<_>>(),
            );
            Some(words.join(" "))
        });
        people.collect::<Vec<_>>().join(", ")
    }
}
