//! Tells oned's own writes and lookups from those that oneadmin sends through oned (`one.system.sql` and `sqlquery`). Pure.
//!
//! Both arrive on the same sessions. oned's statements name OpenNebula's tables, and consist of columns, literals and a few keywords
//! (7.4.0), so any other form is oneadmin's. The API filter announces the rest. oned's read of a record in `logdb` joins two tables,
//! and counts as oneadmin's.

/// The tables of OpenNebula 7.4.0. A fault test compares the list with the tables that the image's oned creates.
const TABLES: &[&str] = &[
    "acl",
    "backupjob_pool",
    "cluster_datastore_relation",
    "cluster_network_relation",
    "cluster_pool",
    "cluster_vnc_bitmap",
    "datastore_pool",
    "db_versioning",
    "document_pool",
    "group_pool",
    "group_quotas",
    "group_vlans",
    "history",
    "hook_log",
    "hook_pool",
    "host_monitoring",
    "host_pool",
    "image_pool",
    "local_db_versioning",
    "logdb",
    "marketplace_pool",
    "marketplaceapp_pool",
    "network_pool",
    "network_vlan_bitmap",
    "plan_pool",
    "pool_control",
    "schedaction_pool",
    "secgroup_pool",
    "system_attributes",
    "template_pool",
    "user_pool",
    "user_quotas",
    "vdc_pool",
    "vm_monitoring",
    "vm_pool",
    "vm_showback",
    "vmgroup_pool",
    "vn_template_pool",
    "vrouter_pool",
    "zone_pool",
];

/// The keywords, in oned's spelling.
const WRITE_KEYWORDS: &[&str] = &[
    "INSERT", "REPLACE", "INTO", "VALUES", "UPDATE", "SET", "DELETE", "FROM", "WHERE", "AND", "LIMIT",
];
const LOOKUP_KEYWORDS: &[&str] = &[
    "SELECT", "FROM", "WHERE", "AND", "and", "OR", "or", "IN", "ORDER", "order", "BY", "by", "ASC", "DESC",
    "LIMIT", "MAX", "MIN", "COUNT", "coalesce",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Author {
    /// oned may ignore a failure.
    Oned,
    /// oned reports a failure to the caller.
    Administrator,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Token {
    BeforeTable,
    Table,
    /// Any other keyword.
    Keyword,
    /// A column or a literal.
    Operand,
    Operator,
    Open,
    Close,
}

impl Author {
    pub(super) fn of(statement: &[u8]) -> Self {
        use Token::{BeforeTable, Close, Keyword, Open, Operand, Operator, Table};

        let words = spaced_words(statement);
        let keywords = if words.starts_with("SELECT ") {
            LOOKUP_KEYWORDS
        } else {
            WRITE_KEYWORDS
        };
        let mut previous = Keyword;
        let mut has_table = false;
        for word in words.split_ascii_whitespace() {
            let token = match word {
                "FROM" | "INTO" | "UPDATE" if keywords.contains(&word) => BeforeTable,
                _ if keywords.contains(&word) => Keyword,
                _ if previous == BeforeTable && TABLES.contains(&word) => Table,
                "(" => Open,
                ")" => Close,
                "," | "=" | "<" | ">" | "!" | "-" | "+" | "*" => Operator,
                _ if word.bytes().all(is_of_word) => Operand,
                _ => return Self::Administrator,
            };
            match (previous, token) {
                (BeforeTable, Table) => has_table = true,
                // Another table, a function, or a keyword that oned does not use.
                (BeforeTable, _)
                | (Table, Operand | Operator)
                | (Operand, Operand | Open)
                | (Close, Operand) => {
                    return Self::Administrator;
                }
                _ => {}
            }
            previous = token;
        }
        if has_table && !has_row_as_value(&words) {
            Self::Oned
        } else {
            Self::Administrator
        }
    }
}

/// oned has a list in parentheses only in an insertion, after `IN`, and for `coalesce`.
fn has_row_as_value(words: &str) -> bool {
    let inserts = words.starts_with("INSERT ") || words.starts_with("REPLACE ");
    let mut may_be_list = Vec::new();
    let mut previous = "";
    for word in words.split_ascii_whitespace() {
        match word {
            "(" => {
                may_be_list.push(inserts && may_be_list.is_empty() || ["IN", "coalesce"].contains(&previous));
            }
            ")" => _ = may_be_list.pop(),
            "," if may_be_list.last() == Some(&false) => return true,
            _ => {}
        }
        previous = word;
    }
    false
}

/// The statement with blanks around each sign, and with a number in the place of each text, because texts are those of users.
fn spaced_words(statement: &[u8]) -> String {
    let mut words = String::new();
    let mut is_quoted = false;
    let mut bytes = statement.iter().copied();
    while let Some(byte) = bytes.next() {
        match (byte, is_quoted) {
            (b'\\', true) => drop(bytes.next()),
            // A doubled quote within a text only makes the number longer.
            (b'\'', _) => {
                is_quoted = !is_quoted;
                words.push('0');
            }
            (_, true) => {}
            (_, false) if is_of_word(byte) => words.push(byte.into()),
            (_, false) => words.extend([' ', byte.into(), ' ']),
        }
    }
    words
}

fn is_of_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"_.".contains(&byte)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_of_a_user_hides_a_statement_of_oned() {
        for statement in [
            r"UPDATE vm_pool SET name = 'é\' f(@x); \\', body = 'a''b', uid = -1 WHERE oid = 7",
            "REPLACE INTO vm_showback (vmid, year, month, body) VALUES (1,2026,1,''),(2,2026,1,'')",
            "INSERT INTO acl (oid, userset) VALUES (1,8589934593)",
            "DELETE FROM logdb WHERE applied = '1' AND fed_index != 1 AND log_index < 9 LIMIT 100",
            "SELECT coalesce(MAX(exeid), -1), COUNT(*) FROM hook_log WHERE hkid = 0",
            "SELECT oid FROM vm_pool WHERE ( uid = 2 OR other_u = 1 ) order by 1 ASC",
        ] {
            assert_eq!(Author::of(statement.as_bytes()), Author::Oned, "{statement}");
        }
    }

    #[test]
    fn whatever_oned_does_not_write_is_the_administrators() {
        for statement in [
            "UPDATE vms_pool SET uid = 0",
            "UPDATE mysql.user SET host = ''",
            "UPDATE vm_pool, typo SET uid = 0",
            "UPDATE vm_pool SET name = typo(name)",
            "UPDATE vm_pool SET name = @@typo",
            "UPDATE vm_pool SET name = 'a' COLLATE typo",
            "UPDATE vm_pool SET uid = (SELECT MAX(uid) FROM vm_pool)",
            "DELETE FROM vm_pool WHERE name REGEXP '('",
            "SELECT oid FROM vm_pool WHERE oid IN (SELECT 1 FROM mysql.user)",
            "SELECT oid FROM vm_pool INTO OUTFILE '/tmp/x'",
            "delete from typo",
            "DELETE FROM vm_pool WHERE oid = (77,78)",
            "SELECT oid FROM vm_pool WHERE (oid, uid) = 1",
        ] {
            assert_eq!(
                Author::of(statement.as_bytes()),
                Author::Administrator,
                "{statement}"
            );
        }
    }
}
