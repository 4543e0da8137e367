//! Layouts with forks, joins, loops and jumps.

use super::{Layout, Line, Shape, Size};

const BOX: Size = Size {
    width: 232,
    height: 69,
};
const LABEL: Size = Size {
    width: 150,
    height: 34,
};
const NO_LABEL: Size = Size {
    width: 22,
    height: 1,
};

fn shape(n_boxes: usize, lines: Vec<(usize, usize)>) -> Shape {
    let line = |(i, (from, to)): (usize, (usize, usize))| Line {
        from,
        to,
        label: if i % 2 == 0 { LABEL } else { NO_LABEL },
    };
    Shape {
        boxes: vec![BOX; n_boxes],
        lines: lines.into_iter().enumerate().map(line).collect(),
    }
}

#[test]
fn only_loops_lead_upward() {
    let layout = Layout::of(&shape(4, vec![(0, 2), (2, 1), (1, 3), (1, 2)]));
    let heights: Vec<i32> = layout.boxes.iter().map(|corner| corner.y).collect();
    assert!(heights[0] < heights[2] && heights[2] < heights[1] && heights[1] < heights[3]);
}

#[test]
fn branches_keep_their_order_from_left_to_right() {
    let layout = Layout::of(&shape(5, vec![(0, 3), (0, 1), (0, 2), (3, 4), (1, 4)]));
    let [_, second, third, first, _] = layout.boxes[..] else {
        panic!("{layout:?}");
    };
    assert!(first.x < second.x && second.x < third.x, "{layout:?}");
}

#[test]
fn a_join_is_centered_below_its_branches() {
    let layout = Layout::of(&shape(5, vec![(0, 1), (1, 3), (0, 2), (2, 3), (3, 4)]));
    let [_, left, right, join, next] = layout.boxes[..] else {
        panic!("{layout:?}");
    };
    assert!((left.x + right.x - 2 * join.x).abs() <= 2, "{layout:?}");
    assert_eq!(join.x, next.x);
}

/// The number of paths grows exponentially with the forks.
#[test]
fn forks_that_join_again_are_laid_out_in_time() {
    let forks = (0..60).flat_map(|i| [(i, i + 1), (i, i + 1), (i, i + 2)]);
    let layout = Layout::of(&shape(62, forks.chain([(60, 61), (61, 0)]).collect()));
    assert_eq!(layout.boxes.len(), 62);
}

#[test]
fn boxes_and_labels_never_overlap() {
    let mut seed = 1_u64;
    let mut below = |n: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        usize::try_from(seed >> 33).unwrap() % n
    };
    for _ in 0..100 {
        let n_boxes = 3 + below(10);
        let next = (1..n_boxes).map(|i| (i - 1, i));
        let mut lines: Vec<(usize, usize)> = next.collect();
        let jumps = (0..below(6)).map(|_| (below(n_boxes), below(n_boxes)));
        lines.extend(
            jumps
                .collect::<Vec<_>>()
                .into_iter()
                .filter(|(from, to)| from != to),
        );
        let shape = shape(n_boxes, lines);
        let layout = Layout::of(&shape);
        let labels = layout.lines.iter().zip(&shape.lines);
        let labels = labels.map(|(route, line)| (route.label, line.label));
        let boxes = layout
            .boxes
            .iter()
            .copied()
            .zip(shape.boxes.iter().copied());
        let taken: Vec<_> = boxes.chain(labels).collect();
        for (i, (one, size)) in taken.iter().enumerate() {
            let is_apart = |(other, other_size): &(super::Corner, Size)| {
                let apart = |one: i32, length: u32, other: i32, other_length: u32| {
                    one + length.cast_signed() <= other || other + other_length.cast_signed() <= one
                };
                apart(one.x, size.width, other.x, other_size.width)
                    || apart(one.y, size.height, other.y, other_size.height)
            };
            assert!(taken[i + 1..].iter().all(is_apart), "{shape:?}\n{layout:?}");
        }
    }
}
