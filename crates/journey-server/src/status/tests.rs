//! Every rejection includes its reason and a fix.

use std::time::Duration;

use journey_node::error::{ServerError, Violation};
use journey_proto::v1 as wire;
use prost::Message as _;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use super::{TOO_LARGE, readable, readable_answer};

#[test]
fn every_refusal_carries_code_reason_and_details() {
    let cases = [
        (
            ServerError::invalid("events", "is empty"),
            Code::InvalidArgument,
        ),
        (
            ServerError::NotFound {
                kind: "customer",
                name: "c".into(),
                hint: "h",
            },
            Code::NotFound,
        ),
        (
            ServerError::NotAvailableYet {
                what: "queues".into(),
            },
            Code::Unimplemented,
        ),
        (
            ServerError::Overloaded {
                cause: "PARTITION_BUSY",
                subject: "partition:3".into(),
                reason: "PARTITION_BUSY: r".into(),
                retry_after: Duration::from_millis(50),
            },
            Code::ResourceExhausted,
        ),
        (
            ServerError::OutcomeUnknown { reason: "r".into() },
            Code::Unavailable,
        ),
        (
            ServerError::Unavailable { reason: "r".into() },
            Code::Unavailable,
        ),
        (ServerError::Conflict { reason: "r".into() }, Code::Aborted),
        (ServerError::Internal { reason: "r".into() }, Code::Internal),
    ];
    for (error, code) in cases {
        let reason = error.reason();
        let status = Status::from(error);
        assert_eq!(status.code(), code);
        assert_eq!(status.get_details_error_info().unwrap().reason, reason);
        let has_retry = status.get_details_retry_info().is_some();
        let may_retry = matches!(
            code,
            Code::ResourceExhausted | Code::Unavailable | Code::Aborted
        );
        assert_eq!(has_retry, may_retry, "{reason}");
    }
}

#[test]
fn bytes_that_are_no_request_are_told_as_such() {
    // A number in place of the workspace name.
    let fault = wire::GetCustomerRequest::decode(&[0x08, 1][..]).unwrap_err();
    let status = readable(Status::internal(fault.to_string()));
    assert_eq!(status.code(), Code::InvalidArgument);
    assert!(
        status.message().contains("the same proto files"),
        "{status:?}"
    );
    let own = Status::internal("the node failed");
    assert_eq!(readable(own).message(), "the node failed");
}

#[test]
fn a_too_large_request_is_told_with_its_size_the_limit_and_what_to_do() {
    let said = Status::out_of_range(format!(
        "{TOO_LARGE}5242899 bytes, the limit is: 4194304 bytes"
    ));
    let answer = readable_answer(said.into_http());
    let status = Status::from_header_map(answer.headers()).unwrap();
    assert_eq!(status.code(), Code::InvalidArgument);
    assert_eq!(
        status.message(),
        "invalid request: request: is 5242899 bytes, and the limit per request is 4194304; send less, or split it into several requests"
    );
    let own = Status::from(ServerError::invalid("events", "is empty")).into_http();
    let kept = Status::from_header_map(readable_answer(own).headers()).unwrap();
    assert!(kept.message().contains("events: is empty"), "{kept:?}");
}

/// gRPC libraries reject a response with more than 8 KiB of metadata, which hides the actual error.
#[test]
fn many_problems_fit_into_the_metadata_of_an_answer() {
    let violation = |n: usize| Violation {
        field: format!("file.yaml:{n}:7"),
        description: "there is no step `rset`; did you mean `rest`?".to_owned(),
    };
    let status = Status::from(ServerError::invalid_all((0..500).map(violation).collect()));
    let answer = status.into_http::<()>();
    let headers = answer.headers().iter();
    let size_bytes: usize = headers
        .map(|(name, value)| name.as_str().len() + value.len())
        .sum();
    assert!(size_bytes < 7 * 1024, "{size_bytes} bytes");
    let status = Status::from_header_map(answer.headers()).unwrap();
    assert!(status.message().contains("file.yaml:0:7: there is no step"));
    assert!(
        status
            .message()
            .ends_with("CheckJourneys returns all of them")
    );
}
