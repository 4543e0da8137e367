//! The demo's status display: a table on a terminal, otherwise one line per second.

use journey_client::wire;

use crate::background_writer::BackgroundWriter;
use crate::demo::traffic::Window;
use crate::node::NodeStats;

/// Clears the terminal and moves to its top left.
const CLEAR: &str = "\u{1b}[H\u{1b}[2J";

#[derive(Debug)]
pub(crate) struct Screen {
    out: BackgroundWriter,
    is_terminal: bool,
    n_seconds: u64,
}

impl Screen {
    pub(crate) fn new(is_terminal: bool) -> Self {
        Self {
            out: BackgroundWriter::of_standard_output(),
            is_terminal,
            n_seconds: 0,
        }
    }

    /// Whether the reader has closed standard output.
    pub(crate) fn is_closed(&self) -> bool {
        self.out.is_closed()
    }

    pub(crate) fn draw(
        &mut self,
        window: &Window,
        stats: &NodeStats,
        journeys: &[(String, wire::JourneyCounts)],
    ) {
        self.n_seconds += 1;
        let text = if self.is_terminal {
            table(window, stats, journeys)
        } else {
            line(self.n_seconds, window, stats, journeys)
        };
        self.out.say(text.into_bytes());
    }
}

fn line(
    n_seconds: u64,
    window: &Window,
    stats: &NodeStats,
    journeys: &[(String, wire::JourneyCounts)],
) -> String {
    let active: u64 = journeys.iter().map(|(_, counts)| counts.active).sum();
    let completed: u64 = journeys.iter().map(|(_, counts)| counts.completed).sum();
    format!(
        "{n_seconds:>4}s  {:>6.0} events/s  ack p50 {:.1} ms p99 {:.1} ms  customers {}  active {active}  completed {completed}  messages {}  timers due {}\n",
        window.events_per_second,
        window.ack_p50.as_secs_f64() * 1e3,
        window.ack_p99.as_secs_f64() * 1e3,
        stats.n_customers,
        window.n_delivered,
        stats.n_timers_due,
    )
}

fn table(window: &Window, stats: &NodeStats, journeys: &[(String, wire::JourneyCounts)]) -> String {
    let mut text = format!(
        "{CLEAR}journeyd demo with generated data (Ctrl-C stops it)\n\n  events/s {:>8.0}    ack p50 {:>6.1} ms    ack p99 {:>6.1} ms\n  customers {:>7}    messages {:>6}    timers due {:>4}\n\n",
        window.events_per_second,
        window.ack_p50.as_secs_f64() * 1e3,
        window.ack_p99.as_secs_f64() * 1e3,
        stats.n_customers,
        window.n_delivered,
        stats.n_timers_due,
    );
    for (journey, counts) in journeys {
        text.push_str(&format!(
            "  {journey:<16} entered {:>6}  active {:>6}  completed {:>6}  timers fired {:>6}\n",
            counts.entered, counts.active, counts.completed, counts.timers_fired
        ));
        for (step, steps) in &counts.steps {
            text.push_str(&format!(
                "    {step:<14} {:>6} now  {:>6} entered\n",
                steps.now, steps.entered
            ));
        }
    }
    text
}
