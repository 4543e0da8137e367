//! Validates the settings of connectors and channels.

use std::collections::BTreeMap;

use journey_types::{Channel, ConnectorId, Destination, WorkspaceId};

use super::{ChannelConfig, ConnectorConfig, ConnectorConfigs};
use crate::config::Millis;

/// Returns all problems of the connectors, each with its key.
pub(crate) fn problems(connectors: &ConnectorConfigs) -> Vec<String> {
    let mut problems = Vec::new();
    let mut takers: BTreeMap<(&str, &str), &str> = BTreeMap::new();
    for (name, connector) in connectors {
        let found = connector.problems(name);
        problems.extend(
            found
                .into_iter()
                .map(|problem| format!("connectors.{name}.{problem}")),
        );
        for channel in &connector.channels {
            if let Some(other) = takers.insert((&connector.workspace, channel), name) {
                problems.push(format!(
                    "connectors.{name}.channels: `{channel}` is already delivered by \
                     the connector `{other}`; a channel can have only one connector"
                ));
            }
        }
    }
    problems
}

pub(crate) fn channel_problems(channels: &BTreeMap<String, ChannelConfig>) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, ChannelConfig { retry }) in channels {
        if let Err(error) = name.parse::<Destination>() {
            problems.push(format!("channels.{name}: {error}"));
        }
        if !(1..=1_000).contains(&retry.attempts_max) {
            problems.push(format!(
                "channels.{name}.retry.attempts-max = {} must be from 1 to 1000",
                retry.attempts_max
            ));
        }
        for (key, span, max_ms) in [
            ("pause-first", retry.pause_first, 3_600_000),
            ("pause-max", retry.pause_max, 86_400_000),
        ] {
            if !(10..=max_ms).contains(&span.get()) {
                problems.push(format!(
                    "channels.{name}.retry.{key} = {span} must be from 10ms to {}",
                    Millis::new(max_ms)
                ));
            }
        }
        if retry.pause_max < retry.pause_first {
            problems.push(format!(
                "channels.{name}.retry.pause-max is below retry.pause-first"
            ));
        }
    }
    problems
}

impl ConnectorConfig {
    pub(super) fn problems(&self, name: &str) -> Vec<String> {
        let mut problems = self.range_problems();
        problems.extend(self.stream.iter().flat_map(|it| it.problems()));
        if let Err(error) = ConnectorId::new(name) {
            problems.push(format!("name: {error}"));
        }
        if let Err(error) = WorkspaceId::new(&self.workspace) {
            problems.push(format!("workspace: {error}"));
        }
        for channel in &self.channels {
            if let Err(error) = Channel::new(channel) {
                problems.push(format!("channels: {error}"));
            }
        }
        if !self.endpoint.kind.takes_messages && !self.channels.is_empty() {
            let kind = self.endpoint.kind.name;
            problems.push(format!(
                "channels: a connector of kind `{kind}` delivers no messages; remove the key"
            ));
        }
        if let Some(default) = self.endpoint.kind.channels.first()
            && self.channels.is_empty()
        {
            problems.push(format!(
                "channels: is empty, so the connector would receive no messages; omit it to use `{default}`"
            ));
        }
        problems.extend(self.open(None).err().unwrap_or_default());
        problems
    }

    fn range_problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        let timeout_max = self.endpoint.kind.timeout_max;
        let timeout_max_ms = u64::try_from(timeout_max.as_millis()).unwrap_or(u64::MAX);
        let spans = [
            ("timeout", self.timeout, 100, timeout_max_ms),
            ("retry.pause-first", self.retry.pause_first, 10, 3_600_000),
            ("retry.pause-max", self.retry.pause_max, 10, 86_400_000),
            ("breaker.window", self.breaker.window, 1_000, 3_600_000),
            ("breaker.open-for", self.breaker.open_for, 100, 3_600_000),
        ];
        for (key, span, min_ms, max_ms) in spans {
            if !(min_ms..=max_ms).contains(&span.get()) {
                problems.push(format!(
                    "{key} = {span} must be from {} to {}",
                    Millis::new(min_ms),
                    Millis::new(max_ms)
                ));
            }
        }
        let numbers = [
            ("concurrency", self.concurrency, 256),
            ("retry.attempts-max", self.retry.attempts_max, 1_000),
            ("breaker.failures", self.breaker.failures, 10_000),
        ];
        for (key, number, max) in numbers {
            if !(1..=max).contains(&number) {
                problems.push(format!("{key} = {number} must be from 1 to {max}"));
            }
        }
        if self.retry.pause_max < self.retry.pause_first {
            problems.push("retry.pause-max is below retry.pause-first".to_owned());
        }
        problems
    }
}
