//! Reads the public half of ECDSA keys whose secret number begins with zero bytes, which the library refuses.
//!
//! OpenSSH leaves such bytes out (RFC 4251, section 5: mpint), which concerns one key in 256 on the curves of 256 and 384 bits and
//! half of the keys on 521 bits; the library requires all bytes. The format is described in OpenSSH's PROTOCOL.key.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ssh_key::PublicKey;

/// The public key with its comment, if a short number is all that the private key lacks.
pub(super) fn public_key(pem: &str) -> Option<PublicKey> {
    let text = pem.trim().strip_prefix("-----BEGIN OPENSSH PRIVATE KEY-----")?;
    let text = text.strip_suffix("-----END OPENSSH PRIVATE KEY-----")?;
    let key = STANDARD
        .decode(text.split_whitespace().collect::<String>())
        .ok()?;
    let mut rest = key.strip_prefix(b"openssh-key-v1\0")?;
    let [cipher, _derivation, _options] = strings(&mut rest)?;
    let (_count, mut rest) = rest.split_at_checked(4)?;
    let [public, private] = strings(&mut rest)?;
    let (_checks, mut rest) = private.split_at_checked(8)?;
    let [_kind, curve, _point, number, comment] = strings(&mut rest)?;
    let size = match curve {
        b"nistp256" => 32,
        b"nistp384" => 48,
        b"nistp521" => 66,
        _ => return None,
    };
    if cipher != b"none" || number.len() >= size {
        return None;
    }
    let mut public = PublicKey::from_bytes(public).ok()?;
    public.set_comment(String::from_utf8_lossy(comment));
    Some(public)
}

/// Takes strings, each of which is preceded by its length.
fn strings<'a, const N: usize>(rest: &mut &'a [u8]) -> Option<[&'a [u8]; N]> {
    let mut strings = [&[][..]; N];
    for string in &mut strings {
        let (length, after) = rest.split_first_chunk()?;
        let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
        (*string, *rest) = after.split_at_checked(length)?;
    }
    Some(strings)
}
