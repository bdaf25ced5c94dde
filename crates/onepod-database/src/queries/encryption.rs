//! Whether a `one_key` fits to a database: tries it on attributes that oned has encrypted.
//!
//! oned never complains about a wrong key. It shows what it cannot decrypt as it is, and encrypts it a second time when the object
//! changes (7.0.2 to 7.4.0, `src/common/Attribute.cc`).

use aes::Aes256;
use aes::cipher::block_padding::Pkcs7;
use aes::cipher::{BlockModeDecrypt as _, KeyIvInit as _};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use cbc::Decryptor;
use one_objects::xml;
use oned_conf::Document;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::vendor::keys::{self, Key};
use onepod_settings::{Secret, Settings};

use crate::connection::query;

/// The setting in oned.conf for the encrypted attributes of a kind of object, and the table of these objects.
const KINDS: [(Key, &str); 8] = [
    (keys::CLUSTER_ENCRYPTED, "cluster_pool"),
    (keys::DATASTORE_ENCRYPTED, "datastore_pool"),
    (keys::DOCUMENT_ENCRYPTED, "document_pool"),
    (keys::HOST_ENCRYPTED, "host_pool"),
    (keys::IMAGE_ENCRYPTED, "image_pool"),
    (keys::USER_ENCRYPTED, "user_pool"),
    (keys::VM_ENCRYPTED, "vm_pool"),
    (keys::VNET_ENCRYPTED, "network_pool"),
];

/// How many objects are tried for each attribute. All have the same key.
const SAMPLES: u32 = 10;

/// The length of a block of AES, in bytes.
const BLOCK: usize = 16;

/// How many encrypted values a key was tried on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Trial {
    pub values: usize,
    /// Those that it decrypts.
    pub readable: usize,
}

impl Trial {
    /// A wrong key decrypts a few values by chance, and a value that is not encrypted can look like one that is.
    pub fn key_fits(self) -> bool {
        self.readable * 2 >= self.values
    }
}

/// Tries the key on some values of each attribute that oned.conf names.
pub async fn try_key(key: &Secret, settings: &Settings, paths: &Paths) -> Result<Trial, String> {
    // A standby has no copy of the image's configuration yet.
    let path = Some(paths.oned_conf())
        .filter(|path| path.exists())
        .unwrap_or_else(|| paths.pristine_etc().join("oned.conf"));
    let text = files::read(&path).map_err(|error| error.to_string())?;
    let configuration = Document::parse(text.unwrap_or_default())
        .map_err(|error| format!("cannot parse {}: {error}", path.display()))?;
    let mut trial = Trial::default();
    for (kind, table) in KINDS {
        for attribute in configuration.get_all(kind.name) {
            // `CONTEXT/PASSWORD` is PASSWORD in the vector CONTEXT.
            let name = attribute.rsplit('/').next().unwrap_or_default();
            let query = format!(
                "SELECT body, '' FROM {table} WHERE body LIKE '%<{name}><![CDATA[%' ORDER BY oid DESC LIMIT {SAMPLES}"
            );
            for (body, _) in query::pairs(&query, settings, paths).await? {
                for value in encrypted_values(&body, name) {
                    trial.values += 1;
                    trial.readable += usize::from(is_readable(&value, key));
                }
            }
        }
    }
    Ok(trial)
}

/// What the elements of this name contain at any depth, if it can be encrypted. A damaged object is no sample.
fn encrypted_values(body: &str, name: &str) -> Vec<Vec<u8>> {
    let Ok(document) = xml::Document::parse(body) else {
        return Vec::new();
    };
    let elements = document.elements().filter(|element| element.name() == name);
    elements
        .filter_map(|element| STANDARD.decode(element.text()).ok())
        .filter(|bytes| !bytes.is_empty() && bytes.len().is_multiple_of(BLOCK))
        .collect()
}

/// Decrypts as oned does: AES-256-CBC with the first 32 characters of the key and no initialization vector (7.4.0,
/// `src/common/NebulaUtil.cc`).
fn is_readable(value: &[u8], key: &Secret) -> bool {
    let Some(key) = key.expose().as_bytes().get(..32) else {
        return false;
    };
    let Ok(cipher) = Decryptor::<Aes256>::new_from_slices(key, &[0; BLOCK]) else {
        return false;
    };
    let plain = cipher.decrypt_padded_vec::<Pkcs7>(value);
    plain.is_ok_and(|plain| String::from_utf8(plain).is_ok())
}

#[cfg(test)]
mod tests {
    use aes::cipher::BlockModeEncrypt as _;

    use super::*;

    const KEY: &str = "0f343b0931126a20f133d67c2b018a3b0f343b0931126a20f133d67c2b018a3b";

    fn encrypted(text: &str) -> String {
        let cipher = cbc::Encryptor::<Aes256>::new_from_slices(&KEY.as_bytes()[..32], &[0; BLOCK]).unwrap();
        STANDARD.encode(cipher.encrypt_padded_vec::<Pkcs7>(text.as_bytes()))
    }

    #[test]
    fn finds_encrypted_values_and_reads_them_with_the_right_key_only() {
        let body = format!(
            "<T><A><![CDATA[{}]]></A><A><![CDATA[in clear]]></A><B><![CDATA[{}]]></B><A><![CDATA[]]></A></T>",
            encrypted("secret"),
            encrypted("other")
        );
        let values = encrypted_values(&body, "A");
        assert_eq!(values.len(), 1);
        assert!(is_readable(&values[0], &Secret::new(KEY)));
        assert!(!is_readable(&values[0], &Secret::new(KEY.replace('0', "1"))));
        assert!(!is_readable(&values[0], &Secret::new("short")));
    }

    #[test]
    fn most_values_decide() {
        for (values, readable, fits) in [
            (0, 0, true),
            (1, 1, true),
            (1, 0, false),
            (5, 4, true),
            (20, 1, false),
        ] {
            assert_eq!(
                Trial { values, readable }.key_fits(),
                fits,
                "{readable} of {values}"
            );
        }
    }
}
