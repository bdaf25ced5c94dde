//! The encodings in which programs write a secret: as it is, as its digest, and escaped for JSON, XML, URLs, shells, SQL and HTTP.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use sha2::{Digest as _, Sha256};

use crate::format;

/// The minimum length of a part of Base64. A shorter one could be part of another text.
const MIN_BASE64: usize = 8;

/// Every encoding of a secret that is replaced.
pub(super) fn encodings(secret: &str) -> BTreeSet<Vec<u8>> {
    let json_forms = json(secret);
    let nested_json: Vec<String> = json_forms.iter().flat_map(|form| json(form)).collect();
    [secret.to_owned()]
        .into_iter()
        .chain(json_forms)
        .chain(nested_json)
        .chain(xml(secret))
        .chain(url(secret))
        .chain(quoted(secret))
        .chain(digests(secret))
        .map(String::into_bytes)
        .chain(base64(secret.as_bytes()))
        .collect()
}

/// The database has the SHA-256 of a password. The first half of serveradmin's is the key of all its tokens (`server_cipher_auth.rb`, 7.4.0).
fn digests(secret: &str) -> [String; 2] {
    let digest = Sha256::digest(secret);
    [format::hexadecimal(&digest), format::hexadecimal(&digest[..16])]
}

/// Replaces the characters for which `escape` returns a text.
fn escaped(text: &str, escape: impl Fn(char) -> Option<String>) -> String {
    text.chars()
        .map(|char| escape(char).unwrap_or_else(|| char.to_string()))
        .collect()
}

/// Strings of JSON and JavaScript, with the escapes that they need and with those that some programs add.
fn json(text: &str) -> [String; 5] {
    let unicode = |char: char| -> String {
        let units = char.encode_utf16(&mut [0; 2]).to_vec();
        let units = units.iter().map(|unit| format!("\\u{unit:04x}"));
        units.collect::<Vec<_>>().concat()
    };
    let with = |extra: &dyn Fn(char) -> bool| {
        escaped(text, |char| match char {
            '"' | '\\' => Some(format!("\\{char}")),
            '/' if extra('/') => Some("\\/".to_owned()),
            char => extra(char).then(|| unicode(char)),
        })
    };
    [
        with(&|_| false),
        // Go and Rails escape what HTML could misread.
        with(&|char| matches!(char, '<' | '>' | '&')),
        with(&|char| matches!(char, '<' | '>' | '&' | '\'')),
        // Python and Ruby escape what is not ASCII, PHP the slash.
        with(&|char| !char.is_ascii()),
        with(&|char| char == '/'),
    ]
}

/// Text and attributes of XML and HTML. Not every program escapes quotes, and there are several escapes for them.
fn xml(text: &str) -> Vec<String> {
    let text = text.replace('&', "&amp;").replace('<', "&lt;");
    let mut forms = vec![text.clone()];
    let text = text.replace('>', "&gt;");
    for quote in ["\"", "&quot;", "&#34;"] {
        for apostrophe in ["'", "&apos;", "&#39;", "&#x27;", "&#039;"] {
            forms.push(text.replace('"', quote).replace('\'', apostrophe));
        }
    }
    forms
}

/// Parts of URLs and forms. Libraries differ in what they leave as it is, in the case of the digits, and in the space.
fn url(text: &str) -> Vec<String> {
    let mut forms = Vec::new();
    for unreserved in [
        "-._~",
        "-._*",
        "-._~*",
        "-_.!~*'()",
        "-_.~!*'();/?:@&=+$,#",
        "-._",
        "",
    ] {
        for uppercase in [true, false] {
            let encoded = escaped(text, |char| {
                if char.is_ascii_alphanumeric() || unreserved.contains(char) {
                    return None;
                }
                let bytes = char.encode_utf8(&mut [0; 4]).as_bytes().to_vec();
                let upper = bytes.iter().map(|byte| format!("%{byte:02X}"));
                let upper = upper.collect::<Vec<_>>().concat();
                Some(if uppercase { upper } else { upper.to_lowercase() })
            });
            forms.push(encoded.replace("%20", "+"));
            forms.push(encoded);
        }
    }
    forms
}

/// Words of shells, and literals of Ruby, Python and SQL.
fn quoted(text: &str) -> [String; 14] {
    let backslash =
        |escape: &dyn Fn(char) -> bool| escaped(text, |char| escape(char).then(|| format!("\\{char}")));
    let only = |special: &'static str| backslash(&|char| special.contains(char));
    let all_but = |plain: &'static str| {
        backslash(&|char| char.is_ascii() && !char.is_ascii_alphanumeric() && !plain.contains(char))
    };
    [
        // Double quotes of a shell, and both spellings in single quotes.
        only("\"\\$`"),
        text.replace('\'', "'\\''"),
        text.replace('\'', "'\"'\"'"),
        // Without quotes: Ruby's Shellwords, bash's %q, Rust's and Python's libraries.
        all_but("_-.,:+/@"),
        all_but("_-.,:+/@%="),
        all_but("_-.,:+/@%=#~"),
        all_but("_-./"),
        // Ruby's inspect, Python's repr, oned.conf, SQL.
        only("\"\\")
            .replace("#{", "\\#{")
            .replace("#$", "\\#$")
            .replace("#@", "\\#@"),
        only("'\\"),
        only("\""),
        only("'"),
        only("'\"\\"),
        text.replace('\'', "''"),
        text.replace('"', "\"\""),
    ]
}

