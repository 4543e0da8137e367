//! `journeyctl customer emotion`: the curve, and the evidence for every value.

use journey_client::{Client, wire};
use journey_model::EMOTIONS;

use crate::output::{Output, instant};

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    customer_id: String,
    output: Output,
) -> anyhow::Result<()> {
    let care = client
        .get_emotion(wire::IdentifierRequest {
            workspace: workspace.to_owned(),
            customer_id,
        })
        .await?;
    output.print_with(&care, || print(&care, output))
}

fn print(care: &wire::CustomerEmotion, output: Output) -> anyhow::Result<()> {
    if !care.is_kept && care.curve.is_empty() {
        return output.text("emotions are not tracked: no published document reads `emotion` or `struggle`, or has `signals` or `detectors`");
    }
    let levels =
        EMOTIONS.map(|name| format!("{name} {:.2}", care.emotion.get(name).unwrap_or(&0.0)));
    output.text(&format!(
        "feels       {} ({})",
        care.feels,
        levels.join(", ")
    ))?;
    if care.unscored_texts > 0 {
        let n = care.unscored_texts;
        output.text(&format!(
            "texts       {n} without a score in the last 3 days"
        ))?;
    }
    let struggle = if care.struggle.is_empty() {
        "none"
    } else {
        &care.struggle
    };
    output.text(&format!(
        "struggle    {struggle} (score {:.2})",
        care.struggle_score
    ))?;
    for it in &care.evidence {
        output.text(&format!(
            "evidence    {} {} of {:?}, weight now {:.2}",
            instant(it.at.as_ref()),
            it.detector,
            it.about,
            it.weight
        ))?;
    }
    for (outcome, risk) in &care.risks {
        output.text(&format!("risk        {outcome} {risk:.2}"))?;
    }
    for it in &care.intents {
        output.text(&format!(
            "intent      {} {:.2}, by {}",
            it.name,
            it.score,
            it.evidence.join(", ")
        ))?;
    }
    print_curve(care, output)
}

fn print_curve(care: &wire::CustomerEmotion, output: Output) -> anyhow::Result<()> {
    let rows = care.curve.iter().map(|point| {
        let levels = EMOTIONS.map(|name| {
            match [&point.emotion, &point.change]
                .map(|it| it.get(name).copied().unwrap_or_default())
            {
                [level, 0.0] => format!("{level:.2}"),
                [level, change] => format!("{level:.2} ({change:+.2})"),
            }
        });
        let signal = [
            instant(point.at.as_ref()),
            point.signal.escape_debug().to_string(),
            point.source.clone(),
            format!("{:.2}", point.confidence),
        ];
        signal.into_iter().chain(levels).collect()
    });
    if care.curve.is_empty() {
        output.text("no signal yet")
    } else {
        output.table(
            &[["when", "signal", "source", "confidence"], EMOTIONS].concat(),
            rows.collect(),
        )
    }
}
