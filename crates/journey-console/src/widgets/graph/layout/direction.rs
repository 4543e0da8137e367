//! Which lines lead down: a journey with loops has to be read from somewhere.

use super::Shape;

/// Every line by its index, with whether it leads back up; those that leave the uppermost boxes
/// first.
///
/// Boxes are taken in the order in which somebody comes by who follows the lines from the first box
/// on, and at a fork goes the last way to its end first: then only loops lead up.
pub(super) fn downward(shape: &Shape) -> Vec<(usize, bool)> {
    let mut ways_out = vec![Vec::new(); shape.boxes.len()];
    for (i, line) in shape.lines.iter().enumerate() {
        ways_out[line.from].push(i);
    }
    // Whoever was left for good comes before those that were left earlier.
    let (mut left, mut was_seen) = (Vec::new(), vec![false; shape.boxes.len()]);
    for first in 0..shape.boxes.len() {
        let mut way = Vec::new();
        if !was_seen[first] {
            was_seen[first] = true;
            way.push(first);
        }
        while let Some(&at) = way.last() {
            let next = ways_out[at].pop().map(|line: usize| shape.lines[line].to);
            match next {
                None => left.extend(way.pop()),
                Some(next) if was_seen[next] => {}
                Some(next) => {
                    was_seen[next] = true;
                    way.push(next);
                }
            }
        }
    }
    let mut heights = vec![0; shape.boxes.len()];
    for (height, at) in left.into_iter().enumerate() {
        heights[at] = height;
    }
    let lines = shape.lines.iter().enumerate();
    let mut lines: Vec<(usize, bool)> = lines
        .map(|(i, line)| (i, heights[line.from] < heights[line.to]))
        .collect();
    let upper = |(i, _): &(usize, bool)| {
        let line = shape.lines[*i];
        heights[line.from].max(heights[line.to])
    };
    lines.sort_by_key(|line| std::cmp::Reverse(upper(line)));
    lines
}
