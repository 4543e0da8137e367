//! Generates the table of all RPCs, and the list of the RPCs that the server audits itself.

use crate::options::{Permission, Rpc, Rpcs};

pub fn generate(rpcs: &Rpcs) -> String {
    let methods: String = rpcs.iter().map(|(path, rpc)| method(path, rpc)).collect();
    let audited: String = rpcs
        .iter()
        .filter(|(_, rpc)| rpc.audit.as_deref() == Some("BeforeHandler"))
        .map(|(path, rpc)| format!("{path:?} => {},\n", rpc.method.input().name()))
        .collect();
    format!(
        "/// Every public and internal RPC, ordered by path.
        pub static METHODS: &[Method] = &[\n{methods}];

        /// Calls a macro with `path => RequestType,` for each RPC that is audited before its handler.
        #[macro_export]
        macro_rules! with_audited_rpcs {{
            ($callback:ident) => {{ $callback! {{\n{audited}}} }};
        }}"
    )
}

fn method(path: &str, rpc: &Rpc) -> String {
    let (service, name) = (rpc.method.parent_service(), rpc.method.name());
    let short_name = format!("{}/{name}", service.name());
    let permission = rpc.permission.as_ref();
    let permission = optional(permission.map(|it| permission_of(&short_name, it)));
    let audit = optional(rpc.audit.as_ref().map(|it| format!("AuditRule::{it}")));
    format!(
        "Method {{ path: {path:?}, service: {:?}, name: {name:?}, permission: {permission}, \
         audit: {audit}, request_size: RequestSize::{} }},\n",
        service.full_name(),
        rpc.request_size
    )
}

fn permission_of(name: &str, permission: &Permission) -> String {
    let roles = permission.roles.iter().map(|it| format!("Role::{it}"));
    let roles = Vec::from_iter(roles).join(", ");
    let reach = if permission.is_cluster_wide {
        "Everything"
    } else {
        "Workspaces"
    };
    format!(
        "Permission {{ name: {name:?}, roles: &[{roles}], reach: Reach::{reach}, is_revocable: {} }}",
        permission.is_revocable
    )
}

fn optional(expression: Option<String>) -> String {
    expression.map_or("None".to_owned(), |it| format!("Some({it})"))
}
