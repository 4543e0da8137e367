//! Strangers cannot lock out a known device, and the audit log shows who has signed in.

use futures::future::join_all;
use journey_client::audit::read;
use journey_client::wire::{self, Role};
use tests::{ClusterPlan, ClusterProcess, wait_until};

use super::ClosedNode;
use super::users::{PASSWORD, caller, email_of, join, set_password, sign_in};
use crate::cluster_world::client_of;
use crate::world::programs;

fn as_ann(password: &str, device_token: &str) -> wire::SignInRequest {
    wire::SignInRequest {
        email: email_of("ann"),
        password: password.to_owned(),
        device_token: device_token.to_owned(),
        ..Default::default()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_known_device_signs_in_on_any_node_while_many_clients_guess() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start_with(&programs(), ClusterPlan::of(3, 2), None).await?;
    let (first, last) = (client_of(&cluster, 0).await?, client_of(&cluster, 2).await?);
    join(&first, "ann", Role::Admin).await?;
    let session = first.sign_in(as_ann(PASSWORD, "")).await?;
    let is_replicated = async || {
        caller(cluster.nodes()[2].address(), &session.token)
            .await
            .ok()
    };
    wait_until("the session to replicate", is_replicated).await?;
    let device = session.user.clone().unwrap_or_default().device_token;

    let guesses = (1..=100_u8).map(|host| {
        let client = std::net::IpAddr::from([192, 0, 2, host]);
        last.sign_in_for(Some(client), as_ann("wrong", ""))
    });
    let (guesses, known) = tokio::join!(join_all(guesses), last.sign_in(as_ann(PASSWORD, &device)));
    assert!(!known?.token.is_empty());
    let errors = guesses
        .into_iter()
        .map(|guess| guess.unwrap_err().to_string());
    assert_eq!(
        errors.filter(|error| error.contains("is wrong")).count(),
        30
    );

    let error = last
        .sign_in(as_ann(PASSWORD, "forged.00"))
        .await
        .unwrap_err();
    assert!(error.to_string().contains("too many attempts"), "{error}");
    last.sign_in(as_ann(PASSWORD, &device)).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_log_tells_users_with_the_same_name_apart() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let admin = &closed.admin;
    join(admin, "ann", Role::Admin).await?;
    let request = wire::InviteUserRequest {
        email: email_of("other"),
        name: "ann".to_owned(),
        roles: vec![Role::Viewer.into()],
        ..Default::default()
    };
    let link = admin.invite_user(request).await?;
    set_password(admin, &link.token, PASSWORD).await?;
    sign_in(admin, "other", PASSWORD).await?;
    sign_in(admin, "ann", PASSWORD).await?;

    let entries = read(admin, 0).await?;
    let sign_ins = entries.iter().filter(|entry| entry.call == "SignIn");
    let callers: Vec<&str> = sign_ins.map(|entry| entry.caller.as_str()).collect();
    assert_eq!(
        callers,
        ["ann", "ann <other@shop.example>", "ann <ann@shop.example>"]
    );
    Ok(())
}
