//! Reads single values that come from hosts.

/// Bounds what a host can add to the record and to the output.
const MAX_TEXT_LENGTH: usize = 256;

pub(crate) fn bounded(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_TEXT_LENGTH)].to_owned()
}

pub(crate) fn parse_mac(text: &str) -> Option<u64> {
    let bytes: [&str; 6] = text.split(':').collect::<Vec<_>>().try_into().ok()?;
    bytes.iter().try_fold(0, |mac, byte| {
        Some(mac << 8 | u64::from(u8::from_str_radix(byte, 16).ok()?))
    })
}

pub(crate) fn format_mac(mac: u64) -> String {
    mac.to_be_bytes().map(|byte| format!("{byte:02x}"))[2..].join(":")
}
