//! OpenNebula's API and FireEdge's login as a client that is not ours uses them, and data of a user to look for again.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::chown;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use self::Value::{Bool, Empty, Int, Text};
use crate::http::{self, Answer};
use crate::pod::ONEADMIN;
use crate::random::word;

/// Where clients reach the API.
pub const API: ([u8; 4], u16) = ([127, 0, 0, 1], 2633);
/// Where oned itself listens.
pub const ONED_BEHIND_FILTER: ([u8; 4], u16) = ([127, 0, 0, 1], 12633);
/// The address of FireEdge on this machine.
pub const FIREEDGE: ([u8; 4], u16) = ([127, 0, 0, 1], 2616);
/// Files of a user on the volume: an image file and a hook.
const FILES: [&str; 2] = ["datastores/1/kept", "remotes/hooks/kept"];

/// An argument of an XML-RPC call.
#[derive(Debug, Clone, Copy)]
pub enum Value<'a> {
    /// `i4`
    Int(i64),
    /// `boolean`
    Bool(bool),
    /// `string`
    Text(&'a str),
    /// An empty array.
    Empty,
}

/// Calls a method of the API on this machine. `session` is `user:password`. Returns the answer's text or number; a refusal is
/// an error with the API's own message.
pub fn call(session: &str, method: &str, arguments: &[Value<'_>]) -> Result<String> {
    call_at(API.into(), session, method, arguments)
}

/// The same at another address.
pub fn call_at(address: SocketAddr, session: &str, method: &str, arguments: &[Value<'_>]) -> Result<String> {
    call_within(http::TIMEOUT, address, session, method, arguments)
}

/// The same for a client that does not wait longer.
pub fn call_within(
    timeout: Duration,
    address: SocketAddr,
    session: &str,
    method: &str,
    arguments: &[Value<'_>],
) -> Result<String> {
    let arguments = [Text(session)]
        .iter()
        .chain(arguments)
        .map(encode)
        .collect::<String>();
    let body = format!(
        "<?xml version=\"1.0\"?><methodCall><methodName>{method}</methodName><params>{arguments}</params></methodCall>"
    );
    let headers = [("Content-Type", "text/xml")];
    let answer = http::send_within(timeout, address, "POST", "/RPC2", &headers, &body)
        .and_then(Answer::success)
        .with_context(|| method.to_owned())?;
    let (granted, value) =
        decode(&answer).with_context(|| format!("{method}: not an answer of oned: {answer}"))?;
    ensure!(granted, "{method}: {value}");
    Ok(value)
}

fn encode(value: &Value<'_>) -> String {
    let inner = match value {
        Int(number) => format!("<i4>{number}</i4>"),
        Bool(value) => format!("<boolean>{}</boolean>", i32::from(*value)),
        Text(text) => {
            let text = text
                .replace('&', "&amp;")
                .replace('<', "&lt;")
                .replace('>', "&gt;");
            format!("<string>{text}</string>")
        }
        Empty => "<array><data></data></array>".to_owned(),
    };
    format!("<param><value>{inner}</value></param>")
}

/// Every answer is an array that begins with whether the call was granted, and the value.
fn decode(answer: &str) -> Option<(bool, String)> {
    let (granted, rest) = answer.split_once("<boolean>")?.1.split_once("</boolean>")?;
    let (tag, rest) = rest.split_once("<value><")?.1.split_once('>')?;
    let value = rest.split_once(&format!("</{tag}>"))?.0;
    let value = value
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&amp;", "&");
    Some((granted.trim() == "1", value))
}

/// Logs in to FireEdge on this machine; returns the session as a request header.
pub fn login(user: &str, password: &str) -> Result<(&'static str, String)> {
    let body = json!({"user": user, "token": password}).to_string();
    let answer = http::post_json(FIREEDGE.into(), "/fireedge/api/auth", &[], &body)?;
    ensure!(
        answer.status == 200,
        "login to FireEdge: HTTP {}: {}",
        answer.status,
        answer.body
    );
    session(&answer)
}

/// Requests FireEdge's list of VMs with a session; returns the HTTP status.
pub fn session_status(session: &(&str, String)) -> Result<u16> {
    Ok(get_from_fireedge(session, "vmpool/info")?.status)
}

/// Requests a path of FireEdge's API, such as `user/info`, with a session.
pub fn get_from_fireedge((header, value): &(&str, String), path: &str) -> Result<Answer> {
    let headers = [(*header, value.as_str())];
    http::send(
        FIREEDGE.into(),
        "GET",
        &format!("/fireedge/api/{path}"),
        &headers,
        "",
    )
}

/// The session in FireEdge's answer to a login, as a request header: a token in the body until 7.2, a cookie since 7.4.
pub fn session(answer: &Answer) -> Result<(&'static str, String)> {
    let mut cookies = answer
        .headers("set-cookie")
        .filter_map(|cookie| cookie.split(';').next());
    if let Some(cookie) = cookies.find(|cookie| cookie.starts_with("FireedgeToken=")) {
        return Ok(("Cookie", cookie.to_owned()));
    }
    let body: serde_json::Value =
        serde_json::from_str(&answer.body).context("FireEdge's answer to the login is not JSON")?;
    let token = body["data"]["token"]
        .as_str()
        .context("FireEdge's answer to the login has neither the cookie FireedgeToken nor a token")?;
    ensure!(token.split('.').count() == 3, "FireEdge's token is not a JWT");
    Ok(("Authorization", format!("Bearer {token}")))
}

/// A user with an encrypted attribute, a host and a VM, which must outlive a fault.
#[derive(Debug, Clone)]
pub struct TestData {
    mark: String,
    user: i64,
    vm: i64,
}

impl TestData {
    /// Creates them by the API.
    pub fn create(session: &str) -> Result<Self> {
        let mark = word(16);
        let user = call(session, "one.user.allocate", &new_user(&mark, &word(24)))?.parse()?;
        // oned encrypts this attribute with one_key.
        let attribute = format!("SSH_PASSPHRASE = \"{mark}\"");
        let update = [Int(user), Text(&attribute), Int(1)];
        call(session, "one.user.update", &update)?;
        call(session, "one.host.allocate", &new_host(&mark))?;
        let vm = allocate_vm(session, &format!("NAME = \"{mark}\"\nMARK = \"{mark}\""))?;
        Ok(Self { mark, user, vm })
    }

    /// Fails unless the API still has all of them.
    pub fn check(&self, session: &str) -> Result<()> {
        for method in ["one.userpool.info", "one.hostpool.info"] {
            let pool = call(session, method, &[])?;
            ensure!(
                pool.contains(&self.mark),
                "{method}: what was created before the fault is missing"
            );
        }
        let user = [Int(self.user), Bool(true)];
        let user = call(session, "one.user.info", &user)?;
        let passphrase = format!("<SSH_PASSPHRASE><![CDATA[{}]]></SSH_PASSPHRASE>", self.mark);
        ensure!(
            user.contains(&passphrase),
            "an encrypted attribute cannot be read"
        );
        let vm = call(session, "one.vm.info", &[Int(self.vm), Bool(false)])?;
        let mark = format!("<MARK><![CDATA[{}]]></MARK>", self.mark);
        ensure!(vm.contains(&mark), "VM {} is not the one of before", self.vm);
        Ok(())
    }

    /// Writes files of a user to the volume.
    pub fn write_files(&self, volume: &Path) -> Result<()> {
        for file in FILES.map(|file| volume.join(file)) {
            fs::create_dir_all(file.parent().context("a file without a folder")?)?;
            fs::write(&file, &self.mark)?;
            chown(&file, Some(ONEADMIN), Some(ONEADMIN))?;
        }
        Ok(())
    }

    /// Fails unless the files are still there.
    pub fn check_files(&self, volume: &Path) -> Result<()> {
        for file in FILES {
            let text = fs::read_to_string(volume.join(file)).unwrap_or_default();
            ensure!(text == self.mark, "{file} is missing on the volume");
        }
        Ok(())
    }
}

/// The arguments of `one.user.allocate` for a user who logs in with a password.
#[must_use]
pub fn new_user<'a>(name: &'a str, password: &'a str) -> [Value<'a>; 4] {
    [Text(name), Text(password), Text("core"), Empty]
}

/// The arguments of `one.host.allocate` for a host with KVM in the default cluster.
#[must_use]
pub fn new_host(name: &str) -> [Value<'_>; 4] {
    [Text(name), Text("kvm"), Text("kvm"), Int(-1)]
}

/// Creates a VM on hold from these lines of a template; returns its id.
pub fn allocate_vm(session: &str, template: &str) -> Result<i64> {
    let template = format!("{template}\nCPU = 1\nMEMORY = 64\n");
    let id = call(session, "one.vm.allocate", &[Text(&template), Bool(true)])?;
    id.parse().with_context(|| format!("id of a VM: {id}"))
}

/// The text of the first element with this name, or an empty text.
#[must_use]
pub fn text<'a>(xml: &'a str, name: &str) -> &'a str {
    let start = xml.split_once(&format!("<{name}>")).unwrap_or_default().1;
    let content = start.split_once(&format!("</{name}>")).unwrap_or_default().0;
    content.trim_start_matches("<![CDATA[").trim_end_matches("]]>")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(granted: u8, value: &str) -> String {
        format!(
            "<methodResponse><params><param><value><array><data><value><boolean>{granted}</boolean></value>\n\
             <value>{value}</value><value><i4>0</i4></value></data></array></value></param></params></methodResponse>"
        )
    }

    #[test]
    fn answers_are_decoded() {
        assert_eq!(decode(&answer(1, "<i4>7</i4>")), Some((true, "7".to_owned())));
        let refusal = answer(0, "<string>no &lt;user&gt;</string>");
        assert_eq!(decode(&refusal), Some((false, "no <user>".to_owned())));
        assert_eq!(decode("<methodResponse><fault/></methodResponse>"), None);
    }

    #[test]
    fn arguments_are_escaped() {
        let encoded = encode(&Text("a<b&c"));
        assert_eq!(
            encoded,
            "<param><value><string>a&lt;b&amp;c</string></value></param>"
        );
    }

    #[test]
    fn a_session_is_a_cookie_or_a_token() {
        let read = |head: &str, body: &str| {
            let head = head.to_owned();
            let body = body.to_owned();
            session(&Answer {
                status: 200,
                head,
                body,
            })
            .ok()
        };
        let token = r#"{"id":200,"data":{"token":"a.b.c"}}"#;
        assert_eq!(
            read("", token),
            Some(("Authorization", "Bearer a.b.c".to_owned()))
        );
        let cookies = "set-cookie: saml=1\r\nSet-Cookie: FireedgeToken=d.e.f; Path=/\r\n";
        assert_eq!(
            read(cookies, token),
            Some(("Cookie", "FireedgeToken=d.e.f".to_owned()))
        );
        assert_eq!(read("set-cookie: saml=1", r#"{"data":{"status":"ok"}}"#), None);
        assert_eq!(read("", r#"{"data":{"token":"no-jwt"}}"#), None);
    }
}
