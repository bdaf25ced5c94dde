//! Keeps oned from giving the VLAN of a lost network to a new one. The id stays reserved for good, because the administrator may
//! create that network again with this `VLAN_ID`, and oned does not record such an id.

use std::io::Read as _;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::Compression;
use flate2::read::{ZlibDecoder, ZlibEncoder};
use onepod_os::error::BoxError;

use crate::FrontEnd;

const TABLE: &str = "network_vlan_bitmap";
const BITS: usize = 4096;

/// The statement that marks these ids as used, unless they are.
pub(super) async fn reserve(vlans: &[usize], front_end: FrontEnd<'_>) -> Result<Option<String>, BoxError> {
    if vlans.is_empty() {
        return Ok(None);
    }
    let Some(old) = front_end
        .rows
        .select(["id", "map"], TABLE, "id = 0")
        .await?
        .remove(&0)
    else {
        return Ok(None);
    };
    let update = |new| {
        format!(
            "UPDATE {TABLE} SET map = '{new}' WHERE id = 0 AND map = {}",
            front_end.rows.literal(&old)
        )
    };
    Ok(with_bits(&old, vlans)?.map(update))
}

/// A map is a binary number as text, compressed and in Base64 (7.4.0, `include/BitMap.h`).
fn with_bits(map: &str, vlans: &[usize]) -> Result<Option<String>, BoxError> {
    let mut digits = String::new();
    ZlibDecoder::new(&BASE64_STANDARD.decode(map.trim())?[..]).read_to_string(&mut digits)?;
    let old = format!("{digits:0>BITS$}").into_bytes();
    let mut new = old.clone();
    for vlan in vlans.iter().filter(|vlan| **vlan < BITS) {
        new[BITS - 1 - vlan] = b'1';
    }
    let mut compressed = Vec::new();
    ZlibEncoder::new(&new[..], Compression::default()).read_to_end(&mut compressed)?;
    Ok((new != old).then(|| BASE64_STANDARD.encode(compressed)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bits_count_from_the_right() {
        // The text 100.
        let map = "eJwzNDAAAAEmAJI=";
        assert_eq!(with_bits(map, &[2, 70_000]).unwrap(), None);
        let more = with_bits(map, &[0]).unwrap().unwrap();
        assert_eq!(with_bits(&more, &[0, 2]).unwrap(), None);
    }
}
