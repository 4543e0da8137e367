//! The Nelder-Mead method, which minimizes a function without its derivatives.

/// The search ends when the values at all vertices differ by less than this.
const TOLERANCE: f64 = 1e-4;
/// Bounds the time of a search. A purchase model needs a few hundred steps.
const STEPS_MAX: usize = 1_000;

/// Returns a local minimum of `cost` near `start`.
pub(super) fn minimize<const N: usize>(
    cost: impl Fn(&[f64; N]) -> f64,
    start: [f64; N],
) -> [f64; N] {
    let vertex = |point: [f64; N]| {
        let value = cost(&point);
        (if value.is_nan() { f64::INFINITY } else { value }, point)
    };
    let between = |from: [f64; N], to: [f64; N], share: f64| {
        vertex(std::array::from_fn(|i| from[i] + share * (to[i] - from[i])))
    };
    let corner = |axis| vertex(std::array::from_fn(|i| start[i] + f64::from(i == axis)));
    let mut simplex: Vec<(f64, [f64; N])> = (0..=N).map(corner).collect();
    for _ in 0..STEPS_MAX {
        simplex.sort_by(|one, other| one.0.total_cmp(&other.0));
        let (best, worst) = (simplex[0], simplex[N]);
        if worst.0 - best.0 < TOLERANCE {
            break;
        }
        let mean = |i: usize| simplex[..N].iter().map(|it| it.1[i]).sum::<f64>() / N as f64;
        let center: [f64; N] = std::array::from_fn(mean);
        let reflected = between(center, worst.1, -1.0);
        let other = match reflected.0 {
            value if value < best.0 => between(center, worst.1, -2.0),
            value if value < simplex[N - 1].0 => reflected,
            _ => between(center, worst.1, 0.5),
        };
        let next = if other.0 < reflected.0 {
            other
        } else {
            reflected
        };
        if next.0 < worst.0 {
            simplex[N] = next;
        } else {
            for it in &mut simplex[1..] {
                *it = between(best.1, it.1, 0.5);
            }
        }
    }
    simplex[0].1
}
