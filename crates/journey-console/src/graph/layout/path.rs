//! Lines as they would be drawn, as paths of SVG.

use layout::core::format::{ClipHandle, RenderBackend};
use layout::core::geometry::Point;
use layout::core::style::StyleAttr;

use super::{Corner, Size};

/// A Bezier curve: its beginning, two points that draw it to their side, and its end.
type Curve = [Point; 4];

/// What the layout draws of each line, by its index.
pub(super) struct Paths(Vec<Vec<Curve>>);

/// The head of an arrow, in pixels: how long it is, and half of how wide.
const HEAD: (f64, f64) = (9.0, 4.0);

/// For how long a line keeps to its direction at a label, in pixels.
const BEND: f64 = 12.0;

impl Paths {
    /// As many lines, not drawn yet.
    pub(super) fn of(n_lines: usize) -> Self {
        Self(vec![Vec::new(); n_lines])
    }

    /// Leads a line through the middle of its label, which lies between these corners.
    pub(super) fn lead_through(&mut self, line: usize, corner: Point, end: Point) {
        let curves = &mut self.0[line];
        let is_gap = |pair: &[Curve]| pair[0][3].y < pair[1][0].y;
        let Some(before) = curves.windows(2).position(is_gap) else {
            return;
        };
        let x = f64::midpoint(corner.x, end.x);
        let at = |y| Point::new(x, y);
        let [.., toward, arrives] = &mut curves[before];
        (*toward, *arrives) = (at(corner.y - BEND), at(corner.y));
        let [leaves, toward, ..] = &mut curves[before + 1];
        (*leaves, *toward) = (at(end.y), at(end.y + BEND));
    }

    /// Lets a line end where it began.
    pub(super) fn reverse(&mut self, line: usize) {
        self.0[line].reverse();
        self.0[line].iter_mut().for_each(|curve| curve.reverse());
    }

    /// A line with its label left out.
    pub(super) fn line(&self, line: usize, bounds: &Bounds) -> String {
        let (mut text, mut last) = (String::new(), None);
        for [begin, one, other, end] in &self.0[line] {
            let [begin, one, other, end] = [begin, one, other, end].map(|it| bounds.text(*it));
            if last.as_ref() != Some(&begin) {
                text.push_str(&format!("M{begin}"));
            }
            text.push_str(&format!("C{one},{other},{end}"));
            last = Some(end);
        }
        text
    }

    /// A triangle where a line ends, in the direction in which it arrives.
    pub(super) fn head(&self, line: usize, bounds: &Bounds) -> String {
        let Some(&[.., from, end]) = self.0[line].last() else {
            return String::new();
        };
        let way = end.sub(from);
        let way = way.scale(1.0 / way.length().max(1.0));
        let foot = end.sub(way.scale(HEAD.0));
        let side = Point::new(-way.y, way.x).scale(HEAD.1);
        let corners = [end, foot.add(side), foot.sub(side)].map(|it| bounds.text(it));
        format!("M{}Z", corners.join("L"))
    }
}

impl RenderBackend for Paths {
    fn draw_arrow(
        &mut self,
        path: &[(Point, Point)],
        _dashed: bool,
        _heads: (bool, bool),
        _look: &StyleAttr,
        line: Option<String>,
        _text: &str,
    ) {
        let line = line.and_then(|line| line.parse::<usize>().ok());
        let line = line.expect("every line was given its index");
        // The first pair is the beginning and where it heads for. Each other pair is an end behind
        // the point from which the line comes; it goes on in the same direction.
        let Some((&(mut at, mut toward), rest)) = path.split_first() else {
            return;
        };
        for &(from, end) in rest {
            self.0[line].push([at, toward, from, end]);
            (at, toward) = (end, end.add(end.sub(from)));
        }
    }

    fn draw_rect(
        &mut self,
        _corner: Point,
        _size: Point,
        _look: &StyleAttr,
        _properties: Option<String>,
        _clip: Option<ClipHandle>,
    ) {
    }

    fn draw_line(&mut self, _from: Point, _to: Point, _look: &StyleAttr, _line: Option<String>) {}

    fn draw_circle(&mut self, _at: Point, _size: Point, _look: &StyleAttr, _of: Option<String>) {}

    fn draw_text(&mut self, _at: Point, _text: &str, _look: &StyleAttr) {}

    fn create_clip(&mut self, _corner: Point, _size: Point, _rounded: usize) -> ClipHandle {
        0
    }
}

/// What holds every point of a picture.
pub(super) struct Bounds {
    least: Point,
    most: Point,
}

/// What is left free around everything, in pixels.
const MARGIN: f64 = 12.0;

impl Bounds {
    pub(super) fn of(paths: &Paths) -> Self {
        let mut bounds = Self {
            least: Point::splat(f64::MAX),
            most: Point::splat(f64::MIN),
        };
        let points = paths.0.iter().flatten().flatten();
        points.for_each(|point| bounds.take(*point));
        bounds
    }

    pub(super) fn take(&mut self, point: Point) {
        self.least = Point::new(self.least.x.min(point.x), self.least.y.min(point.y));
        self.most = Point::new(self.most.x.max(point.x), self.most.y.max(point.y));
    }

    pub(super) fn size(&self) -> Size {
        let Corner { x, y } = self.place(self.most.add(Point::splat(MARGIN)));
        Size {
            width: x.unsigned_abs(),
            height: y.unsigned_abs(),
        }
    }

    /// Where a point lies in the picture.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "a picture is thousands of pixels wide, and a cast keeps to its type's bounds"
    )]
    pub(super) fn place(&self, point: Point) -> Corner {
        let from_corner = point.sub(self.least).add(Point::splat(MARGIN));
        Corner {
            x: from_corner.x.round() as i32,
            y: from_corner.y.round() as i32,
        }
    }

    fn text(&self, point: Point) -> String {
        let Corner { x, y } = self.place(point);
        format!("{x} {y}")
    }
}
