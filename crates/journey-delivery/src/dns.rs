//! Reads TXT records from the operator's or the system's name server.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use ring::rand::SystemRandom;
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, TYPE};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

use crate::limits::DNS_TIMEOUT;

const DNS_PORT: u16 = 53;
const RESOLVER_FILE: &str = "/etc/resolv.conf";

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The first name server of the system.
pub(crate) fn system_server() -> Option<SocketAddr> {
    let config = resolv_conf::Config::parse(std::fs::read(RESOLVER_FILE).ok()?).ok()?;
    Some((IpAddr::from(config.nameservers.first()?), DNS_PORT).into())
}

/// The TXT records of a name, which are none if the name does not exist.
pub(crate) async fn txt_records(server: SocketAddr, name: &str) -> Result<Vec<String>, String> {
    match timeout(DNS_TIMEOUT, query(server, name)).await {
        Ok(records) => records.map_err(|error| format!("the name server {server} failed: {error}")),
        Err(_) => Err(format!("the name server {server} did not answer")),
    }
}

async fn query(server: SocketAddr, name: &str) -> Result<Vec<String>, Error> {
    let random = ring::rand::generate(&SystemRandom::new()).map_err(|_| "no random number")?;
    let mut packet = Packet::new_query(u16::from_be_bytes(random.expose()));
    packet.set_flags(PacketFlag::RECURSION_DESIRED);
    let question = Question::new(Name::new(name)?, TYPE::TXT.into(), CLASS::IN.into(), false);
    packet.questions.push(question);
    let request = packet.build_bytes_vec()?;
    let mut response = over_udp(server, &request).await?;
    if simple_dns::header_buffer::has_flags(&response, PacketFlag::TRUNCATION)? {
        response = over_tcp(server, &request).await?;
    }
    let response = Packet::parse(&response)?;
    if response.id() != packet.id() {
        return Err("it answered another query".into());
    }
    if !matches!(response.rcode(), RCODE::NoError | RCODE::NameError) {
        return Err(format!("{:?}", response.rcode()).into());
    }
    let texts = response.answers.into_iter().filter_map(|answer| {
        let RData::TXT(text) = answer.rdata else {
            return None;
        };
        String::try_from(text).ok()
    });
    Ok(texts.collect())
}

async fn over_udp(server: SocketAddr, request: &[u8]) -> Result<Vec<u8>, Error> {
    let any: IpAddr = match server {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(request).await?;
    let mut response = Vec::with_capacity(u16::MAX.into());
    socket.recv_buf(&mut response).await?;
    Ok(response)
}

async fn over_tcp(server: SocketAddr, request: &[u8]) -> Result<Vec<u8>, Error> {
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(request.len())?.to_be_bytes();
    stream.write_all(&[&length, request].concat()).await?;
    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    Ok(response)
}
