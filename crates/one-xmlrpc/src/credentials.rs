//! A user's name and password, sent as the first parameter of every call.

use std::fmt;

/// A user's name and password. `Debug` shows only the name.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    user: String,
    password: String,
}

/// Why a name and password cannot be used. Never quotes them.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CredentialsError {
    /// A file without a first line.
    #[error("the first line is empty: it must be user:password")]
    Empty,
    /// A file without a colon in its first line.
    #[error("the first line has no colon: it must be user:password")]
    NoColon,
    /// No name.
    #[error("the user's name is empty")]
    NoUser,
    /// No password.
    #[error("the password is empty")]
    NoPassword,
    /// oned splits the pair at its first colon and would read another name.
    #[error("the user's name contains a colon, which separates name and password")]
    ColonInUser,
    /// Which of the two has a character that XML 1.0 cannot carry, and its code point.
    #[error("{0} contains the character U+{1:04X}, which XML cannot carry")]
    Inexpressible(&'static str, u32),
}

impl Credentials {
    /// Fails when one is empty, the name has a colon, or either has a character that XML cannot carry.
    pub fn new(user: impl Into<String>, password: impl Into<String>) -> Result<Self, CredentialsError> {
        let user = user.into();
        let password = password.into();
        if user.is_empty() {
            return Err(CredentialsError::NoUser);
        }
        if password.is_empty() {
            return Err(CredentialsError::NoPassword);
        }
        if user.contains(':') {
            return Err(CredentialsError::ColonInUser);
        }
        for (field, text) in [("the user's name", &user), ("the password", &password)] {
            if let Some(character) = one_objects::xml::inexpressible(text) {
                return Err(CredentialsError::Inexpressible(field, u32::from(character)));
            }
        }
        Ok(Self { user, password })
    }

    /// Reads the first line of a file such as `one_auth`.
    pub fn from_auth_file(text: &str) -> Result<Self, CredentialsError> {
        let line = text.lines().next().unwrap_or_default().trim_end();
        match line.split_once(':') {
            Some((user, password)) => Self::new(user, password),
            None if line.is_empty() => Err(CredentialsError::Empty),
            None => Err(CredentialsError::NoColon),
        }
    }

    /// The user's name.
    #[must_use]
    pub fn user(&self) -> &str {
        &self.user
    }

    /// oned's name for it is "session": `user:password`.
    pub(crate) fn session(&self) -> String {
        format!("{}:{}", self.user, self.password)
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Credentials({}:redacted)", self.user)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_credentials_that_oned_or_xml_would_read_differently() {
        for (user, password, reason) in [
            ("", "x", "the user's name is empty"),
            ("oneadmin", "", "the password is empty"),
            (
                "a:b",
                "c",
                "the user's name contains a colon, which separates name and password",
            ),
            (
                "oneadmin",
                "a\u{7}b",
                "the password contains the character U+0007, which XML cannot carry",
            ),
        ] {
            assert_eq!(
                Credentials::new(user, password).unwrap_err().to_string(),
                reason,
                "{user:?} {password:?}"
            );
        }
    }

    #[test]
    fn reads_the_first_line_of_a_file() {
        assert_eq!(
            Credentials::from_auth_file("a:b:c\r\nd:e"),
            Credentials::new("a", "b:c")
        );
        assert_eq!(Credentials::from_auth_file("\n"), Err(CredentialsError::Empty));
        assert_eq!(Credentials::from_auth_file("a"), Err(CredentialsError::NoColon));
    }

    #[test]
    fn debug_output_hides_the_password() {
        let credentials = Credentials::new("oneadmin", "s3cret").unwrap();
        assert_eq!(format!("{credentials:?}"), "Credentials(oneadmin:redacted)");
    }
}
