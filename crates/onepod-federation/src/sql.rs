//! SQL on the database of any zone, through oned's API. Only oneadmin may make these calls.

use one_xmlrpc::{Argument, Client, Error};
use onepod_database::counters::Counters;
use onepod_database::federation::{NOT_SHARED, SHARED_TABLES};
use onepod_os::error::BoxError;

/// The first column of each row. A value must be neither NULL nor XML, which oned does not return as it is.
pub(crate) async fn column(client: &Client, query: &str) -> Result<Vec<String>, Error> {
    let mut values = Vec::new();
    let arguments = [Argument::Text(query)];
    let read = client.elements("one.system.sqlquery", &arguments, |part| {
        let cells = part
            .children
            .into_iter()
            .filter_map(|row| row.children.into_iter().next());
        values.extend(cells.map(|cell| cell.text));
    });
    read.await?;
    Ok(values)
}

/// The values of several expressions without blanks, which one statement reads at the same instant.
pub(crate) async fn words(client: &Client, expressions: &[String]) -> Result<Vec<String>, Error> {
    let query = format!("SELECT CONCAT_WS(' ', {}) AS words", expressions.join(", "));
    let row = column(client, &query).await?.concat();
    Ok(row.split(' ').map(str::to_owned).collect())
}

/// The counters of the shared pools.
pub(crate) async fn shared_counters(client: &Client) -> Result<Counters, BoxError> {
    let query = "SELECT CONCAT(tablename, ' ', last_oid) AS counter FROM pool_control";
    let mut counters = Counters::new();
    for row in column(client, query).await? {
        if let Some((table, last)) = row
            .split_once(' ')
            .filter(|(table, _)| SHARED_TABLES.contains(table))
        {
            counters.insert(table.to_owned(), last.parse()?);
        }
    }
    Ok(counters)
}

/// Executes a statement on the master, which replicates it to all slaves.
pub(crate) async fn replicate(master: &Client, statement: &str) -> Result<(), Error> {
    let arguments = [Argument::Text(statement), Argument::Bool(true)];
    master.execute("one.system.sql", &arguments).await
}

/// An expression for a zone's position in the master's log: the index of its last shared record.
pub(crate) fn position() -> String {
    format!("(SELECT COALESCE(MAX(fed_index), 0) FROM logdb WHERE fed_index < {NOT_SHARED})")
}
