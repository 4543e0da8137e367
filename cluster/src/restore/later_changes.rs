//! Reapplies the opt-outs and token revocations that the restore log has and the backup lacks.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use journey_backup::{BackupError, ClusterState, Manifest, OptOut, RestoreLog};
use journey_client::wire::event_result::Status;
use journey_client::{ClusterClient, wire};
use journey_consensus::SettingKind;
use journey_types::{Timestamp, with_sources};
use journey_wire::timestamp_to_wire;

use crate::config::{Config, Listen};
use crate::logging;
use crate::node::RunningNode;

/// The `source` of the events that reapply opt-outs.
const SOURCE: &str = "restore";

/// The changes after a backup.
#[derive(Debug)]
pub(super) struct LaterChanges {
    opt_outs: Vec<OptOut>,
    n_revoked: usize,
    /// The restore includes all erasures, opt-outs and revocations before this time.
    up_to: Timestamp,
}

impl LaterChanges {
    /// Reads the log, and removes the revoked tokens from `cluster`. A missing or damaged file does
    /// not prevent a restore, but lowers the reported time to that of the backup.
    pub(super) async fn read(
        log: &RestoreLog,
        manifest: &Manifest,
        cluster: &mut ClusterState,
    ) -> Self {
        let time = |text: &str| Timestamp::parse(text).unwrap_or(Timestamp::EPOCH).unix_ms();
        // An earlier list may lack tokens that were created shortly before the backup.
        let tokens = log.tokens().await.inspect_err(warn_of).ok().flatten();
        let tokens = tokens.filter(|it| it.up_to_ms >= time(&manifest.finished_at));
        let n_settings = cluster.settings.len();
        if let Some(tokens) = &tokens {
            let settings = &mut cluster.settings;
            let kinds = SettingKind::CREDENTIALS.map(SettingKind::word);
            settings
                .retain(|it| !kinds.contains(&it.kind.as_str()) || tokens.valid.contains(&it.name));
        }
        let logged = log.opt_outs_after(manifest).await;
        logged.errors.iter().for_each(warn_of);
        let up_to_ms = tokens.map_or(0, |it| it.up_to_ms).min(logged.up_to_ms);
        Self {
            opt_outs: logged.opt_outs.into_iter().collect(),
            n_revoked: n_settings - cluster.settings.len(),
            up_to: Timestamp::from_unix_ms(up_to_ms.max(time(&manifest.began_at))),
        }
    }

    /// Ingests the opt-outs through a temporary node on the restored directory. The node has no
    /// connectors, sources or backups, and its events trigger no journeys.
    pub(super) async fn apply(&self, data_dir: &Path, incarnation: u32) -> anyhow::Result<()> {
        if self.opt_outs.is_empty() {
            return Ok(());
        }
        let config = Config {
            data_dir: data_dir.to_owned(),
            listen: SocketAddr::from((Ipv4Addr::LOCALHOST, 0)),
            http_listen: Listen::off(),
            ..Config::default()
        };
        let node = RunningNode::start(&config).await?;
        let client = ClusterClient::new([format!("http://{}", node.address())])?;
        let numbered = self.opt_outs.iter().enumerate();
        let events = numbered.map(|(n, it)| event_of(it, format!("{incarnation}-{n}")));
        let results = client
            .ingest(events.collect(), wire::IngestMode::History)
            .await?;
        drop(client);
        node.stop().await?;
        for (opt_out, result) in self.opt_outs.iter().zip(results) {
            if result.status() == Status::Rejected {
                logging::say(&format!(
                    "warning: an opt-out of customer {} in workspace {} was not reapplied: {}",
                    opt_out.customer, opt_out.workspace, result.message
                ));
            }
        }
        Ok(())
    }

    /// One line for the operator.
    pub(super) fn summary(&self) -> String {
        format!(
            "erasures, opt-outs and token revocations are included up to {} (from the restore \
             log: opt-outs {}, revoked tokens {})",
            self.up_to,
            self.opt_outs.len(),
            self.n_revoked
        )
    }
}

fn warn_of(error: &BackupError) {
    let reason = with_sources(error);
    logging::say(&format!(
        "warning: a file of the restore log is ignored: {reason}"
    ));
}

fn event_of(opt_out: &OptOut, id: String) -> wire::CustomerEvent {
    let mut properties = serde_json::json!({ "granted": false });
    for (name, value) in [("purpose", &opt_out.purpose), ("channel", &opt_out.channel)] {
        if let Some(value) = value {
            properties[name] = value.as_str().into();
        }
    }
    wire::CustomerEvent {
        workspace: opt_out.workspace.clone(),
        customer_id: opt_out.customer.clone(),
        source: SOURCE.to_owned(),
        id,
        name: "consent".to_owned(),
        occurred_at: Some(timestamp_to_wire(Timestamp::from_unix_ms(
            opt_out.answered_at_ms,
        ))),
        properties_json: properties.to_string(),
        ..Default::default()
    }
}
