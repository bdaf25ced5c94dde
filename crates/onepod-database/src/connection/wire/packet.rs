//! Packets of the protocol of `MySQL`, as far as the proxy looks into them.

use std::io::{self, ErrorKind};

use mysql_async::ServerError;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// A packet of this length continues in the next one.
const MAX_LENGTH: usize = 0xff_ffff;

/// The first byte of a server's packet.
pub(crate) const OK: u8 = 0x00;
pub(crate) const EOF: u8 = 0xfe;
pub(crate) const ERROR: u8 = 0xff;

/// The first byte of a request.
pub(crate) const QUIT: u8 = 0x01;
pub(crate) const INIT_DB: u8 = 0x02;
pub(crate) const QUERY: u8 = 0x03;
pub(crate) const PING: u8 = 0x0e;

/// `CR_CONN_HOST_ERROR`: clients report errors of a connection with it.
pub(crate) const CONNECTION_ERROR: u16 = 2003;

#[derive(Debug)]
pub(crate) struct Packet {
    pub(crate) number: u8,
    pub(crate) payload: Vec<u8>,
}

impl Packet {
    pub(crate) fn continues(&self) -> bool {
        self.payload.len() == MAX_LENGTH
    }
}

pub(crate) async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Packet> {
    let mut header = [0; 4];
    stream.read_exact(&mut header).await?;
    let mut payload = Vec::new();
    read_payload(stream, header, &mut payload).await?;
    let [.., number] = header;
    Ok(Packet { number, payload })
}

/// Appends a packet with its header to `bytes`, and returns its payload.
pub(crate) async fn read_onto<'a>(
    stream: &mut (impl AsyncRead + Unpin),
    bytes: &'a mut Vec<u8>,
) -> io::Result<&'a [u8]> {
    let mut header = [0; 4];
    stream.read_exact(&mut header).await?;
    bytes.extend(header);
    let start = bytes.len();
    read_payload(stream, header, bytes).await?;
    Ok(&bytes[start..])
}

async fn read_payload(
    stream: &mut (impl AsyncRead + Unpin),
    [low, middle, high, _]: [u8; 4],
    bytes: &mut Vec<u8>,
) -> io::Result<()> {
    let start = bytes.len();
    let length = usize::from(low) | usize::from(middle) << 8 | usize::from(high) << 16;
    bytes.resize(start + length, 0);
    stream.read_exact(&mut bytes[start..]).await.map(drop)
}

pub(crate) fn encode(number: u8, payload: &[u8]) -> Vec<u8> {
    let [low, middle, high, ..] = payload.len().to_le_bytes();
    [&[low, middle, high, number], payload].concat()
}

pub(crate) async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    number: u8,
    payload: &[u8],
) -> io::Result<()> {
    stream.write_all(&encode(number, payload)).await?;
    stream.flush().await
}

/// What a packet of an answer is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Ok,
    Error,
    Row,
    Other,
}

/// How far the answer to a statement has come. A result set has columns and rows, each followed by EOF.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Answer {
    #[default]
    Awaited,
    Columns,
    Rows,
    /// A row continues in the next packet, which can begin with any byte.
    LongRow,
    Complete,
}

impl Answer {
    pub(crate) fn next(&mut self, payload: &[u8]) -> Part {
        let is_eof = payload.first() == Some(&EOF) && payload.len() < 9;
        let after_row = if payload.len() == MAX_LENGTH {
            Self::LongRow
        } else {
            Self::Rows
        };
        let (next, part) = match (*self, payload) {
            (Self::LongRow, _) => (after_row, Part::Other),
            (_, [ERROR, ..]) => (Self::Complete, Part::Error),
            (Self::Awaited, [OK | EOF, ..]) => (Self::Complete, Part::Ok),
            (Self::Columns, _) if is_eof => (Self::Rows, Part::Other),
            (Self::Awaited | Self::Columns, _) => (Self::Columns, Part::Other),
            (Self::Rows, _) if !is_eof => (after_row, Part::Row),
            (Self::Rows | Self::Complete, _) => (Self::Complete, Part::Other),
        };
        *self = next;
        part
    }

    pub(crate) fn is_complete(self) -> bool {
        self == Self::Complete
    }
}

/// An error as a server sends it; only a client that has sent its login expects a state in it.
pub(crate) fn error_packet(code: u16, state: Option<&str>, message: &str) -> Vec<u8> {
    let state = state.map_or_default(|state| format!("#{state}"));
    [
        &[ERROR],
        &code.to_le_bytes()[..],
        state.as_bytes(),
        message.as_bytes(),
    ]
    .concat()
}

/// The error in a packet of the server, if it is one.
pub(crate) fn server_error(payload: &[u8]) -> Option<ServerError> {
    let [ERROR, low, high, text @ ..] = payload else {
        return None;
    };
    let (state, message) = text
        .strip_prefix(b"#")
        .and_then(|text| text.split_at_checked(5))
        .unwrap_or((b"", text));
    Some(ServerError {
        code: u16::from_le_bytes([*low, *high]),
        message: String::from_utf8_lossy(message).into_owned(),
        state: String::from_utf8_lossy(state).into_owned(),
    })
}

pub(crate) fn not_mysql() -> io::Error {
    io::Error::new(
        ErrorKind::InvalidData,
        "this is not the protocol of MySQL or MariaDB",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_packet_is_written_as_it_was_read() {
        let wire = [&[3, 0, 0, 9][..], b"abc"].concat();
        let packet = read(&mut &*wire).await.unwrap();
        assert_eq!(encode(packet.number, &packet.payload), wire);
    }

    #[test]
    fn an_answer_ends_with_its_last_packet() {
        let eof = &[EOF, 0, 0, 2, 0][..];
        let long = vec![EOF; MAX_LENGTH];
        let answers: [&[&[u8]]; 6] = [
            &[&[OK, 1, 0]],
            &[&[ERROR, 1, 2]],
            &[&[1], b"column", eof, eof],
            // An empty text begins with the same byte as OK.
            &[&[1], b"column", eof, &[0], b"\x01a", eof],
            &[&[1], b"column", eof, b"\x01a", &[ERROR, 1, 2]],
            &[&[1], b"column", eof, &long, &[ERROR], &long, &[], eof],
        ];
        for packets in answers {
            let mut answer = Answer::default();
            for payload in packets {
                assert!(!answer.is_complete());
                answer.next(payload);
            }
            assert!(answer.is_complete());
        }
    }
}
