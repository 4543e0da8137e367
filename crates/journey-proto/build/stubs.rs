//! Generates a client, a trait and a server for each service. They have the names and signatures of
//! tonic's generated code, but each method is one call into `crate::rpc`.

use std::collections::BTreeSet;

use prost_build::{Comments, Method, Service, ServiceGenerator};

use crate::options::{Rpcs, ToLeader};

pub struct Generator {
    rpcs: Rpcs,
    /// The messages that already implement `Encode` and `Decode`.
    payloads: BTreeSet<String>,
}

impl Generator {
    pub fn new(rpcs: Rpcs) -> Self {
        let payloads = BTreeSet::new();
        Self { rpcs, payloads }
    }

    fn client(&self, service: &Service) -> String {
        let (name, docs) = (&service.name, docs(&service.comments));
        let (mut methods, mut routes) = (String::new(), String::new());
        for method in &service.methods {
            let path = format!("/{}/{}", full_name(service), method.proto_name);
            methods += &client_method(&path, method);
            if let Some(route) = &self.rpcs[&path].to_leader {
                routes += &leader_rpc(&path, method, route);
            }
        }
        format!(
            "pub mod {}_client {{
                use crate::rpc;
                #[derive(Debug, Clone)]
                pub struct Marker;
                {docs}pub type {name}Client<T> = rpc::Client<Marker, T>;
                impl<T: rpc::Transport> {name}Client<T> {{\n{methods}}}
                {routes}
            }}\n",
            snake_case(name)
        )
    }
}

impl ServiceGenerator for Generator {
    fn generate(&mut self, service: Service, code: &mut String) {
        for method in &service.methods {
            for (proto_type, rust_type) in [
                (&method.input_proto_type, &method.input_type),
                (&method.output_proto_type, &method.output_type),
            ] {
                if self.payloads.insert(proto_type.clone()) {
                    *code += &format!("crate::rpc::payload!({rust_type});\n");
                }
            }
        }
        *code += &self.client(&service);
        *code += &server(&service);
    }
}

fn client_method(path: &str, method: &Method) -> String {
    let (name, docs) = (&method.name, docs(&method.comments));
    let (input, output) = message_types(method);
    let (parameter, request) = if method.client_streaming {
        (
            format!("tonic::IntoStreamingRequest<Message = {input}>"),
            "request.into_streaming_request().map(rpc::Requests::many)",
        )
    } else {
        (
            format!("tonic::IntoRequest<{input}>"),
            "request.into_request().map(rpc::Requests::one)",
        )
    };
    let (response, call) = if method.server_streaming {
        (format!("tonic::Streaming<{output}>"), "call_for_stream")
    } else {
        (output, "call")
    };
    format!(
        "{docs}pub fn {name}(&mut self, request: impl {parameter}) -> rpc::Reply<'_, {response}> {{
            self.{call}({path:?}, {request})
        }}\n"
    )
}

fn leader_rpc(path: &str, method: &Method, route: &ToLeader) -> String {
    let (input, output) = message_types(method);
    let ToLeader {
        with_partition,
        with_workspaces,
        has_large_response,
    } = route;
    format!(
        "#[doc(hidden)]
        pub const {}: rpc::LeaderRpc<{input}, {output}> = rpc::LeaderRpc::new(rpc::LeaderRoute {{
            path: {path:?},
            with_partition: {with_partition},
            with_workspaces: {with_workspaces},
            has_large_response: {has_large_response},
        }});\n",
        method.name.to_uppercase()
    )
}

fn server(service: &Service) -> String {
    let (name, docs) = (&service.name, docs(&service.comments));
    let methods: String = service.methods.iter().map(trait_method).collect();
    let arms: String = service.methods.iter().map(dispatch_arm).collect();
    format!(
        "pub mod {}_server {{
            use crate::rpc;
            pub const SERVICE_NAME: &str = {:?};
            {docs}#[tonic::async_trait]
            pub trait {name}: Send + Sync + 'static {{\n{methods}}}
            #[derive(Debug)]
            pub struct Marker;
            pub type {name}Server<T> = rpc::Server<Marker, T>;
            impl tonic::server::NamedService for Marker {{
                const NAME: &'static str = SERVICE_NAME;
            }}
            impl<T: {name}> rpc::Dispatch<T> for Marker {{
                fn dispatch(service: std::sync::Arc<T>, call: rpc::Call) -> rpc::Responding {{
                    match call.method_name() {{\n{arms}_ => rpc::unimplemented(),\n}}
                }}
            }}
        }}\n",
        snake_case(name),
        full_name(service)
    )
}

fn trait_method(method: &Method) -> String {
    let (name, docs) = (&method.name, docs(&method.comments));
    let (mut input, mut output) = message_types(method);
    let mut stream_type = String::new();
    if method.client_streaming {
        input = format!("tonic::Streaming<{input}>");
    }
    if method.server_streaming {
        let stream = format!("{}Stream", method.proto_name);
        stream_type = format!(
            "type {stream}: rpc::Stream<Item = Result<{output}, tonic::Status>> + Send + 'static;\n"
        );
        output = format!("Self::{stream}");
    }
    format!(
        "{stream_type}{docs}async fn {name}(&self, request: tonic::Request<{input}>)
            -> Result<tonic::Response<{output}>, tonic::Status>;\n"
    )
}

fn dispatch_arm(method: &Method) -> String {
    let count = |is_stream| if is_stream { "many" } else { "one" };
    format!(
        "{:?} => call.read_{}(service, |it, request| it.{}(request), rpc::Responses::{}),\n",
        method.proto_name,
        count(method.client_streaming),
        method.name,
        count(method.server_streaming)
    )
}

/// The request and response types, as seen from the module of a client or server.
fn message_types(method: &Method) -> (String, String) {
    let path = |name: &str| format!("super::{name}");
    (path(&method.input_type), path(&method.output_type))
}

fn full_name(service: &Service) -> String {
    format!("{}.{}", service.package, service.proto_name)
}

fn docs(comments: &Comments) -> String {
    let mut docs = String::new();
    comments.append_with_indent(0, &mut docs);
    docs
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}
