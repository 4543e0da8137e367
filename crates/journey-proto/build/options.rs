//! Reads and validates the method options that `journey/v1/options.proto` defines.

use std::collections::BTreeMap;

use protox::prost_reflect::{
    DescriptorPool, DynamicMessage, Kind, MethodDescriptor, ReflectMessage as _, Value,
};

use crate::INTERNAL;

/// Every RPC by its path.
pub type Rpcs = BTreeMap<String, Rpc>;

/// An RPC with its options. Enum values are in upper camel case, as in Rust.
pub struct Rpc {
    pub method: MethodDescriptor,
    /// `None` for an anonymous or internal RPC.
    pub permission: Option<Permission>,
    pub audit: Option<String>,
    pub request_size: String,
    pub to_leader: Option<ToLeader>,
}

pub struct Permission {
    /// Without the admin role, which is always allowed.
    pub roles: Vec<String>,
    pub is_cluster_wide: bool,
    pub is_revocable: bool,
}

pub struct ToLeader {
    pub with_partition: bool,
    pub with_workspaces: bool,
    pub has_large_response: bool,
}

/// Returns all RPCs, or an error that names the first RPC with invalid options.
pub fn read(pool: &DescriptorPool) -> Result<Rpcs, String> {
    let mut rpcs = Rpcs::new();
    for service in pool.services() {
        for method in service.methods() {
            let path = format!("/{}/{}", service.full_name(), method.name());
            let file = service.parent_file();
            let rpc = rpc(method).map_err(|error| format!("{}: {path} {error}", file.name()))?;
            rpcs.insert(path, rpc);
        }
    }
    Ok(rpcs)
}

fn rpc(method: MethodDescriptor) -> Result<Rpc, &'static str> {
    let options = method.options();
    let option = |name: &str| {
        let name = format!("journey.v1.{name}");
        let extension = method.parent_pool().get_extension_by_name(&name);
        let extension = extension.expect("options.proto defines the option");
        let value = options.get_extension(&extension).into_owned();
        (extension.kind(), value)
    };
    let message = |name| {
        let message = option(name).1.as_message().cloned();
        message.expect("the option is a message")
    };
    let (kind, rule) = option("audit");
    let audit = Some(variant(&kind, &rule)).filter(|it| it != "RuleUnspecified");
    let is_internal = INTERNAL.contains(&method.parent_service().package_name());
    if audit.is_some() && (is_internal || method.is_client_streaming()) {
        return Err("is internal or has a request stream; remove `option (audit)`");
    }
    let permission = if is_internal {
        None
    } else {
        permission(&message("permission"))?
    };
    let routing = message("routing");
    Ok(Rpc {
        permission,
        audit,
        request_size: variants(&routing, "request_size").concat(),
        to_leader: to_leader(&method, &routing)?,
        method,
    })
}

fn permission(option: &DynamicMessage) -> Result<Option<Permission>, &'static str> {
    let mut roles = variants(option, "roles");
    let has_scope = option.has_field_by_name("scope");
    if flag(option, "anonymous") {
        if has_scope || !roles.is_empty() {
            return Err("is anonymous; remove its roles and scope");
        }
        return Ok(None);
    }
    if roles.is_empty() || !has_scope {
        return Err("has no permission; add `option (permission) = { roles: [...], scope: ... }`");
    }
    roles.retain(|role| role != "Admin");
    Ok(Some(Permission {
        roles,
        is_cluster_wide: variants(option, "scope") == ["Cluster"],
        is_revocable: flag(option, "revocable"),
    }))
}

fn to_leader(
    method: &MethodDescriptor,
    routing: &DynamicMessage,
) -> Result<Option<ToLeader>, &'static str> {
    let route = ToLeader {
        with_partition: flag(routing, "with_partition"),
        with_workspaces: flag(routing, "with_workspaces"),
        has_large_response: flag(routing, "large_response"),
    };
    if !flag(routing, "to_leader") {
        if route.with_partition || route.with_workspaces || route.has_large_response {
            return Err("has options for a forwarded request; add `to_leader: true`");
        }
        return Ok(None);
    }
    if method.is_client_streaming() || method.is_server_streaming() {
        return Err("is a streaming RPC; remove `to_leader`");
    }
    Ok(Some(route))
}

/// Whether a `bool` field is true. In proto3, a field with its default value counts as unset.
fn flag(message: &DynamicMessage, field: &str) -> bool {
    message.has_field_by_name(field)
}

/// The values of a singular or repeated enum field.
fn variants(message: &DynamicMessage, field: &str) -> Vec<String> {
    let field = message.descriptor().get_field_by_name(field);
    let field = field.expect("options.proto defines the field");
    let value = message.get_field(&field);
    let values = value.as_list().unwrap_or(std::slice::from_ref(&*value));
    values.iter().map(|it| variant(&field.kind(), it)).collect()
}

/// Converts an enum value such as `IN_HANDLER` to `InHandler`.
fn variant(kind: &Kind, value: &Value) -> String {
    let value = kind.as_enum().zip(value.as_enum_number());
    let value = value.and_then(|(values, number)| values.get_value(number));
    let name = value
        .expect("the option has a known value")
        .name()
        .to_owned();
    let capitalized = |word: &str| format!("{}{}", &word[..1], word[1..].to_lowercase());
    name.split('_').map(capitalized).collect()
}
