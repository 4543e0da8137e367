//! Users and their sessions through the API.

use journey_client::wire::{self, Role};
use journey_client::{Client, ClientError};
use tests::{ClusterPlan, ClusterProcess, Ctl, NodeProcess, http_request, wait_until};

use super::{ADMIN, ClosedNode, client};
use crate::cluster_world::client_of;
use crate::world::{programs, write_file};

pub(crate) const PASSWORD: &str = "correct horse battery";

pub(crate) fn email_of(name: &str) -> String {
    format!("{name}@shop.example")
}

pub(crate) async fn set_password(
    api: &Client,
    token: &str,
    password: &str,
) -> Result<wire::User, ClientError> {
    let request = wire::SetPasswordRequest {
        token: token.to_owned(),
        password: password.to_owned(),
        ..Default::default()
    };
    api.set_password(request).await
}

pub(crate) async fn sign_in(
    api: &Client,
    name: &str,
    password: &str,
) -> Result<String, ClientError> {
    let request = wire::SignInRequest {
        email: email_of(name).to_uppercase(),
        password: password.to_owned(),
        ..Default::default()
    };
    Ok(api.sign_in(request).await?.token)
}

/// Creates a user, and returns a session.
pub(crate) async fn join(admin: &Client, name: &str, role: Role) -> anyhow::Result<String> {
    let request = wire::InviteUserRequest {
        email: email_of(name),
        name: name.to_owned(),
        roles: vec![role.into()],
        confirm_lockout: true,
        ..Default::default()
    };
    let link = admin.invite_user(request).await?;
    set_password(admin, &link.token, PASSWORD).await?;
    Ok(sign_in(admin, name, PASSWORD).await?)
}

