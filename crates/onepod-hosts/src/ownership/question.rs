//! The line with which a host asks a front-end's monitoring port who it is, and the line of the answer. Every host must reach that port,
//! and needs no key for it.

use super::record::{FrontEndId, word};

/// The first word of both lines. monitord itself only logs a message that begins with it.
pub(super) const PREFIX: &str = "ONEPOD";

const MANAGES: &str = "manages";
const RELEASED: &str = "released";

/// What the front-end that has sent the host is doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Looks,
    StandsBack,
    HasTaken,
}

impl Purpose {
    const ALL: [Self; 3] = [Self::Looks, Self::StandsBack, Self::HasTaken];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Looks => "looks",
            Self::StandsBack => "stands-back",
            Self::HasTaken => "has-taken",
        }
    }
}

/// `host.sh` writes it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Question {
    /// The host's id in the database of the front-end that is asked.
    pub(super) host: i32,
    pub(super) purpose: Purpose,
    pub(super) run: String,
    pub(super) sender: FrontEndId,
}

impl Question {
    /// The purpose of a later release counts as a look.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let mut words = line.strip_prefix(PREFIX)?.split_ascii_whitespace();
        let (host, purpose) = (words.next()?.parse().ok()?, words.next()?);
        let known = Purpose::ALL.into_iter().find(|known| known.name() == purpose);
        Some(Self {
            host,
            purpose: known.unwrap_or(Purpose::Looks),
            run: word(words.next()?),
            sender: FrontEndId::parse(&mut words)?,
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reply {
    pub(super) run: String,
    /// False if it has deleted the host, or shares it.
    pub(super) wants_host: bool,
    pub(super) front_end: FrontEndId,
}

impl Reply {
    pub(super) fn parse(line: &str) -> Option<Self> {
        let mut words = line.strip_prefix(PREFIX)?.split_ascii_whitespace();
        Some(Self {
            run: word(words.next()?),
            wants_host: words.next()? != RELEASED,
            front_end: FrontEndId::parse(&mut words)?,
        })
    }

    pub(super) fn line(&self) -> String {
        let Self { run, front_end, .. } = self;
        let relation = if self.wants_host { MANAGES } else { RELEASED };
        let (address, rest) = (&front_end.address, front_end.words_after_address());
        format!("{PREFIX} {run} {relation} {address} {rest}\n")
    }
}
