//! Pending work and deduplication state move with their customers. All checks share one resize.

mod shop;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::ensure;
use journey_client::wire::contact_decision::Reason;
use journey_client::wire::enroll_result::Status as EnrollStatus;
use journey_client::{Client, wire};
use tests::{http_post, http_request, resize};

use self::shop::{N, PUBLIC_URL, Shop, customers, received};
use crate::world::{accept, counts, event, send, write_file};

const N_PARTITIONS: u32 = 6;
/// Customers whose commands fail until they are parked.
const POISONED: [&str; 6] = ["p0", "p1", "p2", "p3", "p4", "p5"];

const EDIT: &str = "\
journey: edited
entry: [ { event: signed_up } ]
migrate: { map: { old: new } }
steps: { new: { delay: 30d } }
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pending_work_and_deduplication_survive_a_resize() -> anyhow::Result<()> {
    let shop = Box::pin(Shop::start()).await?;
    let issued = Box::pin(begin_work(&shop)).await?;
    let (totals_before, previews_before) = (totals(&shop).await?, previews(&shop.client).await?);
    assert_eq!(previews_before, [N, N, N + POISONED.len() as u64, N]);

    let (is_done, mut tail) = (AtomicBool::new(false), ArchiveTail::default());
    let resized = async {
        resize(&shop.cluster.addresses(), N_PARTITIONS).await?;
        is_done.store(true, Ordering::Relaxed);
        anyhow::Ok(())
    };
    let previewed = async {
        while !is_done.load(Ordering::Relaxed) {
            assert_eq!(previews(&shop.client).await?, previews_before);
        }
        anyhow::Ok(())
    };
    // The last round starts after the resize.
    let repeated = async {
        let mut n_rounds = 0_u64;
        loop {
            let is_last = is_done.load(Ordering::Relaxed);
            n_rounds += 1;
            repeat_requests(&shop, &issued).await?;
            assert_eq!(shop.track("seen", &format!("seen{n_rounds}"))?, (N, 0));
            tail.read(&shop.client).await?;
            if is_last {
                return anyhow::Ok(n_rounds);
            }
        }
    };
    let ((), (), n_rounds) =
        tokio::try_join!(Box::pin(resized), Box::pin(previewed), Box::pin(repeated))?;

    assert_eq!(tail.positions.len(), N_PARTITIONS as usize);
    assert_eq!(tail.seen.len() as u64, N * n_rounds);
    assert_eq!(totals(&shop).await?, totals_before);
    Box::pin(finish_deliveries(&shop, &issued)).await?;
    Box::pin(finish_tasks(&shop, &issued.tasks)).await?;
    Box::pin(release_parked(&shop)).await?;
    Box::pin(revert_operations(&shop)).await?;
    Box::pin(follow_links(&shop)).await
}

/// The IDs that callers got before the resize.
struct Issued {
    /// For each customer, the reservation that keeps two offers in a digest.
    reservations: Vec<String>,
    messages: Vec<String>,
    /// The agent `ann` has claimed the first half.
    tasks: Vec<String>,
}

/// Leaves work pending for every customer, and runs the operations 1 to 4.
async fn begin_work(shop: &Shop) -> anyhow::Result<Issued> {
    let client = &shop.client;
    let traits = r#"{"email":"CUSTOMER@example.org","phone":"+4915112345678"}"#;
    shop.identify("contact", traits)?;
    let (mut reservations, mut messages) = (Vec::new(), Vec::new());
    for customer in customers() {
        let reserved = reserve(client, &customer, "whatsapp").await?;
        reservations.push(reserved.reservation.unwrap().reservation_id);
        messages.push(send_message(client, &customer).await?.message_id);
    }
    assert_eq!(shop.track("signed_up", "signup")?, (N, 0));
    enroll(client, EnrollStatus::Entered).await?;

    shop.run("journey stop stopped --end-running --yes")?;
    shop.run("journey launch launched --all --yes")?;
    shop.run("journey pause paused")?;
    let edit = write_file(shop.directory.path(), "edit.yaml", EDIT)?;
    let plan = shop.ctl.json(&["journey", "plan", &edit])?;
    let plan = plan["planId"].as_str().unwrap();
    let published = shop
        .ctl
        .run(&["journey", "publish", &edit, "--plan", plan])?;
    ensure!(published.code == 0, "{published:?}");
    shop.run("op wait 4")?;
    // The paused journey buffers this event.
    assert_eq!(shop.track("woken", "woken")?, (N, 0));

    for customer in POISONED {
        for id in ["1", "2", "3"] {
            let result = send(client, event(customer, id, "boom")).await?;
            assert_eq!(result.reason, "QUARANTINED");
        }
    }
    let listed = list_tasks(client).await?.tasks.into_iter();
    let tasks: Vec<String> = listed.map(|it| it.id).collect();
    assert_eq!(tasks.len() as u64, N);
    for task in &tasks[..tasks.len() / 2] {
        client.claim_task(claim(task, "ann")).await?;
    }
    shop.wait_for_status("dead", wire::MessageStatus::Failed)
        .await?;
    shop.wait_for_status("news", wire::MessageStatus::Delivered)
        .await?;
    Ok(Issued {
        reservations,
        messages,
        tasks,
    })
}

