//! Metrics of the outbound stream.

use journey_archive::ArchiveKind;
use journey_node::metric_names::MetricSink as _;
use journey_node::node::Node;
use journey_proto::v1::stream_consumer::State;

use crate::metric_names as names;
use crate::node::exposition::{Exposition, as_f64};

pub(super) fn export(text: &mut Exposition, node: &Node) {
    let size_bytes = node.archives().size_bytes(ArchiveKind::Stream);
    text.value(&names::STREAM_SIZE, &[], as_f64(size_bytes));
    for consumer in node.stream_consumers.lock().iter() {
        let labels = [
            ("workspace", consumer.workspace.as_str()),
            ("consumer", consumer.name.as_str()),
        ];
        text.value(&names::STREAM_LAG, &labels, consumer.lag_seconds);
        let is_behind = f64::from(consumer.state() != State::Ok);
        text.value(&names::STREAM_BEHIND, &labels, is_behind);
    }
}
