//! The login of mysqldump and mysql, as a file: arguments are visible to other processes.

use std::path::Path;

use onepod_settings::MySql;

/// An option file for mysqldump and mysql. `socket` is that of a proxy.
pub(crate) fn option_file(server: &MySql, socket: Option<&Path>) -> String {
    let address = match socket {
        Some(socket) => format!(
            "protocol=socket\nsocket={}",
            quoted(&socket.display().to_string())
        ),
        None => format!(
            "protocol=tcp\nhost={}\nport={}",
            quoted(server.host()),
            server.port()
        ),
    };
    // Since MariaDB 11.4, the clients verify a certificate by default, and so refuse a peer without TLS. TLS is the proxy's job.
    format!(
        "[client]\n{address}\nloose-skip-ssl-verify-server-cert\nuser={}\npassword={}\n",
        quoted(server.user()),
        quoted(server.password().expose())
    )
}

/// Quotes a value for an option file (`MariaDB` documentation, "Configuring MariaDB with Option Files"). The settings accept
/// no line breaks.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', r"\\").replace('"', r#"\""#))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_file_can_hold_every_character() {
        assert_eq!(quoted("a b#c"), "\"a b#c\"");
        assert_eq!(quoted(r#"a"b\c"#), r#""a\"b\\c""#);
    }
}
