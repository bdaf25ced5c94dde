//! Packets of the protocol of `MySQL`, as far as the proxy looks into them.

use std::io::{self, ErrorKind};

use mysql_async::ServerError;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// Capabilities of a server or a client.
const CLIENT_PROTOCOL_41: u16 = 0x200;
const CLIENT_SSL: u16 = 0x800;

/// The part of a client's login that it sends before TLS: capabilities, packet size, character set, and unused bytes.
const LOGIN_HEADER: usize = 32;

/// The longest packet of a login, in bytes. Attributes of the connection can have 64 KiB.
const MAX_LOGIN_PACKET: usize = 1 << 20;

/// The server's first byte of a packet that ends the login.
pub(super) const OK: u8 = 0x00;
pub(super) const ERROR: u8 = 0xff;

/// `CR_CONN_HOST_ERROR`: clients report errors of a connection with it.
const CONNECTION_ERROR: u16 = 2003;

/// The length and the number of a packet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) length: usize,
    pub(super) number: u8,
}

impl Header {
    pub(super) fn bytes(self) -> [u8; 4] {
        let [low, middle, high, ..] = self.length.to_le_bytes();
        [low, middle, high, self.number]
    }
}

#[derive(Debug)]
pub(super) struct Packet {
    pub(super) number: u8,
    pub(super) payload: Vec<u8>,
}

pub(super) async fn read_header(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Header> {
    let mut header = [0; 4];
    stream.read_exact(&mut header).await?;
    let [low, middle, high, number] = header;
    Ok(Header {
        length: usize::from(low) | usize::from(middle) << 8 | usize::from(high) << 16,
        number,
    })
}

pub(super) async fn read_payload(
    stream: &mut (impl AsyncRead + Unpin),
    header: Header,
) -> io::Result<Packet> {
    if header.length > MAX_LOGIN_PACKET {
        return Err(not_mysql());
    }
    let mut payload = vec![0; header.length];
    stream.read_exact(&mut payload).await?;
    Ok(Packet {
        number: header.number,
        payload,
    })
}

pub(super) async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Packet> {
    let header = read_header(stream).await?;
    read_payload(stream, header).await
}

pub(super) async fn write(stream: &mut (impl AsyncWrite + Unpin), packet: &Packet) -> io::Result<()> {
    let header = Header {
        length: packet.payload.len(),
        number: packet.number,
    };
    stream
        .write_all(&[&header.bytes(), packet.payload.as_slice()].concat())
        .await?;
    stream.flush().await
}

/// Removes the offer of TLS from a server's greeting, and returns whether there was one.
pub(super) fn take_offer(greeting: &mut [u8]) -> io::Result<bool> {
    // The protocol's version, the server's version with its end, the connection's id, 8 random bytes and one unused.
    let version = greeting.iter().skip(1).position(|byte| *byte == 0);
    let offset = version.ok_or_else(not_mysql)? + 2 + 4 + 8 + 1;
    let capabilities = greeting.get_mut(offset..).and_then(<[u8]>::first_chunk_mut);
    let capabilities = capabilities.ok_or_else(not_mysql)?;
    let offered = u16::from_le_bytes(*capabilities);
    *capabilities = (offered & !CLIENT_SSL).to_le_bytes();
    Ok(offered & CLIENT_SSL != 0)
}

/// Adds the wish for TLS to a client's login, and returns the part that asks the server for it.
pub(super) fn request_tls(login: &mut [u8]) -> io::Result<Vec<u8>> {
    let capabilities = login.first_chunk_mut().ok_or_else(not_mysql)?;
    let wanted = u16::from_le_bytes(*capabilities);
    if wanted & CLIENT_PROTOCOL_41 == 0 {
        return Err(not_mysql());
    }
    *capabilities = (wanted | CLIENT_SSL).to_le_bytes();
    login
        .get(..LOGIN_HEADER)
        .map(<[u8]>::to_vec)
        .ok_or_else(not_mysql)
}

/// An error as a server sends it; only a client that has sent its login expects a state in it.
pub(super) fn error_packet(message: &str, has_state: bool) -> Vec<u8> {
    let state: &[u8] = if has_state { b"#HY000" } else { b"" };
    [
        &[ERROR],
        &CONNECTION_ERROR.to_le_bytes()[..],
        state,
        message.as_bytes(),
    ]
    .concat()
}

/// The error in a packet of the server, if it is one.
pub(super) fn server_error(payload: &[u8]) -> Option<ServerError> {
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

fn not_mysql() -> io::Error {
    io::Error::new(
        ErrorKind::InvalidData,
        "this is not the protocol of MySQL or MariaDB",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The beginning of the greetings of `MariaDB` 10.11 and `MySQL` 8.0; the capabilities are the two bytes before `ff` and `08`.
    const GREETINGS: [&[u8]; 2] = [
        b"\x0a5.5.5-10.11.19-MariaDB\0\x21\0\0\0randomd8\0\xfe\xff\x2d\x02\0",
        b"\x0a8.0.44\0\x0b\0\0\0randomd8\0\xff\xff\xff\x02\0",
    ];

    #[test]
    fn programs_do_not_see_the_offer_of_tls() {
        for greeting in GREETINGS {
            let mut greeting = greeting.to_vec();
            let before = greeting.clone();
            assert!(take_offer(&mut greeting).unwrap());
            let changed: Vec<_> = (0..greeting.len())
                .filter(|index| greeting[*index] != before[*index])
                .collect();
            assert_eq!(changed.len(), 1);
            assert_eq!(before[changed[0]] ^ greeting[changed[0]], 0x08);
            assert!(!take_offer(&mut greeting).unwrap());
            for length in 0..greeting.len() - 6 {
                assert!(take_offer(&mut greeting[..length].to_vec()).is_err(), "{length}");
            }
        }
    }

    #[test]
    fn the_request_for_tls_is_the_beginning_of_the_login() {
        let mut login = [&0x00a2_0200_u32.to_le_bytes()[..], &[7; 28], b"oneadmin\0"].concat();
        let request = request_tls(&mut login).unwrap();
        assert_eq!(request, login[..LOGIN_HEADER]);
        assert_eq!(request[..4], 0x00a2_0a00_u32.to_le_bytes());
        assert!(request_tls(&mut [0; 40]).is_err(), "a client of MySQL 3");
        assert!(request_tls(&mut login[..20].to_vec()).is_err());
    }

    #[tokio::test]
    async fn a_packet_is_written_as_it_was_read() {
        let wire = [&[3, 0, 0, 9][..], b"abc"].concat();
        let packet = read(&mut &*wire).await.unwrap();
        let mut written = Vec::new();
        write(&mut written, &packet).await.unwrap();
        assert_eq!(written, wire);
        assert!(
            read(&mut &[255, 255, 255, 1][..]).await.is_err(),
            "too long for a login"
        );
    }
}
