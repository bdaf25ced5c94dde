//! Finds out whether the row that a repeated `INSERT` collides with is that of its own earlier attempt. Pure.

use std::str;

/// A query that counts the rows with the values of this statement. `None` unless it inserts one row into named columns, as all of oned's
/// do (7.0.2 to 7.4.0).
pub(super) fn count_own_rows(statement: &[u8]) -> Option<Vec<u8>> {
    const VALUES: &[u8] = b") VALUES (";
    let rest = statement.trim_ascii().strip_prefix(b"INSERT INTO ")?;
    let end = rest.windows(VALUES.len()).position(|window| window == VALUES)?;
    let (table, columns) = str::from_utf8(rest.get(..end)?).ok()?.split_once('(')?;
    let columns: Vec<&str> = columns.split(',').map(str::trim).collect();
    let values = split_row(rest.get(end + VALUES.len()..)?).filter(|row| row.len() == columns.len())?;
    // The other columns repeat parts of the body, and the server may have shortened them or converted them to JSON.
    let has_body = columns.contains(&"body");
    let conditions: Vec<Vec<u8>> = (columns.iter().zip(values).enumerate())
        .filter(|(index, (column, _))| !has_body || *index == 0 || **column == "body")
        .map(|(_, (column, value))| [column.as_bytes(), b" <=> ", value].concat())
        .collect();
    let select = format!("SELECT COUNT(*) FROM {} WHERE ", table.trim());
    Some([select.into_bytes(), conditions.join(&b" AND "[..])].concat())
}

/// The literals before the parenthesis that ends the statement.
fn split_row(row: &[u8]) -> Option<Vec<&[u8]>> {
    let mut values = Vec::new();
    let mut start = 0;
    let mut is_quoted = false;
    let mut bytes = row.iter().enumerate();
    while let Some((index, byte)) = bytes.next() {
        match (byte, is_quoted) {
            (b'\\', true) => drop(bytes.next()),
            (b'\'', _) => is_quoted = !is_quoted,
            (b',' | b')', false) => {
                values.push(row.get(start..index)?);
                start = index + 1;
                if *byte == b')' {
                    return matches!(row.get(start..)?, b"" | b";").then_some(values);
                }
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_insert_of_one_row_has_a_query() {
        for (statement, expected) in [
            // An object is compared by its id and its body.
            (
                r"INSERT INTO vm_pool (oid, name, body, body_json) VALUES (7,'a'', \\','<V>\'), (</V>','{}')",
                Some(r"SELECT COUNT(*) FROM vm_pool WHERE oid <=> 7 AND body <=> '<V>\'), (</V>'"),
            ),
            // A row without a body is compared whole.
            (
                "INSERT INTO cluster_datastore_relation (cid, oid) VALUES (0,101)",
                Some("SELECT COUNT(*) FROM cluster_datastore_relation WHERE cid <=> 0 AND oid <=> 101"),
            ),
            ("UPDATE t SET a = ') VALUES ('", None),
            ("INSERT INTO t VALUES (1)", None),
            ("INSERT INTO t (a) VALUES (1), (2)", None),
            ("INSERT INTO t (a, b) VALUES (NOW(), 2)", None),
            ("INSERT INTO t (a) VALUES ('1)", None),
        ] {
            let query = count_own_rows(statement.as_bytes()).map(|query| String::from_utf8(query).unwrap());
            assert_eq!(query.as_deref(), expected, "{statement}");
        }
    }
}