async fn reserve(
    client: &Client,
    customer: &str,
    channel: &str,
) -> anyhow::Result<wire::ReserveContactResponse> {
    let request = wire::ReserveContactRequest {
        customer_id: customer.to_owned(),
        channels: vec![channel.to_owned()],
        purpose: "news".to_owned(),
        sender: "crm".to_owned(),
        idempotency_key: "sale".to_owned(),
        ..Default::default()
    };
    Ok(client.reserve_contact(request).await?)
}

async fn send_message(client: &Client, id: &str) -> anyhow::Result<wire::SendMessageResponse> {
    let request = wire::SendMessageRequest {
        customer_id: id.to_owned(),
        content: "hi".to_owned(),
        channels: vec!["push".to_owned()],
        idempotency_key: "receipt".to_owned(),
        ..Default::default()
    };
    Ok(client.send_message(request).await?)
}

async fn enroll(client: &Client, expected: EnrollStatus) -> anyhow::Result<()> {
    let enrollments = customers().map(|customer_id| wire::Enrollment {
        customer_id,
        id: "wave".to_owned(),
        ..Default::default()
    });
    let request = wire::EnrollRequest {
        workspace: String::new(),
        journey: "trial".to_owned(),
        customers: enrollments.collect(),
    };
    let results = client.enroll(request).await?.results;
    let is_expected = results.iter().all(|it| it.status() == expected);
    ensure!(is_expected, "{results:?}");
    Ok(())
}

async fn list_tasks(client: &Client) -> anyhow::Result<wire::ListQueuesResponse> {
    let request = wire::ListQueuesRequest {
        queue: "care".to_owned(),
        ..Default::default()
    };
    Ok(client.list_queues(request).await?)
}

fn claim(task: &str, agent: &str) -> wire::TaskClaimRequest {
    wire::TaskClaimRequest {
        id: task.to_owned(),
        agent: Some(wire::Agent {
            name: agent.to_owned(),
            id: String::new(),
        }),
        replaces: String::new(),
    }
}

/// The counts, experiment results and report totals that a resize must not change.
async fn totals(shop: &Shop) -> anyhow::Result<Vec<String>> {
    let mut lines = Vec::new();
    for journey in ["edited", "stopped", "paused", "launched", "trial", "parked"] {
        let it = counts(&shop.client, journey).await?;
        let numbers = [it.entered, it.active, it.parked, it.completed, it.people];
        let (exited, steps) = (it.exited, it.steps);
        lines.push(format!("{journey}: {numbers:?} {exited:?} {steps:?}"));
    }
    lines.push(format!("{:?}", experiments(&shop.client).await?));
    let request = wire::GetReportRequest {
        journey: "trial".to_owned(),
        ..Default::default()
    };
    for series in shop.client.get_report(request).await?.series {
        let total: i64 = series.values.iter().sum();
        lines.push(format!("{}: {total}", series.metric));
    }
    Ok(lines)
}

async fn experiments(client: &Client) -> anyhow::Result<Vec<wire::ExperimentResults>> {
    let request = wire::GetJourneyResultsRequest {
        id: "trial".to_owned(),
        allow_partial: false,
    };
    Ok(client.get_journey_results(request).await?.experiments)
}

