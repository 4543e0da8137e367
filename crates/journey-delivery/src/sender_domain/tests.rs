//! The checks of a sender's domain against a name server on loopback.

use std::net::SocketAddr;

use simple_dns::rdata::{RData, TXT};
use simple_dns::{CLASS, Packet, PacketFlag, RCODE, ResourceRecord};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, UdpSocket};

use super::check_sender_domain;
use crate::check::{CheckOutcome, StageResult};
use crate::mail::MailOptions;
use crate::provider::Provider;

/// TXT records by name. The text `fail` makes the server fail for that name.
type Zone = &'static [(&'static str, &'static str)];

fn answer(zone: Zone, query: &[u8], size_bytes_max: usize) -> Vec<u8> {
    let mut reply = Packet::parse(query).unwrap().into_reply();
    let name = reply.questions[0].qname.clone();
    for (_, text) in zone.iter().filter(|it| it.0 == name.to_string()) {
        if *text == "fail" {
            *reply.rcode_mut() = RCODE::ServerFailure;
        }
        let data = RData::TXT(TXT::try_from(*text).unwrap());
        (reply.answers).push(ResourceRecord::new(name.clone(), CLASS::IN, 60, data));
    }
    if reply.build_bytes_vec().unwrap().len() > size_bytes_max {
        reply.answers.clear();
        reply.set_flags(PacketFlag::TRUNCATION);
    }
    reply.build_bytes_vec().unwrap()
}

async fn name_server(zone: Zone) -> SocketAddr {
    let (tcp, udp) = loop {
        let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        if let Ok(udp) = UdpSocket::bind(tcp.local_addr().unwrap()).await {
            break (tcp, udp);
        }
    };
    let address = udp.local_addr().unwrap();
    tokio::spawn(async move {
        let mut query = [0; 512];
        while let Ok((size, client)) = udp.recv_from(&mut query).await {
            let reply = answer(zone, &query[..size], 512);
            udp.send_to(&reply, client).await.unwrap();
        }
    });
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = tcp.accept().await {
            let mut query = vec![0; stream.read_u16().await.unwrap().into()];
            stream.read_exact(&mut query).await.unwrap();
            let reply = answer(zone, &query, usize::MAX);
            let size = u16::try_from(reply.len()).unwrap().to_be_bytes();
            stream
                .write_all(&[&size, &reply[..]].concat())
                .await
                .unwrap();
        }
    });
    address
}

async fn check(zone: Zone, provider: Provider) -> Vec<StageResult> {
    let mail = MailOptions {
        sender: "Shop <hello@news.Shop.example>".to_owned(),
        dns_server: Some(name_server(zone).await),
        ..MailOptions::default()
    };
    check_sender_domain(&mail, None, Some(provider)).await
}

fn outcomes(results: &[StageResult]) -> Vec<CheckOutcome> {
    results.iter().map(|it| it.outcome).collect()
}

#[tokio::test]
async fn missing_records_are_printed() {
    let results = check(&[], Provider::Gmail).await;
    assert_eq!(outcomes(&results), [CheckOutcome::Warning; 3]);
    let spf = "add the TXT record news.shop.example \"v=spf1 include:_spf.google.com ~all\"";
    let dmarc = "add the TXT record _dmarc.news.shop.example \"v=DMARC1; p=none\"";
    assert_eq!([&results[0].fix, &results[2].fix], [spf, dmarc]);
    let dkim = "google._domainkey.news.shop.example has no key";
    assert_eq!(results[1].detail, dkim);
}

#[tokio::test]
async fn nested_long_and_inherited_records_pass() {
    let key: &str = format!("v=DKIM1; p={}", "A".repeat(700)).leak();
    let zone = vec![
        ("news.shop.example", "site-verification=1"),
        ("news.shop.example", "v=spf1 include:all.shop.example -all"),
        ("all.shop.example", "v=spf1 include:_spf.google.com"),
        ("google._domainkey.news.shop.example", key),
        ("_dmarc.shop.example", "v=DMARC1;p=reject"),
    ];
    let results = check(zone.leak(), Provider::Gmail).await;
    assert_eq!(outcomes(&results), [CheckOutcome::Passed; 3], "{results:?}");
}

#[tokio::test]
async fn records_that_receivers_reject_are_warnings() {
    let zones: [Zone; 3] = [
        &[
            ("news.shop.example", "v=spf1 mx"),
            ("news.shop.example", "v=spf1 include:_spf.google.com"),
            ("google._domainkey.news.shop.example", "v=DKIM1; p="),
            ("_dmarc.news.shop.example", "v=DMARC1"),
        ],
        &[("news.shop.example", "v=spf1 include:sendgrid.net")],
        &[("news.shop.example", "v=spf1 include:news.shop.example")],
    ];
    for zone in zones {
        let results = check(zone, Provider::Gmail).await;
        assert_eq!(outcomes(&results), [CheckOutcome::Warning; 3], "{zone:?}");
    }
}

#[tokio::test]
async fn an_unknown_answer_is_not_reported_as_a_missing_record() {
    let zone = &[
        ("news.shop.example", "fail"),
        ("_dmarc.news.shop.example", "fail"),
    ];
    let results = check(zone, Provider::Ses).await;
    assert_eq!(outcomes(&results), [CheckOutcome::Skipped; 3]);
    assert!(results.iter().all(|it| it.fix.starts_with("set `d")));
}
