//! The demo sends events at the requested rate.

use super::{TICKS_PER_SECOND, batch_sizes};

#[test]
fn the_batches_of_one_second_add_up_to_the_rate() {
    for rate in [1, 7, 20, 30, 39, 1_000, u32::MAX] {
        let sizes = batch_sizes(rate, rate.min(TICKS_PER_SECOND));
        assert_eq!(sizes.sum::<u32>(), rate);
    }
}
