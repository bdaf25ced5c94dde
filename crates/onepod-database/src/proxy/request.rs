//! A command of oned, kept whole so that the proxy can send it again.

use std::io;

use tokio::io::{AsyncRead, AsyncWriteExt as _};

use super::statement::StatementKind;
use crate::connection::mysql::code;
use crate::connection::wire::packet::{self, Answer, Packet, error_packet, read};
use crate::connection::wire::session::Session;

/// All packets of a command, as they are sent.
pub(super) struct Request {
    bytes: Vec<u8>,
    /// That of the first packet of the answer.
    next_number: u8,
}

impl Request {
    pub(super) async fn read(client: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut bytes = Vec::new();
        loop {
            let packet = read(client).await?;
            bytes.append(&mut packet::encode(packet.number, &packet.payload));
            if !packet.continues() {
                let next_number = packet.number.wrapping_add(1);
                return Ok(Self { bytes, next_number });
            }
        }
    }

    pub(super) fn payload(&self) -> &[u8] {
        self.bytes.get(4..).unwrap_or_default()
    }

    /// An answer of one packet that the server has not sent.
    pub(super) fn answer(&self, payload: Vec<u8>) -> Vec<Packet> {
        let number = self.next_number;
        vec![Packet { number, payload }]
    }

    /// Returns the first packet of the answer. For a lookup it returns all.
    pub(super) async fn send(&self, session: &mut Session, kind: StatementKind) -> io::Result<Vec<Packet>> {
        if self.payload().len() >= session.max_request {
            // The server would close the connection, possibly before its error can be read.
            let text = "Got a packet bigger than 'max_allowed_packet' bytes";
            return Ok(self.answer(error_packet(code::PACKET_TOO_LARGE, Some("08S01"), text)));
        }
        session.stream.write_all(&self.bytes).await?;
        session.stream.flush().await?;
        let mut packets = Vec::new();
        let mut answer = Answer::default();
        loop {
            let packet = read(&mut session.stream).await?;
            answer.next(&packet.payload);
            packets.push(packet);
            if answer.is_complete() || !kind.is_read_whole() {
                return Ok(packets);
            }
        }
    }
}
