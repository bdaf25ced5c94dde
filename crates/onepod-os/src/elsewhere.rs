//! The commands in messages that are not for this front-end's onepod or OpenNebula, each with the machine on which it runs.
//!
//! A message reaches its reader as plain text, through the status or the log, and the command line then adapts its commands to the
//! reader's plugin. It takes a command for this cloud's unless it stands in one of these clauses. So write such a command here, and put
//! the constant into the message. The wording of both is then free.

use std::fmt;

/// What [`Clause::fill`] replaces.
const HOLE: &str = "{}";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Machine {
    /// The front-end of the federation's master.
    Master,
    /// The front-end of the zone that the message is about.
    OtherZone,
    /// The front-end from packages whose cloud moves in.
    OldMachine,
    InitContainer,
    /// For a program that is neither onepod's nor OpenNebula's.
    ThisContainer,
}

/// A part of a sentence that begins with a command between backticks, and ends with words that tell the reader where it runs.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Clause {
    pub machine: Machine,
    text: &'static str,
}

macro_rules! clauses {
    ($($name:ident on $machine:ident: $text:literal,)+) => {
        $(pub const $name: Clause = Clause { machine: Machine::$machine, text: $text };)+

        const ALL: &[Clause] = &[$($name),+];
    };
}

clauses! {
    LINK on Master: "`onepod zone link NAME --address ADDRESS` on the master",
    LINK_ON_OWN_MASTER on Master: "`onepod zone link NAME --address ADDRESS` on this zone's master",
    LINK_PRINTS on Master: "`onepod zone link` prints on the master",
    DELETE_ZONE on Master: "`onezone delete {}` on the master",
    DELETE_ZONE_AND_LINK on Master: "`onezone delete {}` and `onepod zone link NAME --address ADDRESS` on the master",
    DELETE_ZONE_AND_LINK_AS on Master: "`onezone delete {}` and `onepod zone link NAME --address ADDRESS --id {}` on the master",
    STATUS_OF_MASTER on Master: "`onepod status` on the master",
    RESTART_MASTER on Master: "`onepod restart oned` on the master",
    SYNC_SLAVE on OtherZone: "`onepod zone sync` in that zone",
    DUMP on OldMachine: "`onedb backup` on the old machine",
    DUMP_OR_MYSQLDUMP on OldMachine: "`onedb backup` or mysqldump on the old machine",
    DUMP_ONE_DATABASE on OldMachine: "`onedb backup` or `mysqldump NAME` on the old machine",
    SHOW_DOCUMENT on OldMachine: "`onedb show-body document --id ID` on the old machine",
    IMPORT_WILD_GUEST on OldMachine: "`onehost importvm` on the old machine",
    REMOVE_HOST on OldMachine: "`onehost flush NAME` and `onehost delete NAME` on the old machine",
    SAVE_AND_DELETE_HOOK on OldMachine: "`onehook show {}` and run `onehook delete {}` on the old machine",
    HOLD_VM on OldMachine: "`onevm hold ID` on the old machine",
    LAYOUT on InitContainer: "`onepod layout` in an init container",
    FORGET_HOST_KEY on ThisContainer: "`ssh-keygen -R {}` in this container",
}

impl Clause {
    /// The clause with a word for each `{}`.
    pub fn fill(self, words: &[&dyn fmt::Display]) -> String {
        let mut parts = self.text.split(HOLE);
        let mut text = parts.next().unwrap_or_default().to_owned();
        for (word, part) in words.iter().zip(parts) {
            text += &word.to_string();
            text += part;
        }
        text
    }

    /// What follows this clause, if the text begins with it.
    fn strip_from(self, text: &str) -> Option<&str> {
        let mut parts = self.text.split(HOLE);
        let mut rest = text.strip_prefix(parts.next()?)?;
        for part in parts {
            let end_of_word = rest.find([' ', '`'])?;
            rest = rest[end_of_word..].strip_prefix(part)?;
        }
        Some(rest)
    }
}

/// For a clause without a `{}`.
impl fmt::Display for Clause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text)
    }
}

/// If the text begins with a clause: its machine, the clause as it stands there, and the rest.
pub fn split(text: &str) -> Option<(Machine, &str, &str)> {
    ALL.iter().find_map(|clause| {
        let rest = clause.strip_from(text)?;
        Some((clause.machine, &text[..text.len() - rest.len()], rest))
    })
}

#[test]
fn each_clause_is_found_with_its_machine_and_takes_no_command_of_this_cloud() {
    for clause in ALL {
        let filled = clause.fill(&[&100, &"kvm-1.example.org"]);
        let message = format!("{filled}, and `onepod status`");
        assert_eq!(
            split(&message),
            Some((clause.machine, &*filled, ", and `onepod status`"))
        );
        let (commands, _) = filled.rsplit_once('`').unwrap();
        assert_eq!(split(&format!("{commands}`. Then wait")), None, "{filled}");
    }
}
