//! From YAML to a declaration that is checked as far as that is possible without OpenNebula.

use super::{Declaration, Invalid, read, tolerated, validate};

impl Declaration {
    /// Reads the key `cloud` of a YAML document. `secret` gets the name and the key of a `secretKeyRef`, and its error is a clause.
    pub fn parse(yaml: &str, secret: &dyn Fn(&str, &str) -> Result<String, String>) -> Result<Self, Invalid> {
        let (mut declaration, mut problems) = read::document(yaml, secret);
        tolerated::check(&mut declaration);
        let mut further = validate::all(&declaration);
        further.retain(|new| problems.iter().all(|known| known.path != new.path));
        problems.append(&mut further);
        if problems.is_empty() {
            Ok(declaration)
        } else {
            Err(Invalid(problems))
        }
    }

    /// What can be read of a document, whatever its mistakes.
    pub(crate) fn outline(yaml: &str) -> Self {
        let (declaration, _problems) = read::document(yaml, &|_, _| Ok("unknown".to_owned()));
        declaration
    }
}
