//! Finds the lines that must lead upward because they close a loop.

use super::Shape;

/// The index of each line, and whether it leads upward. The lines from the top boxes come first.
///
/// The boxes are in reverse post-order of a depth-first search that starts at the first box and takes
/// the last branch of a fork first. In that order, only loops lead upward.
pub(super) fn downward(shape: &Shape) -> Vec<(usize, bool)> {
    let mut outgoing = vec![Vec::new(); shape.boxes.len()];
    for (i, line) in shape.lines.iter().enumerate() {
        outgoing[line.from].push(i);
    }
    // The boxes in post-order.
    let (mut finished, mut was_seen) = (Vec::new(), vec![false; shape.boxes.len()]);
    for first in 0..shape.boxes.len() {
        let mut stack = Vec::new();
        if !was_seen[first] {
            was_seen[first] = true;
            stack.push(first);
        }
        while let Some(&at) = stack.last() {
            let next = outgoing[at].pop().map(|line: usize| shape.lines[line].to);
            match next {
                None => finished.extend(stack.pop()),
                Some(next) if was_seen[next] => {}
                Some(next) => {
                    was_seen[next] = true;
                    stack.push(next);
                }
            }
        }
    }
    let mut heights = vec![0; shape.boxes.len()];
    for (height, at) in finished.into_iter().enumerate() {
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