/// The customers in the previews of a revert, a retry and the retention, and the dead letters.
async fn previews(client: &Client) -> anyhow::Result<[u64; 4]> {
    let (mut numbers, mut token) = ([0_u64; 4], String::new());
    loop {
        let revert = wire::Directive {
            journey: "stopped".to_owned(),
            verb: Some(wire::directive::Verb::Revert(1)),
            ..Default::default()
        };
        let request = wire::PreviewOperationRequest {
            directives: vec![revert],
            page_token: token,
            ..Default::default()
        };
        let page = client.preview_operation(request).await?;
        (numbers[0], token) = (numbers[0] + page.people, page.next_page_token);
        if token.is_empty() {
            break;
        }
    }
    loop {
        let request = wire::RetryJourneyRequest {
            id: "parked".to_owned(),
            dry_run: true,
            page_token: token,
            ..Default::default()
        };
        let page = client.retry_journey(request).await?;
        (numbers[1], token) = (numbers[1] + page.people, page.next_page_token);
        if token.is_empty() {
            break;
        }
    }
    loop {
        let request = wire::PreviewRetentionRequest {
            files: Vec::new(),
            page_token: token,
        };
        let page = client.preview_retention(request).await?;
        (numbers[2], token) = (numbers[2] + page.customers, page.next_page_token);
        if token.is_empty() {
            break;
        }
    }
    let request = wire::ListSetAsideRequest {
        page_size: 1_000,
        ..Default::default()
    };
    numbers[3] = client.list_dead_letters(request).await?.dead_letters.len() as u64;
    Ok(numbers)
}

/// Repeats the requests from before the resize, which must all be duplicates.
async fn repeat_requests(shop: &Shop, issued: &Issued) -> anyhow::Result<()> {
    assert_eq!(shop.track("signed_up", "signup")?, (0, N));
    enroll(&shop.client, EnrollStatus::Duplicate).await?;
    for (n, customer) in customers().enumerate() {
        let sent = send_message(&shop.client, &customer).await?;
        assert!(sent.duplicate, "{sent:?}");
        assert_eq!(sent.message_id, issued.messages[n]);
        let reserved = reserve(&shop.client, &customer, "whatsapp").await?;
        let reservation = reserved.reservation.unwrap();
        assert_eq!(reservation.reservation_id, issued.reservations[n]);
    }
    Ok(())
}

/// Follows the archive with one stored position for each partition.
#[derive(Default)]
struct ArchiveTail {
    positions: BTreeMap<u32, u64>,
    /// The customers and IDs of the `seen` events.
    seen: BTreeSet<(String, String)>,
}

impl ArchiveTail {
    async fn read(&mut self, client: &Client) -> anyhow::Result<()> {
        let request = wire::DescribeArchiveRequest::default();
        for archive in client.describe_archive(request).await?.partitions {
            let position = self.positions.entry(archive.partition).or_default();
            loop {
                let request = wire::ReadArchiveRequest {
                    partition: archive.partition,
                    after_index: *position,
                    names: vec!["seen".to_owned()],
                    ..Default::default()
                };
                let page = client.read_archive(request).await?;
                *position = page.next_index;
                for read in page.events.into_iter().filter_map(|it| it.event) {
                    let repeat = self.seen.replace((read.customer_id, read.id));
                    ensure!(repeat.is_none(), "read twice: {repeat:?}");
                }
                if page.is_last {
                    break;
                }
            }
        }
        Ok(())
    }
}

/// Digests, dead letters and pending retries are each delivered once.
async fn finish_deliveries(shop: &Shop, issued: &Issued) -> anyhow::Result<()> {
    assert!(received(&shop.healthy, "offer")?.is_empty());
    for (n, customer_id) in customers().enumerate() {
        let request = wire::ReleaseContactRequest {
            workspace: String::new(),
            customer_id,
            reservation_id: issued.reservations[n].clone(),
        };
        shop.client.release_contact(request).await?;
    }
    shop.failing.answer("200")?;
    shop.run("deadletter replay --yes")?;
    for journey in ["offer", "dead"] {
        shop.wait_for_status(journey, wire::MessageStatus::Delivered)
            .await?;
    }
    shop.wait_for("retried", |it| it.completed == N).await?;

    let digests = received(&shop.healthy, "offer")?;
    assert_eq!(digests.len() as u64, N);
    for digest in digests {
        assert_eq!(digest["rendered"]["body"], "2 offers");
    }
    assert_eq!(received(&shop.healthy, "transactional")?.len() as u64, N);
    // One failure and one replay.
    assert_eq!(received(&shop.failing, "dead")?.len() as u64, 2 * N);
    let requests = shop.failing.received()?;
    let (mut effects, mut attempts) = (BTreeSet::new(), BTreeSet::new());
    for request in &requests {
        let effect = request.header("idempotency-key");
        effects.insert(effect);
        let is_new = attempts.insert((effect, request.header("journeyd-attempt")));
        assert!(is_new, "{request:?}");
    }
    assert_eq!(effects.len() as u64, 2 * N);
    Ok(())
}

