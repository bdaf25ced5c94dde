//! Who makes a call. A session is `USER:PASSWORD`, or `SERVER:USER[:GROUP]:TOKEN` if a service such as Sunstone acts for a user. A
//! password can have colons too, so only oned can tell the two forms apart.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use one_objects::user::is_server_driver;
use one_objects::xml::Element;
use sha2::{Digest as _, Sha256};

use crate::call::Failure;
use crate::oned::Oned;

/// The id of the user oneadmin, and that of its group.
const ONEADMIN: i64 = 0;

/// In `one.user.info`, the id that stands for the caller. As the group of a login token, it stands for all groups of its user.
const ITSELF: i64 = -1;

/// A service keeps a session for many calls, and each question costs about as much as a small call.
const REMEMBERED_FOR: Duration = Duration::from_mins(1);
const MAX_REMEMBERED: usize = 1024;

/// A user whose session oned has accepted.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    id: i64,
    pub(crate) name: String,
    groups: Vec<i64>,
    /// The one group to which the session is limited.
    pub(crate) scope: Option<i64>,
}

impl Caller {
    /// Fails like the call itself if oned does not accept the session.
    pub(crate) async fn ask(oned: &Oned, session: &str) -> Result<Self, Failure> {
        Ok(Self::new(&oned.info("user", session, ITSELF).await?, session))
    }

    fn new(user: &Element, session: &str) -> Self {
        let name = user.text_at("NAME");
        let (login, secret) = session.split_once(':').unwrap_or_default();
        let mut tokens = user.children.iter().filter(|child| child.name == "LOGIN_TOKEN");
        let scope = match tokens.find(|token| token.text_at("TOKEN") == secret) {
            Some(token) => token.number("EGID"),
            None if login == name && !is_server_driver(user.text_at("AUTH_DRIVER")) => None,
            None => Delegation::of(session).map(|delegation| delegation.group),
        };
        let groups = user.children_at("GROUPS").iter();
        Self {
            id: user.number("ID").unwrap_or(ITSELF),
            name: name.to_owned(),
            groups: groups.filter_map(|id| id.text.trim().parse().ok()).collect(),
            scope: scope.filter(|group| *group != ITSELF),
        }
    }

    pub(crate) fn is_oneadmin(&self) -> bool {
        self.id == ONEADMIN
    }

    /// As oned decides it (`RequestAttributes::is_admin`).
    pub(crate) fn is_administrator(&self) -> bool {
        self.is_oneadmin()
            || self
                .scope
                .map_or(self.is_member_of(ONEADMIN), |group| group == ONEADMIN)
    }

    pub(crate) fn is_member_of(&self, group: i64) -> bool {
        self.groups.contains(&group)
    }
}

/// The parts of a session that oned reads as `SERVER:USER:GROUP:TOKEN`, if its first name is that of a server.
pub(crate) struct Delegation<'a> {
    pub(crate) server: &'a str,
    pub(crate) group: i64,
    pub(crate) token: &'a str,
}

impl<'a> Delegation<'a> {
    pub(crate) fn of(session: &'a str) -> Option<Self> {
        let mut parts = session.splitn(4, ':');
        let (server, _user, group, token) = (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
        let group = group.trim().parse().ok()?;
        Some(Self { server, group, token })
    }
}

/// The first name of a session. Without a colon, the whole session may be a password.
pub(crate) fn login_name(session: &str) -> &str {
    session.split_once(':').unwrap_or_default().0
}

/// The callers of recent sessions, by the digest of the session.
#[derive(Debug, Default)]
pub(crate) struct Remembered(Mutex<HashMap<[u8; 32], (Instant, Caller)>>);

impl Remembered {
    /// The caller of this session within the last minute, or else the result of `ask`.
    pub(crate) async fn get_or(
        &self,
        session: &str,
        ask: impl Future<Output = Result<Caller, Failure>>,
    ) -> Result<Caller, Failure> {
        let callers = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let digest = Sha256::digest(session).into();
        let known = callers().get(&digest).cloned();
        if let Some((_, caller)) = known.filter(|(since, _)| since.elapsed() < REMEMBERED_FOR) {
            return Ok(caller);
        }
        let caller = ask.await?;
        let mut callers = callers();
        if callers.len() >= MAX_REMEMBERED {
            callers.clear();
        }
        callers.insert(digest, (Instant::now(), caller.clone()));
        Ok(caller)
    }
}

#[test]
fn a_session_that_is_limited_to_a_tenants_group_is_no_administrators() {
    let user = Element::parse(
        "<USER><ID>5</ID><GROUPS><ID>0</ID><ID>100</ID></GROUPS><NAME>ada</NAME><AUTH_DRIVER>core</AUTH_DRIVER>\
         <LOGIN_TOKEN><TOKEN>whole</TOKEN><EGID>-1</EGID></LOGIN_TOKEN>\
         <LOGIN_TOKEN><TOKEN>limited</TOKEN><EGID>100</EGID></LOGIN_TOKEN></USER>",
    );
    let user = user.unwrap();
    for (session, is_administrator) in [
        ("ada:password", true),
        ("ada:pass:100:word", true),
        ("ada:whole", true),
        ("ada:limited", false),
        ("serveradmin:ada:token", true),
        ("serveradmin:ada:0:token", true),
        ("serveradmin:ada:100:token", false),
    ] {
        assert_eq!(
            Caller::new(&user, session).is_administrator(),
            is_administrator,
            "{session}"
        );
    }
}
