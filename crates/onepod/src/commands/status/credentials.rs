//! `onepod status --credentials`: reads oneadmin's name and password from the volume. The status of the pod contains no secrets,
//! so this also works while the pod is not running.

use std::net::SocketAddr;
use std::time::Duration;

use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::paths::Paths;
use onepod_settings::auth;

use crate::commands::probe::{self, Check};

/// How long a first start may take to generate the password.
const START_TIMEOUT: Duration = Duration::from_mins(2);

/// The credentials. `docker run --detach` returns before they exist, so this waits for a pod that is starting.
pub(super) async fn after_first_start(paths: &Paths, listen: SocketAddr) -> Result<String, BoxError> {
    if auth::candidates(&paths.one_auth()).is_ok_and(|logins| logins.is_empty()) {
        // If the start does not complete, `shown` says that there is no password yet.
        let _ = probe::wait(Check::Startup, listen, START_TIMEOUT).await;
    }
    shown(paths)
}

fn shown(paths: &Paths) -> Result<String, BoxError> {
    let path = paths.one_auth();
    let logins = auth::candidates(&path)
        .explain(|error| format!("{error}; run this as the pod's user, oneadmin (uid 9869)"))?;
    if logins.is_empty() {
        return fail(format!(
            "{} does not contain name:password yet: it is written before oned starts; `onepod status` shows the progress of the \
             start",
            path.display()
        ));
    }
    let table = |login: &auth::Login| {
        let password = login.password().expose();
        format!("user      {}\npassword  {password}\n", login.name())
    };
    // The password changes in the database first and in the file second. In between, either may be valid.
    let tables: Vec<String> = logins.iter().map(table).collect();
    Ok(tables.join("\nor, because a password change is in progress:\n"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;

    #[test]
    fn prints_the_current_and_a_pending_password() {
        let dir = TempDir::new().unwrap();
        let paths = Paths::new(dir.path());
        let error = shown(&paths).unwrap_err().to_string();
        assert!(error.contains("one_auth"), "{error}");
        assert!(error.contains("onepod status"), "{error}");
        fs::create_dir_all(paths.auth_dir()).unwrap();
        fs::write(paths.one_auth(), "oneadmin:first:half\n").unwrap();
        assert_eq!(
            shown(&paths).unwrap(),
            "user      oneadmin\npassword  first:half\n"
        );
        fs::write(paths.one_auth().with_extension("pending"), "oneadmin:second\n").unwrap();
        insta::assert_snapshot!(shown(&paths).unwrap(), @r"
        user      oneadmin
        password  first:half

        or, because a password change is in progress:
        user      oneadmin
        password  second
        ");
    }
}
