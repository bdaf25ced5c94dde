//! The server's greeting and the client's login: "Connection Phase" in the `MySQL` Internals manual.

use std::io;

use mysql_common::constants::CapabilityFlags as Flags;

use super::auth::{CACHING_SHA2, NATIVE};
use super::packet::not_mysql;

const CONNECT_WITH_DB: u32 = Flags::CLIENT_CONNECT_WITH_DB.bits();
const PROTOCOL_41: u32 = Flags::CLIENT_PROTOCOL_41.bits();
const SSL: u32 = Flags::CLIENT_SSL.bits();
const PLUGIN_AUTH: u32 = Flags::CLIENT_PLUGIN_AUTH.bits();
const CONNECT_ATTRS: u32 = Flags::CLIENT_CONNECT_ATTRS.bits();

/// Neither side sees these capabilities of the other, because they change the form of requests and answers: both kinds of compression,
/// result sets without EOF or metadata, query attributes, and further factors of a login.
const HIDDEN: u32 = SSL
    | Flags::CLIENT_COMPRESS.bits()
    | Flags::CLIENT_ZSTD_COMPRESSION_ALGORITHM.bits()
    | Flags::CLIENT_DEPRECATE_EOF.bits()
    | Flags::CLIENT_OPTIONAL_RESULTSET_METADATA.bits()
    | Flags::CLIENT_QUERY_ATTRIBUTES.bits()
    | Flags::MULTI_FACTOR_AUTHENTICATION.bits();

/// The part of a login that is sent before TLS: capabilities, packet size, character set, and unused bytes.
const LOGIN_HEADER: usize = 32;

/// The server's first packet.
#[derive(Debug, Clone)]
pub(crate) struct Greeting {
    /// What a client gets instead.
    pub(crate) for_client: Vec<u8>,
    pub(crate) offers_tls: bool,
    pub(crate) nonce: Vec<u8>,
    /// The plugin of the first response. The server asks for another one if the account needs it.
    pub(crate) plugin: &'static str,
}

impl Greeting {
    pub(crate) fn parse(payload: &[u8]) -> io::Result<Self> {
        let mut rest = Fields(payload);
        let protocol = rest.take::<1>()?;
        let version = rest.text()?;
        let id = rest.take::<4>()?;
        let first_half = rest.take::<8>()?;
        let _filler = rest.take::<1>()?;
        let low = rest.take::<2>()?;
        let state = rest.take::<3>()?;
        let high = rest.take::<2>()?;
        // MariaDB has further capabilities in the last four bytes.
        let _length = rest.take::<1>()?;
        let _reserved = rest.take::<10>()?;
        let second_half = rest.take::<12>()?;
        let is_sha2 = rest
            .0
            .strip_prefix(b"\0")
            .is_some_and(|name| name.starts_with(CACHING_SHA2.as_bytes()));
        let plugin = if is_sha2 { CACHING_SHA2 } else { NATIVE };
        let capabilities = u32::from(u16::from_le_bytes(low)) | u32::from(u16::from_le_bytes(high)) << 16;
        let [first, second, third, fourth] = (capabilities & !HIDDEN).to_le_bytes();
        let fields: [&[u8]; 13] = [
            &protocol,
            version,
            &[0],
            &id,
            &first_half,
            &[0, first, second],
            &state,
            &[third, fourth, 21],
            &[0; 10],
            &second_half,
            &[0],
            plugin.as_bytes(),
            &[0],
        ];
        Ok(Self {
            for_client: fields.concat(),
            offers_tls: capabilities & SSL != 0,
            nonce: [&first_half[..], &second_half].concat(),
            plugin,
        })
    }
}

/// The client's first packet, without its attributes.
#[derive(Debug, Clone)]
pub(crate) struct Login {
    capabilities: u32,
    /// Packet size and character set.
    options: [u8; 5],
    pub(crate) user: Vec<u8>,
    pub(crate) response: Vec<u8>,
    database: Option<Vec<u8>>,
    pub(crate) plugin: String,
}

impl Login {
    /// Whether the sessions of both begin with the same database, character set and protocol.
    pub(crate) fn starts_like(&self, other: &Self) -> bool {
        (self.capabilities, self.options, &self.database)
            == (other.capabilities, other.options, &other.database)
    }

    pub(crate) fn parse(payload: &[u8]) -> io::Result<Self> {
        let mut rest = Fields(payload);
        let capabilities = u32::from_le_bytes(rest.take()?);
        let options = rest.take()?;
        let _reserved = rest.take::<23>()?;
        let user = rest.text()?.to_vec();
        // The plugins of a greeting have short responses, whose length is one byte in every encoding.
        let [length @ ..=250] = rest.take()? else {
            return Err(not_mysql());
        };
        if capabilities & PROTOCOL_41 == 0 {
            return Err(not_mysql());
        }
        let response = rest.bytes(length.into())?.to_vec();
        let mut text_if = |capability| (capabilities & capability != 0).then(|| rest.text()).transpose();
        let database = text_if(CONNECT_WITH_DB)?;
        let plugin = text_if(PLUGIN_AUTH)?;
        Ok(Self {
            capabilities: capabilities & !(HIDDEN | CONNECT_ATTRS) | PLUGIN_AUTH,
            options,
            user,
            response,
            database: database.map(<[u8]>::to_vec),
            plugin: plugin.map_or(NATIVE.into(), String::from_utf8_lossy).into_owned(),
        })
    }

    /// The number of the collation that the client asks for.
    pub(crate) fn collation(&self) -> u8 {
        self.options[4]
    }

