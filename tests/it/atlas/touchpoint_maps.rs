//! A touchpoint map and an emotional curve on a cluster, through an edit and a deletion.

use journey_client::{ClusterClient, wire};
use journey_types::Value;
use tests::{ClusterProcess, Ctl};

use crate::world::{event, event_with, programs, publish};

const JOURNEY: &str = "
journey: signup
entry: [ { event: started, where: has(event.properties.until) } ]
goals: [ { id: bought, event: bought, exit: true } ]
exit: [ { event: quit, reason: quit } ]
steps:
  form:
    wait_until:
      - { event: filled, next: review }
      - { event: skipped, next: end }
      - { at: timestamp(entry.properties.until), next: end }
  review: { delay: 3d }
";
const OTHERS: &str = "
policy: care
detectors: {}
---
segment: raters
when: history.count('csat') > 0
---
touchpoint_map: first_week
persona: { name: Nora, segment: raters }
stages:
  - title: Start
    touchpoints:
      - { title: Ad, expect: neutral }
      - { title: Form, expect: positive, link: { journey: signup, steps: [form] } }
      - { title: Review, expect: neutral, link: { journey: signup, steps: [review] } }
";

/// Of 20 customers, 12 rate the form badly. 8 fill it in, 2 quit, 1 buys, 1 skips it, 3 time out.
fn events() -> Vec<wire::CustomerEvent> {
    let mut events = Vec::new();
    for n in 0..20 {
        let id = format!("c{n}");
        let year = if n < 17 {
            jiff::ZonedDateTime::now().year() + 2
        } else {
            2001
        };
        let until = [("until", Value::text(format!("{year}-01-01T00:00:00Z")))];
        events.push(event_with(&id, "1", "started", &until));
        if n < 12 {
            events.push(event_with(&id, "2", "csat", &[("score", Value::Int(1))]));
        }
        let last = match n {
            0..8 => "filled",
            8..10 => "quit",
            10 => "bought",
            11 => "skipped",
            _ => "looked",
        };
        events.push(event(&id, "3", last));
    }
    events
}

/// Runs a command, and checks its exit code and texts in its output.
fn expect(ctl: &Ctl, command: &str, is_ok: bool, texts: &[&str]) -> anyhow::Result<()> {
    let output = ctl.run(&Vec::from_iter(command.split(' ')))?;
    let printed = format!("{} {}", output.stdout, output.stderr);
    let words = Vec::from_iter(printed.split_whitespace()).join(" ");
    assert_eq!(output.code == 0, is_ok, "{command}: {printed}");
    for text in texts {
        assert!(words.contains(text), "{command}: `{text}` in {printed}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_map_is_compared_with_the_journey() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 3).await?;
    let client = ClusterClient::new(cluster.addresses())?;
    let node = client.client().await?;
    publish(&node, &format!("{JOURNEY}---{OTHERS}")).await?;
    client.ingest(events(), wire::IngestMode::Live).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    let show = "atlas --map first_week";
    let measured = [
        "Persona: Nora (segment raters, 12 members)",
        "Start Ad neutral unknown Start Form",
        "Form signup 20 (100%) 5 (33%) positive very_negative (-0.60, 12 signals) worse",
        "Review signup 8 (40%) 0 neutral unknown Reach",
        "count everybody who entered it in any workspace, not only the segment `raters`",
    ];
    expect(&ctl, show, true, &measured)?;
    let curve = "signup: form -0.60 (12 signals), review unknown";
    expect(
        &ctl,
        "atlas",
        true,
        &[curve, "first_week: Nora, 3 touchpoints"],
    )?;
    let request = wire::GetTouchpointMapRequest {
        id: "first_week".to_owned(),
        ..Default::default()
    };
    let map = node.get_touchpoint_map(request).await?;
    let form = map.stages[0].touchpoints[1].results.clone().unwrap();
    assert_eq!((form.converted, form.waiting), (1, 5), "{form:?}");
    expect(&ctl, &format!("{show} --from soon"), false, &["from"])?;

    let used = ["it is used by touchpoint_map `first_week`"];
    expect(&ctl, "journey archive signup", false, &used)?;
    expect(&ctl, "document delete segment raters --yes", false, &used)?;
    let edited = publish(&node, &JOURNEY.replace("review", "check")).await?;
    let mut warnings = edited.diagnostics.iter();
    assert!(warnings.any(|it| it.message.contains("links to the step `review`")));
    let broken = "journey `signup` no longer has the step `review`";
    expect(
        &ctl,
        show,
        true,
        &[measured[2], "unknown broken link", broken],
    )?;
    expect(&ctl, "atlas", true, &["3 touchpoints, 1 broken link"])?;

    expect(
        &ctl,
        "document archive touchpoint_map first_week",
        true,
        &[],
    )?;
    expect(&ctl, show, false, &["first_week"])?;
    let restore = "document restore touchpoint_map first_week";
    expect(&ctl, restore, false, &["has no step `review`"])?;
    expect(&ctl, "document delete segment raters --yes", true, &[])
}
