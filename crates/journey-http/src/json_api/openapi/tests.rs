//! The OpenAPI description covers every route.

use journey_customer::messaging::inbox::InboxMark;
use serde_json::Value as Json;

use super::build;
use crate::me::MeRoute;
use crate::routes::Route;

fn collect_references<'j>(json: &'j Json, found: &mut Vec<&'j str>) {
    found.extend(json.get("$ref").and_then(Json::as_str));
    let fields = json.as_object().into_iter().flat_map(|it| it.values());
    for inner in fields.chain(json.as_array().into_iter().flatten()) {
        collect_references(inner, found);
    }
}

#[test]
fn every_reference_has_a_target() {
    let document = build();
    let mut references = Vec::new();
    collect_references(&document, &mut references);
    assert!(references.len() > 300, "{}", references.len());
    for reference in references {
        let target = document.pointer(reference.trim_start_matches('#'));
        assert!(target.is_some_and(Json::is_object), "{reference}");
    }
}

#[test]
fn comments_and_roles_are_included() {
    let document = build();
    let event = &document["components"]["schemas"]["journey.v1.CustomerEvent"];
    let description = event["properties"]["customerId"]["description"].as_str();
    assert!(description.unwrap().starts_with("The customer id"));
    let ingest = &document["paths"]["/journey.v1.IngestService/Ingest"]["post"];
    let description = ingest["description"].as_str().unwrap();
    assert!(description.starts_with("Ingests a batch"), "{description}");
    assert!(description.ends_with("Roles: ingest, care, admin."));
}

#[test]
fn the_public_routes_are_described() {
    // A new route does not compile until it has an operation here.
    let operation_of = |route: Route<'_>| match route {
        Route::Events(Some(_)) => "Tracking_Call",
        Route::Events(None) => "Tracking_Batch",
        Route::CloudEvents => "CloudEvents_Send",
        Route::CustomerIoProfile(_) => "Tracking_CustomerIoIdentify",
        Route::CustomerIoEvents(_) => "Tracking_CustomerIoTrack",
        Route::Webhook(_, None) => "Webhooks_Receive",
        Route::Webhook(_, Some(_)) => "Webhooks_ReceiveWithSecret",
        Route::SegmentSettings(_) => "Tracking_SegmentSettings",
        Route::RudderSettings => "Tracking_RudderStackSettings",
        Route::Link => "Links_Submit",
        Route::Image(_) => "Links_GetImage",
        Route::Callback => "Webhooks_ReceiveCallback",
        Route::Script => "Browser_GetScript",
        Route::Me(MeRoute::Inbox) => "Browser_ListInbox",
        Route::Me(MeRoute::MarkInbox(InboxMark::Read)) => "Browser_MarkRead",
        Route::Me(MeRoute::MarkInbox(InboxMark::Clicked)) => "Browser_MarkClicked",
        Route::Me(MeRoute::MarkInbox(InboxMark::Archived)) => "Browser_Archive",
        Route::Me(MeRoute::Decide) => "Browser_Decide",
        Route::Me(MeRoute::DecisionOutcome) => "Browser_ReportOutcome",
        Route::Me(MeRoute::RegisterDevice) => "Browser_RegisterDevice",
        Route::Me(MeRoute::RemoveDevice) => "Browser_RemoveDevice",
        Route::Me(MeRoute::WebPushKey) => "Browser_GetWebPushKey",
        Route::Ready => "Tracking_Ready",
    };
    let document = build();
    let paths = document["paths"].as_object().unwrap();
    for (path, item) in paths.iter().filter(|it| it.1.get("servers").is_some()) {
        let path = path.replace("{type}", "track");
        let operation = ["post", "get", "put"].iter().find_map(|it| item.get(it));
        let expected = operation_of(Route::of(&path).unwrap());
        assert_eq!(operation.unwrap()["operationId"], expected);
    }
}