    /// Alone, with `is_encrypted`, it asks the server for TLS.
    pub(crate) fn header(&self, is_encrypted: bool) -> Vec<u8> {
        let capabilities = self.capabilities | if is_encrypted { SSL } else { 0 };
        let mut header = [&capabilities.to_le_bytes()[..], &self.options].concat();
        header.resize(LOGIN_HEADER, 0);
        header
    }

    pub(crate) fn payload(&self, is_encrypted: bool) -> Vec<u8> {
        let mut payload = self.header(is_encrypted);
        payload.extend(&self.user);
        payload.extend([0, u8::try_from(self.response.len()).unwrap_or_default()]);
        payload.extend(&self.response);
        for text in self
            .database
            .as_deref()
            .into_iter()
            .chain([self.plugin.as_bytes()])
        {
            payload.extend(text);
            payload.push(0);
        }
        payload
    }
}

/// The rest of a packet.
pub(crate) struct Fields<'a>(pub(crate) &'a [u8]);

impl<'a> Fields<'a> {
    pub(crate) fn take<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        self.bytes(N)?.try_into().map_err(|_| not_mysql())
    }

    pub(crate) fn bytes(&mut self, length: usize) -> io::Result<&'a [u8]> {
        self.0.split_off(..length).ok_or_else(not_mysql)
    }

    /// Up to a NUL.
    pub(crate) fn text(&mut self) -> io::Result<&'a [u8]> {
        let length = self.0.iter().position(|byte| *byte == 0).ok_or_else(not_mysql)?;
        let text = self.bytes(length)?;
        self.take::<1>().map(|_| text)
    }

    /// A value of a row in the text protocol; `None` is NULL.
    pub(crate) fn value(&mut self) -> io::Result<Option<&'a [u8]>> {
        let length = match self.take()? {
            [0xfb] => return Ok(None),
            [0xfc] => u16::from_le_bytes(self.take()?),
            [short @ ..=250] => short.into(),
            _ => return Err(not_mysql()),
        };
        self.bytes(length.into()).map(Some)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::super::packet::server_error;
    use super::*;

    /// Of `MariaDB` 10.11 and `MySQL` 8.0.
    const GREETINGS: [(&[u8], &str); 2] = [
        (
            b"\x0a5.5.5-10.11.19-MariaDB\0\x21\0\0\0randomd8\0\xfe\xff\x2d\x02\0\xff\x81\x15\0\0\0\0\0\0\x1d\0\0\0twelve bytes\0\
              mysql_native_password\0",
            NATIVE,
        ),
        (
            b"\x0a8.0.44\0\x0b\0\0\0randomd8\0\xff\xff\xff\x02\0\xff\xdf\x15\0\0\0\0\0\0\0\0\0\0twelve bytes\0caching_sha2_password\0",
            CACHING_SHA2,
        ),
    ];

    fn login() -> Vec<u8> {
        let capabilities = PROTOCOL_41 | CONNECT_WITH_DB | PLUGIN_AUTH | CONNECT_ATTRS | HIDDEN & !SSL;
        let fields = b"oneadmin\0\x03abcone\0mysql_native_password\0\x04\x01a\x01b";
        [&capabilities.to_le_bytes()[..], &[7; 28], fields].concat()
    }

    #[test]
    fn a_client_sees_the_same_greeting_without_the_offer_of_tls() {
        for (payload, plugin) in GREETINGS {
            let greeting = Greeting::parse(payload).unwrap();
            let seen = Greeting::parse(&greeting.for_client).unwrap();
            assert!(greeting.offers_tls);
            assert!(!seen.offers_tls);
            assert_eq!(greeting.for_client.len(), payload.len());
            assert_eq!(
                (seen.nonce.as_slice(), seen.plugin),
                (&b"randomd8twelve bytes"[..], plugin)
            );
        }
    }

    #[test]
    fn the_server_gets_a_login_without_hidden_capabilities() {
        let login = Login::parse(&login()).unwrap();
        let payload = login.payload(true);
        let capabilities = PROTOCOL_41 | CONNECT_WITH_DB | PLUGIN_AUTH | SSL;
        assert_eq!(payload[..4], capabilities.to_le_bytes());
        assert_eq!(payload[..LOGIN_HEADER], login.header(true));
        assert_eq!(
            payload[LOGIN_HEADER..],
            *b"oneadmin\0\x03abcone\0mysql_native_password\0"
        );
        assert!(Login::parse(&[0; 40]).is_err(), "a client of MySQL 3");
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 5000, rng_seed: RngSeed::Fixed(34), ..ProptestConfig::default() })]

        #[test]
        fn a_damaged_packet_is_refused_or_passed_on_in_a_valid_form(
            sample in 0..3_usize,
            changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..6),
            length in 0..120_usize,
        ) {
            let mut payload = GREETINGS.get(sample).map_or_else(login, |(payload, _)| payload.to_vec());
            for (index, byte) in changes {
                *index.get_mut(&mut payload) = byte;
            }
            payload.truncate(length);
            if let Ok(greeting) = Greeting::parse(&payload) {
                prop_assert_eq!(Greeting::parse(&greeting.for_client)?.for_client, greeting.for_client);
            }
            if let Ok(login) = Login::parse(&payload) {
                prop_assert_eq!(Login::parse(&login.payload(false))?.payload(true), login.payload(true));
            }
            prop_assert!(Fields(&payload).value().map_or(0, |value| value.unwrap_or_default().len()) <= payload.len());
            prop_assert_eq!(server_error(&payload).is_some(), payload.len() >= 3 && payload[0] == 0xff);
        }
    }
}
