//! Searches the responses of all unary RPCs and all linked console pages for planted values.
//!
//! The requests are built from the descriptors and from the ids in earlier responses, so a new RPC
//! or page needs no change here.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use journey_proto::rpc::METHODS;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use prost_types::field_descriptor_proto::{Label, Type};
use serde_json::{Value, json};
use tests::{NodeProcess, http_get, http_request};

use super::MARK;

/// The customer's id. It lacks [`MARK`], because a response may repeat the id of its request.
pub(super) const ID: &str = "ann-xylophone";

/// Console paths without data of the cluster, or with binary content.
const SKIPPED_PATHS: [&str; 4] = ["/docs", "/assets", "/download", "/templates"];

/// Calls an RPC, and returns the status code and the body.
pub(super) fn call(node: &NodeProcess, path: &str, body: &Value) -> anyhow::Result<(u16, String)> {
    let (line, json) = (
        format!("POST {path}"),
        [("Content-Type", "application/json")],
    );
    let response = http_request(node.http(), &line, &json, body.to_string().as_bytes())?;
    Ok((response.code, response.body))
}

/// The ids and pages that were seen. They are requested again after the erasure.
#[derive(Default)]
pub(super) struct Search {
    /// The values of id fields, by JSON name.
    ids: BTreeMap<String, BTreeSet<String>>,
    pages: BTreeSet<String>,
}

/// An excerpt for each RPC or page with a planted value.
pub(super) type Findings = BTreeMap<String, String>;

impl Search {
    /// Calls the RPCs with or without an audit rule. Those with one can change the cluster.
    pub(super) fn rpcs(&mut self, node: &NodeProcess, audited: bool) -> anyhow::Result<Findings> {
        let files = FileDescriptorSet::decode(journey_proto::DESCRIPTORS)?.file;
        let mut calls = Vec::new();
        for service in files.iter().flat_map(|file| &file.service) {
            for rpc in &service.method {
                let path = format!("/journey.v1.{}/{}", service.name(), rpc.name());
                let options = METHODS.iter().find(|it| it.path == path).unwrap();
                if options.audit.is_some() != audited
                    || rpc.client_streaming()
                    || rpc.server_streaming()
                {
                    continue;
                }
                let mut messages = files.iter().flat_map(|file| &file.message_type);
                let input =
                    messages.find(|it| rpc.input_type() == format!(".journey.v1.{}", it.name()));
                let fields = input.unwrap().field.iter();
                let fields = fields
                    .filter(|it| it.r#type() == Type::String && it.label() != Label::Repeated);
                let fields: Vec<String> = fields.map(|it| camel_case(it.name())).collect();
                calls.push((rpc.name(), path, fields));
            }
        }
        // A request with the customer's id can readmit the customer, so these come last.
        calls.sort_by_key(|(_, _, fields)| fields.iter().any(|it| it == "customerId"));
        let mut findings = Findings::new();
        for (name, path, fields) in calls {
            for request in self.requests(&fields) {
                let (_, mut body) = call(node, &path, &request)?;
                self.read(&serde_json::from_str(&body)?, "", &mut body);
                let found = planted_in(&body, &request.to_string());
                findings.extend(found.map(|it| (name.to_owned(), it)));
            }
        }
        Ok(findings)
    }

    /// An empty request, and one for each known value of each field.
    fn requests(&self, fields: &[String]) -> Vec<Value> {
        let base = if fields.iter().any(|it| it == "customerId") {
            json!({ "customerId": ID })
        } else {
            json!({})
        };
        let mut requests = vec![json!({})];
        for field in fields {
            for value in self.ids.get(field).into_iter().flatten() {
                let mut request = base.clone();
                request[field] = json!(value);
                requests.push(request);
            }
        }
        requests.push(base);
        requests
    }

    /// Collects the ids in a response, and appends its decoded `bytes` fields to `text`.
    fn read(&mut self, value: &Value, name: &str, text: &mut String) {
        match value {
            Value::Object(fields) => fields
                .iter()
                .for_each(|(name, it)| self.read(it, name, text)),
            Value::Array(items) => items.iter().for_each(|it| self.read(it, name, text)),
            Value::String(value) => {
                let is_id = ["id", "journey", "effect"].contains(&name) || name.ends_with("Id");
                if is_id && name != "customerId" && !value.contains(MARK) {
                    self.ids
                        .entry(name.to_owned())
                        .or_default()
                        .insert(value.clone());
                }
                let decoded = STANDARD.decode(value).unwrap_or_default();
                text.push_str(&String::from_utf8_lossy(&decoded));
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// Follows all links from the home page, and from the pages of earlier searches.
    pub(super) fn console(&mut self, node: &NodeProcess) -> anyhow::Result<Findings> {
        self.pages.insert("/console".to_owned());
        let mut findings = Findings::new();
        let mut pending: Vec<String> = self.pages.iter().cloned().collect();
        while let Some(page) = pending.pop() {
            let response = http_get(node.http(), &page)?;
            findings.extend(planted_in(&response.body, &page).map(|it| (page.clone(), it)));
            let links = response.body.split("href=\"").skip(1);
            let links = links.filter_map(|it| it.split(['"', '#']).next());
            let redirect = response
                .head
                .lines()
                .filter_map(|it| it.strip_prefix("location: "));
            for link in links.chain(redirect).map(|it| it.replace("&amp;", "&")) {
                // Filters and sort orders can be combined in too many ways.
                let path = link.split('?').next().unwrap_or_default();
                let is_known = self
                    .pages
                    .iter()
                    .any(|it| it.split('?').next() == Some(path));
                let is_skipped =
                    SKIPPED_PATHS.iter().any(|it| path.contains(it)) || link.contains(MARK);
                if path.starts_with("/console") && !is_known && !is_skipped {
                    self.pages.insert(link.clone());
                    pending.push(link);
                }
            }
        }
        Ok(findings)
    }
}

/// The text around the first planted value that the request did not contain.
fn planted_in(response: &str, request: &str) -> Option<String> {
    let response = response.to_lowercase();
    let mut planted = [MARK, ID].into_iter().filter(|it| !request.contains(it));
    let at = planted.find_map(|it| response.find(it))?;
    let [start, end] = [at.saturating_sub(150), at + 50].map(|it| response.floor_char_boundary(it));
    Some(response[start..end].to_owned())
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |name, word| {
        name + &word[..1].to_uppercase() + &word[1..]
    })
}
