//! What stood in the way, in the lines and the order in which nodes and simulations tell it.

use std::cmp::Reverse;

use super::JourneyCounts;
use super::obstacles::ObstacleCount;
use crate::obstacle::JourneyPlace;

/// The code of what is not counted one by one.
pub const OTHER_OBSTACLES: &str = "others";

/// Something that stood in the way at a place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObstacleLine<'c> {
    /// Where.
    pub place: &'c JourneyPlace,
    /// What, for programs.
    pub code: &'static str,
    /// The same for people.
    pub text: String,
    /// The recorded cause; see [`crate::Obstacle::detail`].
    pub detail: &'c str,
    /// How often.
    pub n: u64,
    /// When last and whom; not known of [`OTHER_OBSTACLES`].
    pub met: Option<&'c ObstacleCount>,
}

/// The place of a line among others: place by place, and there the most frequent first.
#[must_use]
pub fn obstacle_order<'t>(
    (kind, name): (&'t str, &'t str),
    n: u64,
    text: &'t str,
) -> impl Ord + use<'t> {
    (kind, name, Reverse(n), text)
}

impl JourneyCounts {
    /// What stood in the way, in order.
    #[must_use]
    pub fn obstacle_lines(&self) -> Vec<ObstacleLine<'_>> {
        let mut lines = Vec::new();
        for (place, obstacles) in &self.obstacles {
            let kept = obstacles.kept.iter();
            lines.extend(kept.map(|(obstacle, met)| ObstacleLine {
                place,
                code: obstacle.code(),
                text: obstacle.to_string(),
                detail: obstacle.detail().unwrap_or_default(),
                n: met.n,
                met: Some(met),
            }));
            if obstacles.n_others > 0 {
                lines.push(ObstacleLine {
                    place,
                    code: OTHER_OBSTACLES,
                    text: "other reasons".to_owned(),
                    detail: "",
                    n: obstacles.n_others,
                    met: None,
                });
            }
        }
        fn order<'l>(line: &'l ObstacleLine<'_>) -> impl Ord + use<'l> {
            let place = (line.place.kind(), line.place.name());
            obstacle_order(place, line.n, &line.text)
        }
        lines.sort_by(|one, other| order(one).cmp(&order(other)));
        lines
    }
}
