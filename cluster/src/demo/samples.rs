//! The sample documents from `cluster/journeys`, which `demo` and `dev` publish.

use anyhow::Context as _;
use journey_client::{Client, wire};

/// The name and the text of each file.
macro_rules! samples {
    ($($name:literal),* $(,)?) => {
        [$(($name, include_str!(concat!("../../journeys/", $name)))),*]
    };
}

const SAMPLES: [(&str, &str); 15] = samples![
    "house.yaml",
    "segments.yaml",
    "abandoned_cart.yaml",
    "appointment.yaml",
    "back_in_stock.yaml",
    "birthday.yaml",
    "dunning.yaml",
    "first_order_map.yaml",
    "languages.yaml",
    "meter_reading.yaml",
    "service_recovery.yaml",
    "survey.yaml",
    "trial_end.yaml",
    "welcome.yaml",
    "win_back.yaml",
];

/// Publishes the samples if the node has no journey. Later starts keep the user's edits.
pub(crate) async fn publish_samples(client: &Client) -> anyhow::Result<()> {
    let listed = client.list_journeys(wire::ListJourneysRequest::default());
    if !listed.await?.journeys.is_empty() {
        return Ok(());
    }
    let files = SAMPLES.map(|(name, text)| wire::SourceFile {
        name: name.to_owned(),
        text: text.to_owned(),
    });
    let files = files.into();
    client
        .publish_journeys(wire::PublishJourneysRequest { files })
        .await
        .context("publishing the sample journeys")?;
    Ok(())
}
