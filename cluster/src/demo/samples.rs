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

/// The contents of the demo's broadcasts.
pub(super) const NEWSLETTERS: &str = include_str!("history/newsletters.yaml");

/// The link that a simulated customer clicks in a sample content or in a broadcast's copy of one.
pub(super) fn first_link(content: &str) -> Option<&'static str> {
    let start = format!("\ncontent: {}\n", content.rsplit('/').next()?);
    let mut files = SAMPLES.iter().map(|it| it.1).chain([NEWSLETTERS]);
    let (_, text) = files.find_map(|it| it.split_once(&start))?;
    journey_content::urls_in(text).next().map(|at| &text[at])
}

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