/// Base64 in both alphabets, for each of the three positions at which the secret can start in the encoded text. Each form has only
/// the characters that depend on the secret alone.
fn base64(secret: &[u8]) -> Vec<Vec<u8>> {
    let mut forms = Vec::new();
    for before in 0..3 {
        let text = [&vec![0; before], secret].concat();
        // A character encodes six bits.
        let start = (before * 8).div_ceil(6);
        let end = text.len() * 8 / 6;
        for engine in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
            let encoded = engine.encode(&text);
            let part = encoded.get(start..end).filter(|part| part.len() >= MIN_BASE64);
            forms.extend(part.map(|part| part.as_bytes().to_owned()));
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::{STANDARD, URL_SAFE};
    use proptest::prelude::*;

    use crate::log::redact::Redactor;

    fn redact(secret: &str, text: &str) -> String {
        let mut redactor = Redactor::default();
        redactor.add([secret.to_owned()]);
        String::from_utf8_lossy(&redactor.redact(text.as_bytes())).into_owned()
    }

    #[test]
    fn replaces_the_encodings_of_common_programs() {
        for encoded in [
            // JSON: serde, JavaScript; Go; Python; PHP.
            r#"a'b\"c<d&e/f $g+h\\i%ä"#,
            r#"a'b\"c\u003cd\u0026e/f $g+h\\i%ä"#,
            r#"a'b\"c<d&e/f $g+h\\i%\u00e4"#,
            r#"a'b\"c<d&e\/f $g+h\\i%ä"#,
            // XML: text, attribute, Ruby's CGI.escapeHTML, Python's html.escape.
            r#"a'b"c&lt;d&amp;e/f $g+h\i%ä"#,
            r"a'b&quot;c&lt;d&amp;e/f $g+h\i%ä",
            r"a&#39;b&quot;c&lt;d&amp;e/f $g+h\i%ä",
            r"a&#x27;b&quot;c&lt;d&amp;e/f $g+h\i%ä",
            // URLs: CGI.escape, ERB's url_encode, encodeURIComponent, curl in lower case.
            "a%27b%22c%3Cd%26e%2Ff+%24g%2Bh%5Ci%25%C3%A4",
            "a%27b%22c%3Cd%26e%2Ff%20%24g%2Bh%5Ci%25%C3%A4",
            "a'b%22c%3Cd%26e%2Ff%20%24g%2Bh%5Ci%25%C3%A4",
            "a%27b%22c%3cd%26e%2ff%20%24g%2bh%5ci%25%c3%a4",
            // Shells.
            r#"a'\''b"c<d&e/f $g+h\i%ä"#,
            r#"a'"'"'b"c<d&e/f $g+h\i%ä"#,
            r#"a'b\"c<d&e/f \$g+h\\i%ä"#,
            r#"a\'b\"c\<d\&e/f\ \$g+h\\i\%ä"#,
            r#"a\'b\"c\<d\&e/f\ \$g+h\\i%ä"#,
            // SQL.
            r#"a''b"c<d&e/f $g+h\i%ä"#,
            r#"a\'b\"c<d&e/f $g+h\\i%ä"#,
        ] {
            let redacted = redact("a'b\"c<d&e/f $g+h\\i%ä", &format!("x={encoded};"));
            assert_eq!(redacted, "x=(secret);", "{encoded}");
        }
    }

    #[test]
    fn replaces_the_digest_and_the_key_in_it() {
        let digest = "f52fbd32b2b3b86ff88ef6c490628285f482af15ddcb29541f94bcf526a3f6c7";
        assert_eq!(
            redact("hunter2", &format!("{digest} {}", &digest[..32])),
            "(secret) (secret)"
        );
    }

    proptest! {
        #[test]
        fn replaces_base64_at_every_position(
            before in "[ -~]{0,5}", secret in "[!-~]{12,40}", after in "[ -~]{0,5}"
        ) {
            let text = format!("{before}{secret}{after}");
            for engine in [STANDARD, URL_SAFE] {
                let encoded = engine.encode(&text);
                let redacted = redact(&secret, &encoded);
                prop_assert!(redacted.contains("(secret)"), "{encoded} became {redacted}");
                // At most two characters at each end mix bits of the secret with others.
                let rest = redacted.len() - "(secret)".len();
                prop_assert!(rest <= (before.len() + after.len()) * 4 / 3 + 8, "{redacted}");
            }
        }

        #[test]
        fn replaces_json_and_json_inside_json(secret in "[ -~]{8,30}") {
            let json = serde_json::to_string(&secret).unwrap();
            prop_assert_eq!(redact(&secret, &format!("[{json}]")), "[\"(secret)\"]");
            let twice = serde_json::to_string(&json).unwrap();
            prop_assert!(redact(&secret, &twice).contains("(secret)"));
        }
    }
}
