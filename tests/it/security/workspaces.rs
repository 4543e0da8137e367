//! A token for one workspace touches nothing of another, by whatever call.

use std::collections::BTreeSet;

use journey_client::wire::{self, Role, event_result, outcome};
use journey_client::{Client, ClientError, WorkerMessage};
use journey_proto::rpc::Reach;
use journey_server::calls;
use tonic::Code;

use super::ClosedNode;
use crate::world::{event, publish};

const OTHER: &str = "other";
const JOURNEY: &str = "
policy: house
channels: { push: { address: customer.id } }
---
journey: hello
entry: [ { event: signed_up } ]
steps:
  greet: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants: [ { channel: push, body: Hello } ]
";
/// Calls that answer only about the caller, the cluster, and what is the caller's.
const OF_NO_WORKSPACE: [&str; 7] = [
    "AccessService/GetCaller",
    "ClusterService/GetTable",
    "ClusterService/OpenConsole",
    "UserService/SignOut",
    "UserService/UpdateAccount",
    "WorkspaceService/ListWorkspaces",
    "WorkspaceService/PreviewRetention",
];

/// Remembers which calls were refused.
#[derive(Default)]
struct Refused(BTreeSet<&'static str>);

impl Refused {
    fn expect<R: std::fmt::Debug>(&mut self, call: &'static str, answer: Result<R, ClientError>) {
        let refused = answer.expect_err(call);
        let is_denied = matches!(
            &refused,
            ClientError::Refused { status } if status.code() == Code::PermissionDenied
        );
        assert!(is_denied, "{call}: {refused}");
        self.0.insert(call);
    }
}

/// An effect of a customer in the other workspace.
async fn effect_elsewhere(admin: &Client) -> anyhow::Result<wire::Effect> {
    publish(admin, JOURNEY).await?;
    let events = vec![of_other("ann")];
    let mode = wire::IngestMode::Live.into();
    admin.ingest(wire::IngestRequest { events, mode }).await?;
    let subscribe = wire::Subscribe {
        workspace: OTHER.to_owned(),
        ..Default::default()
    };
    let mut session = admin.work(subscribe).await?;
    loop {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            return Ok(*effect);
        }
    }
}

async fn received_events(shop: &Client, refused: &mut Refused) {
    let filter = Some(wire::ReceivedEventFilter {
        workspace: OTHER.to_owned(),
        ..Default::default()
    });
    let request = wire::TailEventsRequest {
        filter: filter.clone(),
        ..Default::default()
    };
    let answer = shop.tail_events(request).await;
    refused.expect("ReceivedEventService/TailEvents", answer);
    let request = wire::ListRejectedEventsRequest {
        filter: filter.clone(),
        ..Default::default()
    };
    let answer = shop.list_rejected_events(request).await;
    refused.expect("ReceivedEventService/ListRejectedEvents", answer);
    let request = wire::GetRejectedEventRequest {
        workspace: OTHER.to_owned(),
        id: "1".to_owned(),
    };
    let answer = shop.get_rejected_event(request).await;
    refused.expect("ReceivedEventService/GetRejectedEvent", answer);
    let request = wire::ChangeRejectedEventsRequest {
        filter,
        ..Default::default()
    };
    let answer = shop.replay_rejected_events(request.clone()).await;
    refused.expect("ReceivedEventService/ReplayRejectedEvents", answer);
    let answer = shop.discard_rejected_events(request).await;
    refused.expect("ReceivedEventService/DiscardRejectedEvents", answer);
}