pub(crate) async fn caller(address: &str, token: &str) -> anyhow::Result<wire::Caller> {
    let client = client(address, token).await?;
    Ok(client.get_caller(wire::GetCallerRequest {}).await?)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_works_on_every_node_until_the_user_signs_out() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start_with(&programs(), ClusterPlan::of(3, 2), None).await?;
    let first = client_of(&cluster, 0).await?;
    let error = join(&first, "vic", Role::Viewer).await.unwrap_err();
    assert!(error.to_string().contains("needs an admin"), "{error}");
    let session = join(&first, "ann", Role::Admin).await?;
    let other = cluster.nodes()[2].address();
    let is_ann = async || {
        caller(other, &session)
            .await
            .ok()
            .filter(|it| it.name == "ann")
    };
    wait_until("the session to replicate", is_ann).await?;
    assert!(caller(other, "any text").await.is_err());
    let [one, _, three] = [0, 1, 2].map(|at| cluster.nodes()[at].http());
    let host = ("Host", "console.example");
    let form = [host, ("Content-Type", "application/x-www-form-urlencoded")];
    let token = format!("token={session}");
    let head = http_request(one, "POST /console/open", &form, token.as_bytes())?.head;
    let cookie = head
        .split([' ', ';'])
        .find(|it| it.starts_with("journeyd-"));
    let page = http_request(
        three,
        "GET /console/account",
        &[host, ("Cookie", cookie.unwrap())],
        &[],
    )?;
    assert!(page.body.contains("ann@shop.example"), "{}", page.head);
    let ann = client(cluster.nodes()[0].address(), &session).await?;
    assert_eq!(
        ann.list_tokens(wire::ListTokensRequest {}).await?.tokens,
        []
    );
    client(other, &session)
        .await?
        .sign_out(wire::SignOutRequest {})
        .await?;
    let has_ended = async || caller(cluster.nodes()[0].address(), &session).await.err();
    wait_until("the session to end", has_ended).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_admin_manages_users_and_each_change_ends_their_sessions() -> anyhow::Result<()> {
    let mut closed = ClosedNode::start().await?;
    let (admin, address) = (&closed.admin, closed.node.address());
    let ctl = Ctl::new(
        &programs().with_environment("JOURNEYCTL_TOKEN", ADMIN),
        address,
    );
    let ann = "ann@shop.example";
    let invite = || ctl.json(&["user", "invite", ann, "--name", "Ann", "--role", "care"]);
    let (replaced, link) = (invite()?, invite()?);
    let replaced = replaced["token"].as_str().unwrap();
    assert!(set_password(admin, replaced, PASSWORD).await.is_err());
    let link = link["token"].as_str().unwrap();
    assert!(caller(address, link).await.is_err(), "a link is no session");
    // The invitation outlasts a change of roles.
    ctl.json(&["user", "set-roles", ann, "--role", "author"])?;
    assert!(set_password(admin, link, "too short").await.is_err());
    set_password(admin, link, PASSWORD).await?;
    assert!(set_password(admin, link, PASSWORD).await.is_err());

    let session = sign_in(admin, "ann", PASSWORD).await?;
    assert!(
        set_password(admin, &session, PASSWORD).await.is_err(),
        "a session is no link"
    );
    ctl.json(&["user", "set-roles", ann, "--role", "viewer"])?;
    assert!(caller(address, &session).await.is_err());
    let session = sign_in(admin, "ann", PASSWORD).await?;
    assert_eq!(
        caller(address, &session).await?.roles,
        [Role::Viewer as i32]
    );

    let link = ctl.json(&["user", "reset", ann])?;
    assert!(caller(address, &session).await.is_err());
    assert!(sign_in(admin, "ann", PASSWORD).await.is_err());
    assert!(ctl.run(&["user", "list"])?.stdout.contains("invited"));
    set_password(admin, link["token"].as_str().unwrap(), PASSWORD).await?;
    let mut sessions = Vec::new();
    for _ in 0..6 {
        sessions.push(sign_in(admin, "ann", PASSWORD).await?);
    }
    assert!(caller(address, &sessions[0]).await.is_err());
    caller(address, &sessions[1]).await?;

    // Whether an address is a user's shows neither in the error nor in the lockout.
    let mut errors = Vec::new();
    for name in ["ann", "nobody"] {
        for password in ["wrong"; 10].into_iter().chain([PASSWORD]) {
            errors.push(
                sign_in(admin, name, password)
                    .await
                    .unwrap_err()
                    .to_string(),
            );
        }
    }
    assert_eq!(errors[..10], errors[11..21]);
    assert!(
        [10, 21]
            .iter()
            .all(|at| errors[*at].contains("too many attempts")),
        "{errors:?}"
    );
    let request = wire::UserAddress {
        email: ann.to_owned(),
    };
    assert!(!admin.request_password_reset(request).await?.can_send);

    ctl.json(&["user", "remove", ann])?;
    assert!(caller(address, &sessions[1]).await.is_err());
    let entries = admin
        .list_audit(wire::ListAuditRequest::default())
        .await?
        .entries;
    assert_eq!(
        (&*entries[3].caller, &*entries[3].call),
        ("Ann", "SetPassword")
    );
    assert!(!closed.node.log().concat().contains(PASSWORD));
    // A stop writes the metadata's rows.
    assert!(closed.node.terminate()?.success());
    let data = closed.directory.path().join("data");
    crate::at_rest::expect_silent_files(&data, &[ann])?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tokens_of_a_user_are_no_second_approver() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "admin.token", ADMIN)?;
    let programs = programs()
        .with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token)
        .with_environment("JOURNEY__AUTH__APPROVE_PUBLISH", "true");
    let node = NodeProcess::start(
        &programs,
        &directory.path().join("data"),
        &["--partitions", "1"],
    )?;
    let admin = client(node.address(), ADMIN).await?;
    let ctl = |token: &str| {
        Ctl::new(
            &programs.clone().with_environment("JOURNEYCTL_TOKEN", token),
            node.address(),
        )
    };
    let ann = ctl(&join(&admin, "ann", Role::Admin).await?);
    let bob = ctl(&join(&admin, "bob", Role::Author).await?);
    let create = |by: &Ctl, name| by.run(&["token", "create", name, "--role", "admin"]);
    let child = ctl(create(&ann, "child")?.stdout.trim());
    let grandchild = ctl(create(&child, "grandchild")?.stdout.trim());
    let file = write_file(directory.path(), "hello.yaml", crate::cluster_world::HELLO)?;
    grandchild.json(&["journey", "approve", &file])?;
    let rejected = ann.run(&["journey", "publish", &file])?;
    assert!(rejected.stderr.contains("yourself"), "{rejected:?}");
    bob.json(&["journey", "approve", &file])?;
    ann.json(&["journey", "publish", &file]).map(drop)
}
