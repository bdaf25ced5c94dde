//! A vulnerability database for Trivy with only planted vulnerabilities, in bbolt's file format (`internal/common` of
//! go.etcd.io/bbolt). Trivy's own database has to be downloaded.

use std::path::Path;

use anyhow::Result;
use serde_json::{Value, json};

use crate::files;

const PAGE_SIZE: usize = 4096;
/// Bytes of the header of a page, of an element and of a bucket.
const HEADER: usize = 16;
const LEAF: u16 = 2;
const META: u16 = 4;

/// Writes the database into a cache of Trivy. Every version of the gem and the node module `planted` has a CRITICAL vulnerability,
/// and every version of the distribution's `package` a HIGH one without a fix.
pub(crate) fn write(cache: &Path, package: &str) -> Result<()> {
    let dir = &cache.join("db");
    let unfixed = json!({package: {"CVE-2026-0002": "{}"}});
    let advisory = json!({"planted": {"CVE-2026-0001": "{\"VulnerableVersions\": [\">= 0\"]}"}});
    let source = "{\"ID\": \"ghsa\", \"Name\": \"planted\", \"URL\": \"https://example.org\"}";
    let buckets = json!({
        "data-source": {"npm::planted": source, "rubygems::planted": source},
        "debian 12": unfixed,
        "debian 13": unfixed,
        "npm::planted": advisory,
        "rubygems::planted": advisory,
        "ubuntu 24.04": unfixed,
        "vulnerability": {
            "CVE-2026-0001": "{\"Title\": \"planted\", \"Severity\": \"CRITICAL\"}",
            "CVE-2026-0002": "{\"Title\": \"planted\", \"Severity\": \"HIGH\"}",
        },
    });
    // Page 1 would be an older copy of page 0.
    let mut file = meta();
    file.resize(2 * PAGE_SIZE, 0);
    file.extend(leaf(2, &buckets));
    file.resize(3 * PAGE_SIZE, 0);
    let metadata =
        json!({"Version": 2, "UpdatedAt": "2026-01-01T00:00:00Z", "NextUpdate": "2100-01-01T00:00:00Z"});
    files::write(&dir.join("trivy.db"), file)?;
    files::write(&dir.join("metadata.json"), metadata.to_string())
}

fn header(id: u64, flags: u16, count: usize) -> Vec<u8> {
    let count = u16::try_from(count).unwrap_or_default();
    [
        &id.to_le_bytes()[..],
        &flags.to_le_bytes(),
        &count.to_le_bytes(),
        &[0; 4],
    ]
    .concat()
}

/// The root bucket is page 2 of 3, and there is no list of free pages. The checksum is FNV-1a.
fn meta() -> Vec<u8> {
    let numbers = [0xED0C_DAED_u32, 2, 4096, 0].map(u32::to_le_bytes).concat();
    let meta = [numbers, [2, 0, u64::MAX, 3, 0].map(u64::to_le_bytes).concat()].concat();
    let sum = meta.iter().fold(0xCBF2_9CE4_8422_2325_u64, |sum, byte| {
        (sum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01B3)
    });
    [header(0, META, 0), meta, sum.to_le_bytes().to_vec()].concat()
}

/// A page of sorted keys with their values. The value of a nested bucket is a header and a page.
fn leaf(id: u64, bucket: &Value) -> Vec<u8> {
    let entries: Vec<_> = bucket.as_object().into_iter().flatten().collect();
    let mut elements = Vec::new();
    let mut data = Vec::new();
    for (number, (key, value)) in entries.iter().enumerate() {
        let (is_bucket, value) = match value.as_str() {
            Some(text) => (0, text.as_bytes().to_vec()),
            None => (1, [vec![0; HEADER], leaf(0, value)].concat()),
        };
        let position = HEADER * (entries.len() - number) + data.len();
        for word in [is_bucket, position, key.len(), value.len()] {
            elements.extend(u32::try_from(word).unwrap_or_default().to_le_bytes());
        }
        data.extend([key.as_bytes(), &value].concat());
    }
    [header(id, LEAF, entries.len()), elements, data].concat()
}