fn of_other(customer: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        workspace: OTHER.to_owned(),
        ..event(customer, "1", "signed_up")
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_seen_or_changed_across_workspaces() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let effect = effect_elsewhere(&closed.admin).await?;
    let roles = [Role::Ingest, Role::Worker, Role::Operator, Role::Care];
    let (shop, _) = closed.caller(&roles, &["shop"]).await?;
    let (workspace, customer_id) = (OTHER.to_owned(), "ann".to_owned());
    let mut refused = Refused::default();

    macro_rules! of_customer {
        ($($name:literal $call:ident $request:ident)*) => {
            $(let request = wire::$request {
                workspace: workspace.clone(),
                customer_id: customer_id.clone(),
                ..Default::default()
            };
            refused.expect($name, shop.$call(request).await);)*
        };
    }
    of_customer! {
        "ArchiveService/ReadArchive" read_archive ReadArchiveRequest
        "ContactService/CheckContact" check_contact CheckContactRequest
        "ContactService/ConfirmContact" confirm_contact ConfirmContactRequest
        "ContactService/ReleaseContact" release_contact ReleaseContactRequest
        "ContactService/ReserveContact" reserve_contact ReserveContactRequest
        "CustomerService/GetCustomer" get_customer GetCustomerRequest
        "CustomerService/GetCustomerJourneyMap" get_customer_journey_map GetCustomerJourneyMapRequest
        "CustomerService/GetInbox" get_inbox GetInboxRequest
        "CustomerService/GetMessage" get_message GetMessageRequest
        "CustomerService/ListMessages" list_messages ListMessagesRequest
        "CustomerService/ListInstances" list_instances ListInstancesRequest
        "CustomerService/GetTimeline" get_timeline GetTimelineRequest
        "CustomerService/ExplainCustomer" explain_customer ExplainCustomerRequest
        "DecisionService/Decide" decide DecideRequest
        "IdentityService/CreateLink" create_link CreateLinkRequest
        "IdentityService/Import" import ImportRequest
        "IdentityService/Merge" merge MergeRequest
    }
    macro_rules! of_identifier {
        ($($name:literal $call:ident)*) => {
            $(let request = wire::IdentifierRequest {
                workspace: workspace.clone(),
                customer_id: customer_id.clone(),
            };
            refused.expect($name, shop.$call(request).await);)*
        };
    }
    of_identifier! {
        "CareService/GetEmotion" get_emotion
        "IdentityService/Erase" erase
        "IdentityService/Export" export
        "IdentityService/Readmit" readmit
        "IdentityService/Split" split
    }
    macro_rules! of_workspace {
        ($($name:literal $call:ident $request:ident)*) => {
            $(let request = wire::$request {
                workspace: workspace.clone(),
                ..Default::default()
            };
            refused.expect($name, shop.$call(request).await);)*
        };
    }
    of_workspace! {
        "AudienceService/CountAudience" count_audience CountAudienceRequest
        "AudienceService/Proofread" proofread ProofreadRequest
        "ForecastService/Forecast" forecast ForecastRequest
        "CareService/ListQueues" list_queues ListQueuesRequest
        "CustomerService/CompareParallelRun" compare_parallel_run CompareParallelRunRequest
        "CustomerService/FindCustomers" find_customers FindCustomersRequest
        "CustomerService/SearchCustomers" search_customers SearchCustomersRequest
        "CustomerService/ListCustomers" list_customers ListCustomersRequest
        "DecisionService/GetLearned" get_learned GetLearnedRequest
        "IdentityService/JoinByAddress" join_by_address JoinByAddressRequest
        "MessageService/GetMessageStatus" get_message_status GetMessageStatusRequest
        "MessageService/SendMessage" send_message SendMessageRequest
        "MessageService/SendTestMessage" send_test_message SendTestMessageRequest
        "StreamService/CommitStreamCursor" commit_stream_cursor CommitStreamCursorRequest
        "StreamService/CreateStreamConsumer" create_stream_consumer MoveStreamConsumerRequest
        "StreamService/DeleteStreamConsumer" delete_stream_consumer DeleteStreamConsumerRequest
        "StreamService/ReadStream" read_stream ReadStreamRequest
        "StreamService/ResetStreamConsumer" reset_stream_consumer MoveStreamConsumerRequest
        "SuppressionService/AddSuppressions" add_suppressions AddSuppressionsRequest
        "SuppressionService/ListSuppressions" list_suppressions ListSuppressionsRequest
        "SuppressionService/RemoveSuppressions" remove_suppressions RemoveSuppressionsRequest
    }
    let request = wire::ListFieldsRequest {
        workspace: workspace.clone(),
    };
    let answer = shop.list_fields(request).await;
    refused.expect("AudienceService/ListFields", answer);
    let request = wire::ListStreamConsumersRequest {
        workspace: workspace.clone(),
    };
    let answer = shop.list_stream_consumers(request).await;
    refused.expect("StreamService/ListStreamConsumers", answer);
    let request = wire::ListChangesRequest {
        workspace: workspace.clone(),
    };
    let answer = shop.list_changes(request).await;
    refused.expect("DiscoveryService/ListChanges", answer);
    let request = wire::DescribeArchiveRequest {
        workspace: workspace.clone(),
    };
    let answer = shop.describe_archive(request).await;
    refused.expect("ArchiveService/DescribeArchive", answer);
    let request = wire::AnalyzeArchiveRequest {
        workspace: workspace.clone(),
        ..Default::default()
    };
    let answer = shop.receive_analysis(request).await;
    refused.expect("ArchiveService/AnalyzeArchive", answer);
    let request = wire::ReleaseCustomerRequest {
        workspace: workspace.clone(),
        customer_id: customer_id.clone(),
    };
    let answer = shop.release_customer(request).await;
    refused.expect("QuarantineService/ReleaseCustomer", answer);

    let filter = Some(wire::SetAsideFilter {
        workspace: workspace.clone(),
        ..Default::default()
    });
    let list = || wire::ListSetAsideRequest {
        filter: filter.clone(),
        ..Default::default()
    };
    let all = || wire::SetAsideRequest {
        filter: filter.clone(),
        ..Default::default()
    };
    let answer = shop.list_dead_letters(list()).await;
    refused.expect("DeadLetterService/ListDeadLetters", answer);
    let answer = shop.list_quarantined(list()).await;
    refused.expect("QuarantineService/ListQuarantined", answer);
    let answer = shop.replay_dead_letters(all()).await;
    refused.expect("DeadLetterService/ReplayDeadLetters", answer);
    let answer = shop.discard_dead_letters(all()).await;
    refused.expect("DeadLetterService/DiscardDeadLetters", answer);
    let answer = shop.replay_quarantined(all()).await;
    refused.expect("QuarantineService/ReplayQuarantined", answer);
    let answer = shop.discard_quarantined(all()).await;
    refused.expect("QuarantineService/DiscardQuarantined", answer);

    received_events(&shop, &mut refused).await;

    // By an id that somebody got hold of.
    let effect_id = effect.effect_id.clone();
    let request = wire::GetDeadLetterRequest {
        effect_id: effect_id.clone(),
    };
    let answer = shop.get_dead_letter(request).await;
    refused.expect("DeadLetterService/GetDeadLetter", answer);
    let id = effect_id.clone();
    let answer = shop
        .get_quarantined(wire::GetQuarantinedRequest { id })
        .await;
    refused.expect("QuarantineService/GetQuarantined", answer);
    let request = wire::TaskClaimRequest {
        id: effect_id.clone(),
        ..Default::default()
    };
    let answer = shop.claim_task(request.clone()).await;
    refused.expect("CareService/ClaimTask", answer);
    refused.expect("CareService/ReleaseTask", shop.release_task(request).await);
    let request = wire::CompleteTaskRequest {
        id: effect_id.clone(),
        ..Default::default()
    };
    let answer = shop.complete_task(request).await;
    refused.expect("CareService/CompleteTask", answer);
    let request = wire::ConfirmRequest {
        effect_id: effect_id.clone(),
        attempt: effect.attempt,
    };
    let answer = shop.confirm(request).await;
    refused.expect("WorkerService/Confirm", answer);
    let request = wire::ResolveMessageTokenRequest {
        message_token: effect.message_token.clone(),
    };
    let answer = shop.resolve_message_token(request).await;
    refused.expect("SuppressionService/ResolveMessageToken", answer);
    let ids = vec![effect_id.clone()];
    let request = wire::SetAsideRequest {
        ids,
        ..Default::default()
    };
    let report = shop.discard_dead_letters(request).await?;
    assert!(report.results[0].note.contains("workspace"), "{report:?}");

    let request = wire::EnrollRequest {
        workspace: workspace.clone(),
        journey: "hello".to_owned(),
        customers: vec![wire::Enrollment::default()],
    };
    refused.expect("JourneyService/Enroll", shop.enroll(request).await);

    // Lists leave out what is not theirs.
    let listed = shop
        .list_workspaces(wire::ListWorkspacesRequest::default())
        .await?;
    assert!(
        listed.workspaces.iter().all(|it| it.name == "shop"),
        "{listed:?}"
    );
    let mut request = wire::PreviewRetentionRequest::default();
    loop {
        let page = shop.preview_retention(request.clone()).await?;
        assert_eq!(page.customers, 0, "{page:?}");
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            break;
        }
    }

    // What is answered one by one is refused one by one.
    let events = vec![of_other("bob"), {
        let mut own = of_other("bob");
        "shop".clone_into(&mut own.workspace);
        own
    }];
    let mode = wire::IngestMode::Live.into();
    let answer = shop.ingest(wire::IngestRequest { events, mode }).await?;
    assert_eq!(answer.results[0].reason, "PERMISSION_DENIED");
    assert_eq!(answer.results[1].status(), event_result::Status::Accepted);
    let outcomes = vec![wire::Outcome {
        effect_id,
        attempt: effect.attempt,
        result: outcome::Result::Sent.into(),
        ..Default::default()
    }];
    let answer = shop.settle(wire::SettleRequest { outcomes }).await?;
    assert!(answer.results[0].reason.contains("workspace"), "{answer:?}");
    let subscribe = wire::Subscribe {
        workspace,
        ..Default::default()
    };
    refused.expect("WorkerService/Work", shop.work(subscribe).await);

    let one_by_one = [
        "IngestService/Ingest",
        "IngestService/IngestStream",
        "WorkerService/Settle",
    ];
    let of_workspaces = calls()
        .iter()
        .filter(|call| call.reach == Reach::Workspaces);
    let of_workspaces = of_workspaces.map(|call| call.name);
    let missing: Vec<&str> = of_workspaces
        .filter(|name| !refused.0.contains(name))
        .filter(|name| !OF_NO_WORKSPACE.contains(name) && !one_by_one.contains(name))
        // What concerns documents is tried in `tenants`.
        .filter(|name| !name.starts_with("AtlasService/"))
        .filter(|name| !name.starts_with("DocumentService/"))
        .filter(|name| !name.starts_with("DraftService/"))
        .filter(|name| !name.starts_with("ImageService/"))
        .filter(|name| !name.starts_with("JourneyService/"))
        .filter(|name| !name.starts_with("OperationService/"))
        .filter(|name| !name.starts_with("ReportService/"))
        .collect();
    assert!(missing.is_empty(), "not tried: {missing:?}");
    Ok(())
}
