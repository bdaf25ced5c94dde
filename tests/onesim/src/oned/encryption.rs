//! Encrypted attributes: `one_key` is the key, and there is no initialization vector. A value that another key has
//! encrypted is shown as it is.

use aes::Aes256;
use aes::cipher::block_padding::Pkcs7;
use aes::cipher::{BlockModeDecrypt as _, BlockModeEncrypt as _, KeyIvInit as _};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::Oned;
use crate::xml::Element;

const NO_VECTOR: [u8; 16] = [0; 16];

/// Decrypts a value in base64 with the first 32 characters of the key.
pub(super) fn decrypt(value: &str, key: &str, vector: &[u8]) -> Option<String> {
    let sealed = STANDARD.decode(value.trim()).ok()?;
    let cipher = cbc::Decryptor::<Aes256>::new_from_slices(key.as_bytes().get(..32)?, vector).ok()?;
    String::from_utf8(cipher.decrypt_padded_vec::<Pkcs7>(&sealed).ok()?).ok()
}

pub(super) fn encrypt(text: &str, key: &str, vector: &[u8]) -> Option<String> {
    let cipher = cbc::Encryptor::<Aes256>::new_from_slices(key.as_bytes().get(..32)?, vector).ok()?;
    Some(STANDARD.encode(cipher.encrypt_padded_vec::<Pkcs7>(text.as_bytes())))
}

/// Encrypts the attributes of an object's template that oned.conf lists, unless they are encrypted already.
pub(super) fn encrypt_template(oned: &Oned, object: &mut Element) {
    change(oned, object, |value, key| {
        decrypt(value, key, &NO_VECTOR)
            .is_none()
            .then(|| encrypt(value, key, &NO_VECTOR))
            .flatten()
    });
}

pub(super) fn decrypt_template(oned: &Oned, object: &mut Element) {
    change(oned, object, |value, key| decrypt(value, key, &NO_VECTOR));
}

fn change(oned: &Oned, object: &mut Element, new: impl Fn(&str, &str) -> Option<String>) {
    let key = std::fs::read_to_string(oned.place.auth().join("one_key")).unwrap_or_default();
    let list = format!("{}_ENCRYPTED_ATTR", object.name.replace("VMTEMPLATE", "VM"));
    for path in oned.config.all(&list) {
        let mut names = ["TEMPLATE"].into_iter().chain(path.split('/'));
        if let Some(attribute) = names.try_fold(&mut *object, |element, name| element.child_mut(name))
            && let Some(text) = new(&attribute.text, &key)
        {
            attribute.text = text;
        }
    }
}
