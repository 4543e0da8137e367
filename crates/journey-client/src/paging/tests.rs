//! Paging over a list of three pages, of which the second is empty.

use super::Pages;
use crate::wire::{Journey, ListJourneysRequest, ListJourneysResponse};

async fn list(request: ListJourneysRequest) -> Result<ListJourneysResponse, ()> {
    let (n_journeys, next) = match request.page_token.as_str() {
        "" => (2, "second"),
        "second" => (0, "third"),
        _ => (1, ""),
    };
    Ok(ListJourneysResponse {
        journeys: vec![Journey::default(); n_journeys],
        next_page_token: next.to_owned(),
        ..Default::default()
    })
}

#[tokio::test]
async fn merged_pages_name_the_first_unread_page() {
    let pages = || Pages::new(ListJourneysRequest::default(), list);
    let all = pages().all().await.unwrap();
    assert_eq!((all.journeys.len(), &*all.next_page_token), (3, ""));
    let some = pages().until(|it| it.journeys.len() > 1).await.unwrap();
    assert_eq!((some.journeys.len(), &*some.next_page_token), (2, "second"));
}

#[tokio::test]
async fn a_failed_page_is_read_again() {
    let mut tokens = Vec::new();
    let mut pages = Pages::new(ListJourneysRequest::default(), |request| {
        tokens.push(request.page_token.clone());
        let fails = tokens.len() == 2;
        async move { if fails { Err(()) } else { list(request).await } }
    });
    while pages.next().await != Ok(None) {}
    assert_eq!(tokens, ["", "second", "second", "third"]);
}
