//! OpenNebula's hooks for failed hosts.
//!
//! Development build 6 fences with the hook `onepod-fencing`. The hook stays in the database, so that a rollback finds it with its
//! administrator's changes. Either the loop or that hook acts: the hook only if it was changed to do something that the loop does not.

use one_xmlrpc::{Client, Object, Pool, fields};

const NAME: &str = "onepod-fencing";
const COMMAND: &str = "/usr/share/onepod/hooks/host_error.rb";

/// That of the vendor's `host_error.rb`, in monitoring intervals.
pub(super) const DEFAULT_PAUSE: u32 = 2;

fields! {
    mod field {
        ID = "ID",
        NAME = "NAME",
        RESOURCE = "TEMPLATE/RESOURCE",
        STATE = "TEMPLATE/STATE",
        COMMAND = "TEMPLATE/COMMAND",
        ARGUMENTS = "TEMPLATE/ARGUMENTS",
    }
}

const HOOKS: Pool = Pool::hooks(field::PATHS);

#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Hook {
    pub(super) id: i32,
    pub(super) name: String,
    pub program: String,
    pub(super) arguments: String,
}

pub async fn for_failed_hosts(client: &Client) -> Result<Vec<Hook>, one_xmlrpc::Error> {
    let mut hooks = Vec::new();
    client
        .objects(&HOOKS, |object| hooks.extend(Hook::read(object)))
        .await?;
    Ok(hooks)
}

impl Hook {
    /// Whether the loop does this hook's work.
    pub fn is_replaced(&self) -> bool {
        self.pause().is_some()
    }

    pub(super) fn is_customized(&self) -> bool {
        (self.name == NAME || self.program == COMMAND) && !self.is_replaced()
    }

    /// `None` unless it is our hook, and only migrates.
    pub(super) fn pause(&self) -> Option<u32> {
        let (mut pause, mut migrates) = (DEFAULT_PAUSE, false);
        let mut words = self.arguments.split([' ', '=']).filter(|word| !word.is_empty());
        while let Some(word) = words.next() {
            match word {
                "$TEMPLATE" | "-f" | "--force" => {}
                "-m" | "--migrate" => migrates = true,
                "-p" | "--pause" => pause = words.next()?.parse().ok()?,
                _ => pause = word.strip_prefix("-p")?.parse().ok()?,
            }
        }
        (migrates && self.program == COMMAND).then_some(pause)
    }

    fn read(object: &Object) -> Option<Self> {
        let text = |field| object.get(field).unwrap_or_default();
        let fits = text(field::RESOURCE).eq_ignore_ascii_case("HOST")
            && text(field::STATE).eq_ignore_ascii_case("ERROR");
        Some(Self {
            id: object.parse(field::ID).filter(|_| fits)?,
            name: text(field::NAME).to_owned(),
            program: object.get(field::COMMAND)?.split(' ').next()?.to_owned(),
            arguments: text(field::ARGUMENTS).to_owned(),
        })
    }
}
