//! Previews and test messages show a customer only to the roles that may read customers.

use journey_client::wire::Role;
use tests::{Ctl, http_post, http_request};

use super::ClosedNode;
use crate::world::{accept, event, programs, publish};

const CONTENT: &str = "content: hi\nvariants: [ { channel: email, body: 'Hi {{ customer.traits.name | default(\"you\") }}' } ]";

#[tokio::test]
async fn an_author_cannot_read_a_customer_through_a_preview() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    publish(&closed.admin, CONTENT).await?;
    let mut identify = event("ann", "1", "identify");
    identify.properties_json = r#"{"name":"Lovelace"}"#.to_owned();
    accept(&closed.admin, identify).await?;
    let http = closed.node.http();
    for (role, may_read) in [(Role::Author, false), (Role::Care, true)] {
        let token = closed.caller(&[role], &[]).await?.1.text;
        let head = http_post(http, "/console/open", &format!("token={token}"))?.head;
        let cookie = head
            .split([' ', ';'])
            .find(|it| it.starts_with("journeyd-"));
        let headers = [("Cookie", cookie.unwrap())];
        let get = |path: &str| http_request(http, &format!("GET {path}"), &headers, &[]);
        let page = get("/console/messages/hi?customer=ann")?.body;
        assert_eq!(page.contains("Hi Lovelace"), may_read, "{page}");
        assert_eq!(page.contains("Hi you"), !may_read, "{page}");
        assert_eq!(get("/console/inbox")?.code == 200, may_read);

        // The author may not read Ann, and customer care may not send tests.
        let ctl = Ctl::new(&programs(), closed.node.address());
        let test = ["message", "test", "hi", "--to", "me@example.org"];
        let failed = ctl.run(&[&test[..], &["--customer", "ann", "--token", &token]].concat())?;
        let call = ["GetCustomer", "SendTestMessage"][usize::from(may_read)];
        assert!(failed.stderr.contains(call), "{failed:?}");
    }
    Ok(())
}

#[tokio::test]
async fn an_operator_cannot_send_an_http_request_as_a_test() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    for (role, expected) in [
        (Role::Operator, "needs the role author"),
        (Role::Author, "connector"),
    ] {
        let request = journey_client::wire::SendTestMessageRequest {
            channel: "chat".to_owned(),
            address: "C1".to_owned(),
            content: "hi".to_owned(),
            rendered: [("request.method".to_owned(), "DELETE".to_owned())].into(),
            ..Default::default()
        };
        let client = closed.caller(&[role], &[]).await?.0;
        let error = client.send_test_message(request).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
    Ok(())
}
