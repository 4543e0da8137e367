//! Heat maps: exposures and clicks by page, zone and device.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, check_limit};
use crate::fields::{field, has_word_with_prefix, property};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::Mergeable;

/// The properties that name a page, as in the struggle detectors.
const PAGES: [&str; 4] = ["page", "path", "screen", "step"];
const CLICKS: [&str; 2] = ["click", "tap"];
const EXPOSURES: [&str; 5] = ["expos", "impression", "view", "shown", "seen"];
/// Maximum number of device columns in a heat map. Device IDs would otherwise give each customer a
/// column.
const DEVICES_MAX: usize = 8;

/// Computes a [`HeatMap`] for each page.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ZoneStudy {
    /// The number of visitors by page and device, including those outside any zone.
    #[serde(with = "pairs")]
    visitors: BTreeMap<(Name, Name), u64>,
    /// By page, zone and device.
    #[serde(with = "pairs")]
    cells: BTreeMap<[Name; 3], ZoneCell>,
}

/// The zones of one page.
#[derive(Debug, Clone, Serialize)]
pub struct HeatMap {
    /// The page. Empty if the events name none.
    pub page: String,
    /// The devices, most visitors first.
    pub devices: Vec<String>,
    /// The number of visitors for each device.
    pub visitors: Vec<u64>,
    /// The zones, most clicks first.
    pub zones: Vec<Zone>,
}

/// One zone of a page.
#[derive(Debug, Clone, Serialize)]
pub struct Zone {
    /// The zone's name.
    pub name: String,
    /// One cell for each device.
    pub cells: Vec<ZoneCell>,
}

/// One zone on one device.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZoneCell {
    /// The number of exposures.
    pub exposures: u64,
    /// The number of clicks.
    pub clicks: u64,
    /// The number of customers who saw the zone. A click counts as a view.
    pub saw: u64,
    /// The number of customers who clicked the zone.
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
    /// The cell's click-through rate relative to the best cell of the page, from 0 to 4.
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

    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let name = event.name.as_str();
        let is_click = has_word_with_prefix(name, &CLICKS);
        if !is_click && !has_word_with_prefix(name, &EXPOSURES) {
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
            labels: labels.map(|it| names.intern(&it)).into(),
            ..Seen::default()
        })
    }

    fn process(
        &mut self,
        person: &[Sighting],
        _: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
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
        check_limit(n_kinds, KINDS_MAX, "zones of pages on devices")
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
