//! The address of oned's XML-RPC server: `http://host:port/RPC2`, or `https://host/RPC2` behind a proxy.

use std::fmt;
use std::str::FromStr;

use hyper::Uri;

const HTTPS_PORT: u16 = 443;

/// The address of oned's XML-RPC server.
///
/// The path defaults to `/RPC2`, the only one that oned serves; the port defaults to 80 or 443, as in any URL. An IPv6
/// address is written in brackets: `http://[fd00::1]:2633/RPC2`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    has_tls: bool,
    host: String,
    port: u16,
    path: String,
}

/// Why a text is not a valid [`Endpoint`]. Never quotes the text, which may carry a password.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum EndpointError {
    /// Not a URL, or one without a host.
    #[error("it must be a URL of the form http://host:port/RPC2")]
    NotAUrl,
    /// Another scheme than `http` and `https`.
    #[error("the scheme must be http or https, and not {0}")]
    Scheme(String),
    /// `user:password@host`
    #[error("the URL must not contain credentials")]
    UserInfo,
    /// Text behind a `?`.
    #[error("the URL must not contain a query (?…)")]
    Query,
}

impl Endpoint {
    /// Whether the scheme is `https`.
    #[must_use]
    pub fn has_tls(&self) -> bool {
        self.has_tls
    }

    /// Without the brackets of an IPv6 address.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The TCP port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// With its leading slash.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }

    /// `host:port` as in a URL and in HTTP's `Host` header, with brackets around an IPv6 address. The default port of
    /// `https` is left out, because some proxies compare the whole header with their host names.
    #[must_use]
    pub fn authority(&self) -> String {
        let host = if self.host.contains(':') {
            format!("[{}]", self.host)
        } else {
            self.host.clone()
        };
        if self.has_tls && self.port == HTTPS_PORT {
            return host;
        }
        format!("{host}:{}", self.port)
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.has_tls { "https" } else { "http" };
        write!(f, "{scheme}://{}{}", self.authority(), self.path)
    }
}

impl FromStr for Endpoint {
    type Err = EndpointError;

    fn from_str(text: &str) -> Result<Self, EndpointError> {
        let uri: Uri = text.trim().parse().map_err(|_| EndpointError::NotAUrl)?;
        let has_tls = match uri.scheme_str() {
            Some("http") => false,
            Some("https") => true,
            Some(other) => return Err(EndpointError::Scheme(other.to_owned())),
            None => return Err(EndpointError::NotAUrl),
        };
        let authority = uri.authority().ok_or(EndpointError::NotAUrl)?;
        if authority.as_str().contains('@') {
            return Err(EndpointError::UserInfo);
        }
        if uri.query().is_some() {
            return Err(EndpointError::Query);
        }
        let host = authority.host();
        let host = host
            .strip_prefix('[')
            .and_then(|rest| rest.strip_suffix(']'))
            .unwrap_or(host);
        if host.is_empty() {
            return Err(EndpointError::NotAUrl);
        }
        let port = match authority.port() {
            Some(port) => port.as_u16(),
            // `host:` and `host:99999` have no readable port, but do have a colon after the host.
            None if authority.as_str().len() > authority.host().len() => return Err(EndpointError::NotAUrl),
            None if has_tls => HTTPS_PORT,
            None => 80,
        };
        let path = match uri.path() {
            "" | "/" => "/RPC2".to_owned(),
            path => path.to_owned(),
        };
        Ok(Self {
            has_tls,
            host: host.to_owned(),
            port,
            path,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Endpoint, EndpointError> {
        text.parse()
    }

    #[test]
    fn valid_urls_get_their_port_and_path() {
        struct Case<'a> {
            text: &'a str,
            host: &'a str,
            port: u16,
            authority: &'a str,
        }
        let cases = [
            Case {
                text: "http://127.0.0.1:2633/RPC2",
                host: "127.0.0.1",
                port: 2633,
                authority: "127.0.0.1:2633",
            },
            Case {
                text: "http://one-api:2633",
                host: "one-api",
                port: 2633,
                authority: "one-api:2633",
            },
            Case {
                text: "http://one-api:2633/",
                host: "one-api",
                port: 2633,
                authority: "one-api:2633",
            },
            Case {
                text: " http://one.example/RPC2\n",
                host: "one.example",
                port: 80,
                authority: "one.example:80",
            },
            Case {
                text: "http://[fd00::1]:2633/RPC2",
                host: "fd00::1",
                port: 2633,
                authority: "[fd00::1]:2633",
            },
        ];
        for Case {
            text,
            host,
            port,
            authority,
        } in cases
        {
            let endpoint = parse(text).unwrap();
            assert_eq!((endpoint.host(), endpoint.port()), (host, port), "{text}");
            assert_eq!(endpoint.to_string(), format!("http://{authority}/RPC2"), "{text}");
        }
    }

    #[test]
    fn https_has_its_own_default_port() {
        for (text, port, printed) in [
            ("https://one.example", 443, "https://one.example/RPC2"),
            ("https://[fd00::1]:443/RPC2", 443, "https://[fd00::1]/RPC2"),
            ("https://one:8443/RPC2", 8443, "https://one:8443/RPC2"),
        ] {
            let endpoint = parse(text).unwrap();
            assert_eq!(
                (endpoint.port(), &*endpoint.to_string()),
                (port, printed),
                "{text}"
            );
        }
    }

    #[test]
    fn refuses_urls_that_cannot_work() {
        for (text, error) in [
            ("ftp://one:2633/RPC2", EndpointError::Scheme("ftp".to_owned())),
            ("http://oneadmin:secret@one:2633/RPC2", EndpointError::UserInfo),
            ("http://one:2633/RPC2?x=1", EndpointError::Query),
            ("", EndpointError::NotAUrl),
            ("one", EndpointError::NotAUrl),
            ("one:2633", EndpointError::NotAUrl),
            ("/RPC2", EndpointError::NotAUrl),
            ("http://", EndpointError::NotAUrl),
            ("http://:2633/RPC2", EndpointError::NotAUrl),
            ("http://one:99999/", EndpointError::NotAUrl),
            ("http://one:/RPC2", EndpointError::NotAUrl),
            ("http://fd00::1:2633/", EndpointError::NotAUrl),
        ] {
            assert_eq!(parse(text), Err(error), "{text}");
        }
    }
}
