//! Where on the page, on which device: exposures and clicks by zone.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, at_most};
use crate::fields::{field, property, says};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::Mergeable;

/// The properties that name a page, as in the detectors of struggles.
const PAGES: [&str; 4] = ["page", "path", "screen", "step"];
const CLICKS: [&str; 2] = ["click", "tap"];
const EXPOSURES: [&str; 5] = ["expos", "impression", "view", "shown", "seen"];
/// Devices of a heat map with a column of their own: ids of devices would give one to each person.
const DEVICES_MAX: usize = 8;

/// Finds a [`HeatMap`] of each page.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ZoneStudy {
    /// By page and device: who was seen there, in a zone or not.
    #[serde(with = "pairs")]
    visitors: BTreeMap<(Name, Name), u64>,
    /// By page, zone and device.
    #[serde(with = "pairs")]
    cells: BTreeMap<[Name; 3], ZoneCell>,
}

/// The zones of one page.
#[derive(Debug, Clone, Serialize)]
pub struct HeatMap {
    /// The page; empty where events name none.
    pub page: String,
    /// Most visitors first.
    pub devices: Vec<String>,
    /// People on the page, for each device.
    pub visitors: Vec<u64>,
    /// Most clicks first.
    pub zones: Vec<Zone>,
}

/// One zone of a page.
#[derive(Debug, Clone, Serialize)]
pub struct Zone {
    /// Its name.
    pub name: String,
    /// For each device.
    pub cells: Vec<ZoneCell>,
}

/// One zone on one device.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZoneCell {
    /// How often it was shown.
    pub exposures: u64,
    /// How often it was clicked.
    pub clicks: u64,
    /// People who saw it; who clicked it has seen it.
    pub saw: u64,
    /// People who clicked it.
    pub clicked: u64,
}

impl ZoneCell {
    const fn add(&mut self, other: &Self) {
        self.exposures += other.exposures;
        self.clicks += other.clicks;
        self.saw += other.saw;
        self.clicked += other.clicked;
    }
}

impl HeatMap {
    /// From 0 to 4: how the share of a cell's people who clicked compares with the best of the page.
    #[must_use]
    pub fn heat(&self, cell: &ZoneCell) -> usize {
        let rate = |it: &ZoneCell| it.clicked as f64 / it.saw.max(1) as f64;
        let cells = self.zones.iter().flat_map(|zone| &zone.cells);
        let best = cells.map(rate).fold(0.0, f64::max);
        let steps = [0.0, 0.25, 0.5, 0.75].into_iter();
        steps.filter(|step| rate(cell) > step * best).count()
    }
}

impl Study for ZoneStudy {
    type Report = Vec<HeatMap>;

    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let name = event.name.as_str();
        let is_click = says(name, &CLICKS);
        if !is_click && !says(name, &EXPOSURES) {
            return None;
        }
        let is_view = matches!(name, "page_viewed" | "screen_viewed");
        let pages = PAGES.into_iter().chain(is_view.then_some("name"));
        let page = (pages.map(|it| property(event, it))).find(|it| !it.is_empty());
        let zone = property(event, "zone");
        if page.is_none() && zone.is_empty() {
            return None;
        }
        let labels = [page.unwrap_or_default(), zone, field(event, "device")];
        Some(Seen {
            mark: is_click.into(),
            labels: labels.map(|it| names.learn(&it)).into(),
            ..Seen::default()
        })
    }

    fn take(&mut self, person: &[Sighting], _: &Names, _: Timestamp) -> Result<(), DiscoveryError> {
        let (mut visited, mut saw, mut clicked) =
            (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for Sighting { seen, .. } in person {
            let key @ [page, zone, device] = [0, 1, 2].map(|idx| seen.labels[idx]);
            *self.visitors.entry((page, device)).or_default() +=
                u64::from(visited.insert((page, device)));
            if zone != Name::NONE {
                let cell = self.cells.entry(key).or_default();
                cell.exposures += 1 - seen.mark;
                cell.clicks += seen.mark;
                cell.saw += u64::from(saw.insert(key));
                cell.clicked += u64::from(seen.mark == 1 && clicked.insert(key));
            }
        }
        self.check_size()
    }

    fn report(self, names: &Names) -> Vec<HeatMap> {
        let cells: Vec<_> = self.cells.iter().collect();
        let pages = cells.chunk_by(|one, next| one.0[0] == next.0[0]);
        let mut maps: Vec<HeatMap> = pages.map(|cells| self.page(cells, names)).collect();
        maps.sort_by_cached_key(|it| (Reverse(it.visitors.iter().sum::<u64>()), it.page.clone()));
        maps
    }
}

impl Mergeable for ZoneStudy {
    const KIND: &'static str = "zones/1";

    fn empty(&self) -> Self {
        Self::default()
    }

    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        for (key, n_visitors) in other.visitors {
            *self.visitors.entry(key).or_default() += n_visitors;
        }
        for (key, cell) in other.cells {
            self.cells.entry(key).or_default().add(&cell);
        }
        self.check_size()
    }
}

impl ZoneStudy {
    fn check_size(&self) -> Result<(), DiscoveryError> {
        let n_kinds = self.cells.len().max(self.visitors.len());
        at_most(n_kinds, KINDS_MAX, "zones of pages on devices")
    }

    fn page(&self, cells: &[(&[Name; 3], &ZoneCell)], names: &Names) -> HeatMap {
        let page = cells[0].0[0];
        let visitors = (self.visitors).range((page, Name::NONE)..=(page, Name(u64::MAX)));
        let mut devices: Vec<(Name, u64)> = visitors.map(|(key, n)| (key.1, *n)).collect();
        devices.sort_by_key(|(device, n)| (Reverse(*n), names.text(*device)));
        let others = devices.split_off(devices.len().min(DEVICES_MAX));
        let column = |(device, n): &(Name, u64)| match names.text(*device) {
            "" => ("(none)".to_owned(), *n),
            text => (text.to_owned(), *n),
        };
        let mut columns: Vec<(String, u64)> = devices.iter().map(column).collect();
        if !others.is_empty() {
            columns.push(("(other)".to_owned(), others.iter().map(|it| it.1).sum()));
        }
        let zone = |cells: &[(&[Name; 3], &ZoneCell)]| {
            let mut row = vec![ZoneCell::default(); columns.len()];
            for (key, cell) in cells {
                let own = devices.iter().position(|(device, _)| *device == key[2]);
                row[own.unwrap_or(devices.len())].add(cell);
            }
            Zone {
                name: names.text(cells[0].0[1]).to_owned(),
                cells: row,
            }
        };
        let zones = cells.chunk_by(|one, next| one.0[1] == next.0[1]);
        let mut zones: Vec<Zone> = zones.map(zone).collect();
        let n_clicks = |zone: &Zone| zone.cells.iter().map(|it| it.clicks).sum::<u64>();
        zones.sort_by_cached_key(|it| (Reverse(n_clicks(it)), it.name.clone()));
        let (devices, visitors) = columns.into_iter().unzip();
        HeatMap {
            page: names.text(page).to_owned(),
            devices,
            visitors,
            zones,
        }
    }
}