async fn finish_tasks(shop: &Shop, tasks: &[String]) -> anyhow::Result<()> {
    let listed = list_tasks(&shop.client).await?;
    let queue = &listed.queues["care"];
    assert_eq!((queue.open, queue.claimed), (N, N / 2));
    for (n, task) in tasks.iter().enumerate() {
        assert!(listed.tasks.iter().any(|it| it.id == *task), "{task}");
        let claimed = shop.client.claim_task(claim(task, "bob")).await;
        assert_eq!(claimed.is_ok(), n >= tasks.len() / 2, "{claimed:?}");
        let request = wire::CompleteTaskRequest {
            id: task.clone(),
            result_json: String::new(),
        };
        shop.client.complete_task(request).await?;
    }
    shop.wait_for("care", |it| it.completed == N).await
}

/// Parked customers and parked instances stay parked until an operator acts.
async fn release_parked(shop: &Shop) -> anyhow::Result<()> {
    let request = wire::ListSetAsideRequest::default();
    let listed = shop.client.list_quarantined(request).await?;
    assert_eq!(listed.parked.len(), POISONED.len());
    assert_eq!(listed.commands.len(), 3 * POISONED.len());
    for customer in POISONED {
        let result = send(&shop.client, event(customer, "4", "seen")).await?;
        assert_eq!(result.reason, "CUSTOMER_PARKED");
        shop.run(&format!("quarantine release {customer}"))?;
        accept(&shop.client, event(customer, "4", "seen")).await?;
    }
    shop.identify("score", r#"{"score":3}"#)?;
    shop.run("journey retry parked")?;
    shop.wait_for("parked", |it| (it.completed, it.parked) == (N, 0))
        .await
}

async fn revert_operations(shop: &Shop) -> anyhow::Result<()> {
    let n_at = |all: &wire::JourneyCounts, step: &str| all.steps.get(step).map_or(0, |it| it.now);
    assert_eq!(n_at(&counts(&shop.client, "edited").await?, "new"), N);
    for number in [1, 2, 4] {
        shop.run(&format!("op revert {number} --yes"))?;
    }
    shop.run("journey resume paused")?;
    shop.wait_for("stopped", |it| it.active == N && it.exited.is_empty())
        .await?;
    shop.wait_for("launched", |it| it.exited.get("reverted") == Some(&N))
        .await?;
    shop.wait_for("edited", |it| (n_at(it, "old"), n_at(it, "new")) == (N, 0))
        .await?;
    shop.wait_for("paused", |it| it.completed == N).await?;

    // A goal counts for the arm that was chosen in the former partition.
    assert_eq!(shop.track("paid", "paid")?, (N, 0));
    let results = experiments(&shop.client).await?;
    let test = results.iter().find(|it| it.step == "test").unwrap();
    assert_eq!(test.arms.iter().map(|it| it.people).sum::<u64>(), N);
    for arm in &test.arms {
        assert_eq!(arm.goals.get("paid").copied().unwrap_or(0), arm.people);
    }
    Ok(())
}

/// Uses the links in the emails that were sent before the resize.
async fn follow_links(shop: &Shop) -> anyhow::Result<()> {
    let (emails, http) = (received(&shop.healthy, "news")?, shop.http());
    assert_eq!(emails.len() as u64, N);
    for email in &emails {
        let body = email["rendered"]["body"].as_str().unwrap();
        let (_, link) = body.split_once(PUBLIC_URL).unwrap();
        let line = format!("GET {}", link.split_once(')').unwrap().0);
        let browser = [("User-Agent", "Mozilla/5.0 (X11; Linux) Firefox/120.0")];
        assert_eq!(http_request(http, &line, &browser, b"")?.code, 302);
    }
    shop.wait_for("news", |it| it.goals.get("clicked") == Some(&N))
        .await?;
    for email in &emails {
        let url = email["unsubscribe_url"].as_str().unwrap();
        let path = url.strip_prefix(PUBLIC_URL).unwrap();
        let answer = http_post(http, path, "List-Unsubscribe=One-Click")?;
        assert_eq!(answer.code, 200);
        let customer = email["customer_id"].as_str().unwrap();
        let decision = reserve(&shop.client, customer, "email").await?.decision;
        assert_eq!(decision.unwrap().reason(), Reason::NoConsent);
    }
    Ok(())
}
