//! What a statement of a dump does, judged by its first words.

use super::script::Text;
use super::table::Definition;
use super::tokens::Tokens;

/// First words of statements about the session, replication, accounts, statistics or plugins. `DROP` is among them because the
/// database is empty.
const WITHOUT_DATA: [&str; 20] = [
    "ANALYZE",
    "BEGIN",
    "CHANGE",
    "COMMIT",
    "DEALLOCATE",
    "DO",
    "DROP",
    "EXECUTE",
    "FLUSH",
    "GRANT",
    "IF",
    "INSTALL",
    "LOCK",
    "PREPARE",
    "RESET",
    "SELECT",
    "START",
    "STOP",
    "UNINSTALL",
    "UNLOCK",
];

/// What a database can have beside tables. OpenNebula creates none of these.
const STORED_OBJECTS: [&str; 7] = [
    "EVENT",
    "FUNCTION",
    "PACKAGE",
    "PROCEDURE",
    "SEQUENCE",
    "TRIGGER",
    "VIEW",
];

/// What belongs to a server.
const SERVER_OBJECTS: [&str; 7] = [
    "DATABASE",
    "LOGFILE",
    "ROLE",
    "SCHEMA",
    "SERVER",
    "TABLESPACE",
    "USER",
];

#[derive(Debug)]
pub(super) enum Statement<'a> {
    Use(String),
    /// The character set of the following statements.
    Names(String),
    /// Saves the SQL mode, as the beginning of a dump does.
    Header,
    /// Restores the SQL mode, as the end of a complete dump does.
    Footer,
    Table(Name, Change<'a>),
    /// Creates one of [`STORED_OBJECTS`], such as `trigger`.
    Object(String, Name),
    /// Changes nothing that an import needs.
    Irrelevant,
    Unknown,
}

#[derive(Debug)]
pub(super) enum Change<'a> {
    Create(Definition<'a>),
    /// What follows the table's name.
    Insert(&'a [u8]),
    /// The same for keys that are added after the rows.
    Alter(&'a [u8]),
}

#[derive(Debug)]
pub(super) struct Name {
    pub(super) database: Option<String>,
    pub(super) name: String,
}

impl<'a> Statement<'a> {
    pub(super) fn parse(text: &'a Text) -> Self {
        match parse(&text.bytes) {
            Some(Self::Table(..)) if text.is_compound => Self::Unknown,
            statement => statement.unwrap_or(Self::Unknown),
        }
    }
}

fn parse(text: &[u8]) -> Option<Statement<'_>> {
    let mut tokens = Tokens::new(text);
    let Some(verb) = tokens.next() else {
        return Some(Statement::Irrelevant);
    };
    // Dumps have no statement about a table in an executable comment, except for stand-ins of views and for DISABLE KEYS.
    let is_conditional = text.starts_with(b"/*");
    if verb.is("USE") {
        Some(Statement::Use(tokens.next()?.name()))
    } else if verb.is("SET") {
        set(tokens)
    } else if verb.is_any(&["INSERT", "REPLACE"]) && !is_conditional {
        for word in ["DELAYED", "IGNORE", "INTO"] {
            tokens.accept(&[word]);
        }
        let name = name(&mut tokens)?;
        Some(Statement::Table(name, Change::Insert(tokens.rest())))
    } else if verb.is_any(&["CREATE", "ALTER"]) {
        tokens.accept(&["OR", "REPLACE"]);
        match tokens.accept(&["TABLE"]) {
            false => object(tokens),
            true if is_conditional => Some(Statement::Irrelevant),
            true if verb.is("CREATE") => {
                let name = name(&mut tokens)?;
                Some(Statement::Table(name, Change::Create(Definition::parse(tokens)?)))
            }
            true => alter_table(tokens),
        }
    } else {
        verb.is_any(&WITHOUT_DATA).then_some(Statement::Irrelevant)
    }
}

fn set(mut tokens: Tokens<'_>) -> Option<Statement<'static>> {
    Some(if tokens.accept(&["NAMES"]) {
        Statement::Names(tokens.next()?.name().to_ascii_lowercase())
    } else if tokens.accept(&["@OLD_SQL_MODE"]) {
        Statement::Header
    } else if tokens.accept(&["SQL_MODE", "=", "@OLD_SQL_MODE"]) {
        Statement::Footer
    } else {
        Statement::Irrelevant
    })
}

fn alter_table(mut tokens: Tokens<'_>) -> Option<Statement<'_>> {
    let name = name(&mut tokens)?;
    let rest = tokens.rest();
    if tokens.accept(&["DISABLE", "KEYS"]) || tokens.accept(&["ENABLE", "KEYS"]) {
        return Some(Statement::Irrelevant);
    }
    // RENAME can move a table into another database.
    (tokens.accept(&["ADD"]) && !tokens.any(|token| token.is("RENAME")))
        .then_some(Statement::Table(name, Change::Alter(rest)))
}

/// The kind of object follows options such as `DEFINER`.
fn object(mut tokens: Tokens<'_>) -> Option<Statement<'static>> {
    let kind = tokens.find(|token| token.is_any(&STORED_OBJECTS) || token.is_any(&SERVER_OBJECTS))?;
    if kind.is_any(&SERVER_OBJECTS) {
        return Some(Statement::Irrelevant);
    }
    tokens.accept(&["BODY"]);
    Some(Statement::Object(
        kind.name().to_ascii_lowercase(),
        name(&mut tokens)?,
    ))
}

fn name(tokens: &mut Tokens<'_>) -> Option<Name> {
    tokens.accept(&["IF", "NOT", "EXISTS"]);
    let mut database = None;
    let mut name = tokens.next()?.name();
    if tokens.accept(&["."]) {
        database = Some(name);
        name = tokens.next()?.name();
    }
    Some(Name { database, name })
}
