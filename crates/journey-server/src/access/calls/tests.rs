//! Tests that the table covers every API call and that lookups work.

use journey_proto::DESCRIPTORS;
use prost::Message as _;
use prost_types::FileDescriptorSet;

use super::{call_of, calls};

#[test]
fn every_call_has_its_roles() {
    let descriptors = FileDescriptorSet::decode(DESCRIPTORS).unwrap();
    let services = descriptors.file.iter().flat_map(|file| &file.service);
    let mut names: Vec<String> = services
        .flat_map(|service| {
            let methods = service.method.iter();
            methods.map(|method| format!("{}/{}", service.name(), method.name()))
        })
        .collect();
    let without_token = [
        "OwnViewService/GetOwnView",
        "UserService/RequestPasswordReset",
        "UserService/SetPassword",
        "UserService/SignIn",
    ];
    names.retain(|name| !without_token.contains(&name.as_str()));
    names.sort();
    let known: Vec<&str> = calls().iter().map(|call| call.name).collect();
    assert_eq!(known, names, "the table is sorted and whole");
}

#[test]
fn a_call_is_found_by_its_path() {
    for call in calls() {
        let path = format!("/journey.v1.{}", call.name);
        assert_eq!(call_of(&path).unwrap().name, call.name);
    }
    assert!(call_of("/grpc.health.v1.Health/Check").is_none());
}
