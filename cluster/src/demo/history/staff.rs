//! What the shop's staff did during the history, through the public API.

use std::net::SocketAddr;

use axum::http::Request;
use journey_client::wire::directive::{Launch, Verb};
use journey_client::{Client, wire, wire_to_timestamp};
use journey_transport::{OutboundClient, OutboundOptions, Proxy, client_tls};
use journey_types::{TimeSpan, Timestamp};
use serde_json::json;

use super::marketing::{self, AUTHOR, Newsletter};
use crate::demo::retry;

/// The agents complete a task after this time, so the queues hold the tasks of the last days.
const TASK_AGE_MAX: TimeSpan = TimeSpan::from_hours(36);
const QUEUES: [&str; 2] = ["care", "billing"];

#[derive(Debug, Clone, Copy)]
enum Action {
    CreateKeys,
    CompleteTasks,
    AnnounceTerms,
    ShortenTrials,
    Send(Newsletter),
    PlanAhead,
}

pub(super) struct Staff<'a> {
    client: &'a Client,
    /// Each action with its time before the end of the history. The next action is the last one.
    plan: Vec<(TimeSpan, Action)>,
}

impl<'a> Staff<'a> {
    pub(super) fn new(client: &'a Client, history: TimeSpan) -> Self {
        let mut plan = vec![
            (history, Action::CreateKeys),
            (TimeSpan::from_hours(5 * 24 + 3), Action::AnnounceTerms),
            (TimeSpan::from_hours(27), Action::ShortenTrials),
            (TimeSpan::from_hours(2), Action::PlanAhead),
        ];
        let sent = marketing::SENT.into_iter().filter(|it| it.0 < history);
        plan.extend(sent.map(|(before, issue)| (before, Action::Send(issue))));
        let days = (0..).map(TimeSpan::from_days);
        let days = days.take_while(|before| *before < history);
        plan.extend(days.map(|before| (before, Action::CompleteTasks)));
        plan.sort_by_key(|(before, _)| *before);
        Self { client, plan }
    }

    /// Performs the actions that are due when this much of the history is left.
    pub(super) async fn work(&mut self, now: Timestamp, left: TimeSpan) -> anyhow::Result<()> {
        while let Some((_, action)) = self.plan.pop_if(|(before, _)| *before >= left) {
            retry(async || self.perform(action, now).await).await?;
        }
        Ok(())
    }

    async fn perform(&self, action: Action, now: Timestamp) -> anyhow::Result<()> {
        match action {
            Action::CreateKeys => self.create_keys().await,
            Action::CompleteTasks => self.complete_tasks(now).await,
            Action::AnnounceTerms => {
                let launch = wire::Directive {
                    r#where: r#"customer.traits.locale in ["de", "fr"]"#.to_owned(),
                    journey: "languages".to_owned(),
                    verb: Some(Verb::Launch(Launch::default())),
                    ..Default::default()
                };
                let reason = "New terms for Germany and France";
                self.operate(launch, reason).await
            }
            Action::ShortenTrials => {
                let accelerate = wire::Directive {
                    journey: "trial_end".to_owned(),
                    step: "halfway".to_owned(),
                    verb: Some(Verb::WaitShorterPercent(50)),
                    ..Default::default()
                };
                self.operate(accelerate, "Offer help earlier").await
            }
            Action::Send(issue) => issue.send(self.client, None).await,
            Action::PlanAhead => marketing::plan_ahead(self.client, now).await,
        }
    }

    /// The secrets are discarded, so nobody can use these keys.
    async fn create_keys(&self) -> anyhow::Result<()> {
        let key = wire::CreateWriteKeyRequest {
            name: "backend".to_owned(),
            scope: wire::WriteKeyScope::Server.into(),
            ..Default::default()
        };
        self.client.create_write_key(key).await?;
        for (name, role) in [
            (AUTHOR, wire::Role::Author),
            ("Care team", wire::Role::Care),
        ] {
            let token = wire::CreateTokenRequest {
                name: name.to_owned(),
                roles: vec![role.into()],
                ..Default::default()
            };
            self.client.create_token(token).await?;
        }
        Ok(())
    }

    async fn complete_tasks(&self, now: Timestamp) -> anyhow::Result<()> {
        for queue in QUEUES {
            let request = wire::ListQueuesRequest {
                queue: queue.to_owned(),
                ..Default::default()
            };
            for task in self.client.list_queues(request).await?.tasks {
                let created_at = task.created_at.as_ref().map(wire_to_timestamp);
                if created_at.is_some_and(|at| now.since(at) > TASK_AGE_MAX) {
                    let is_reached = created_at.is_some_and(|at| at.unix_ms() % 4 > 0);
                    let outcome = if is_reached {
                        "resolved"
                    } else {
                        "not_reached"
                    };
                    let request = wire::CompleteTaskRequest {
                        id: task.id,
                        result_json: json!({ "outcome": outcome }).to_string(),
                    };
                    self.client.complete_task(request).await?;
                }
            }
        }
        Ok(())
    }

    async fn operate(&self, directive: wire::Directive, reason: &str) -> anyhow::Result<()> {
        let request = wire::StartOperationRequest {
            directives: vec![directive],
            by: AUTHOR.to_owned(),
            reason: reason.to_owned(),
            // A retry must not start a second operation.
            id: reason.to_owned(),
        };
        self.client.start_operation(request).await?;
        Ok(())
    }
}

/// Posts two faulty calls to the node's own tracking API, which keeps them as rejected events.
pub(super) async fn send_malformed_events(http: SocketAddr) -> anyhow::Result<()> {
    let body = json!({ "batch": [
        { "type": "track", "userId": "shopper-1", "properties": { "sku": "linen-shirt" } },
        { "type": "track", "userId": "shopper-2", "event": "purchase", "timestamp": "2099-01-01T00:00:00Z" },
    ]});
    let client = OutboundClient::new(OutboundOptions {
        guard: None,
        tls: client_tls(None, None)?,
        proxy: Proxy::default(),
        idle_connections_max: 0,
        connect_max: None,
    });
    let request = Request::post(format!("http://{http}/v1/batch"))
        .header("host", "localhost")
        .body(body.to_string())?;
    client.send(request).await?;
    Ok(())
}
