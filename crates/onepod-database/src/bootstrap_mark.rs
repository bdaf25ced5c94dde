//! The row that records how far oned's first start on a database has come.

use jiff::Timestamp;

use crate::tables::BOOTSTRAP;

/// How far a bootstrap has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// It has begun on an empty database.
    Begun,
    /// Everything that it creates was seen.
    Complete,
}

impl Mark {
    fn name(self) -> &'static str {
        match self {
            Self::Begun => "begun",
            Self::Complete => "complete",
        }
    }

    pub(crate) fn parse(name: &str) -> Option<Self> {
        [Self::Begun, Self::Complete]
            .into_iter()
            .find(|mark| mark.name() == name)
    }

    /// Statements that write the mark. `prefix` stands before the table's name.
    pub(crate) fn statements(self, prefix: &str) -> [String; 2] {
        [
            format!(
                "CREATE TABLE IF NOT EXISTS {prefix}{BOOTSTRAP} (id INTEGER PRIMARY KEY, state VARCHAR(16), since VARCHAR(40))"
            ),
            format!(
                "REPLACE INTO {prefix}{BOOTSTRAP} (id, state, since) VALUES (1, '{}', '{:.0}')",
                self.name(),
                Timestamp::now()
            ),
        ]
    }
}
