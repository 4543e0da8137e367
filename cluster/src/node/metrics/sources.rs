//! Metrics of the sources that this node has.

use journey_node::metric_names::MetricSink as _;
use journey_node::sources::hosted::HostedSources;
use journey_sources::State;

use crate::metric_names as names;
use crate::node::exposition::{Exposition, as_f64};

pub(super) fn export(text: &mut Exposition, sources: &HostedSources) {
    for source in sources.all() {
        let name = ("source", source.options.name.as_str());
        let progress = source.progress.lock().clone();
        for state in State::ALL {
            let is_it = f64::from(progress.state == state);
            text.value(
                &names::SOURCE_STATE,
                &[name, ("state", state.word())],
                is_it,
            );
        }
        let held_back = progress.held_back.as_secs_f64();
        text.value(&names::SOURCE_HELD_BACK, &[name], held_back);
        let metrics = [
            (&names::SOURCE_LAG, progress.lag),
            (&names::SOURCE_ACCEPTED, progress.n_accepted),
            (&names::SOURCE_DUPLICATES, progress.n_duplicates),
            (&names::SOURCE_SET_ASIDE, progress.n_rejected),
            (&names::SOURCE_ERRORS, progress.n_errors),
        ];
        for (metric, n) in metrics {
            text.value(metric, &[name], as_f64(n));
        }
    }
}
