//! Stores the file of `onepod upload` under the names of Sunstone's uploads, so that the same timer removes a leftover.

use std::fs;
use std::io::{self, Read};
use std::time::{Duration, Instant};

use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files::space::Space;
use onepod_os::format::bytes;
use onepod_os::paths::Paths;
use onepod_settings::vendor::keys::MAX_UPLOAD_SIZE;
use tempfile::TempPath;

use super::PARTIAL_SUFFIX;

const CHUNK_BYTES: u64 = 1 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// Fails and leaves nothing unless the input has exactly this size. The file is removed when its path is dropped.
pub fn store(
    input: impl Read,
    size: u64,
    paths: &Paths,
    progress: impl Fn(&str),
) -> Result<TempPath, BoxError> {
    check_size(size, paths)?;
    let name = format!("{:032x}", rand::random::<u128>());
    let mut file = tempfile::Builder::new()
        .prefix(&name)
        .rand_bytes(0)
        .suffix(PARTIAL_SUFFIX)
        .tempfile_in(paths.uploads())?;
    let mut input = input.take(size + 1);
    let (mut received, mut shown) = (0, Instant::now());
    loop {
        let count = io::copy(&mut input.by_ref().take(CHUNK_BYTES), &mut file)
            .explain(|error| format!("cannot store the upload: {error}"))?;
        received += count;
        if count == 0 || shown.elapsed() >= PROGRESS_INTERVAL {
            progress(&format!("received {} of {}", bytes(received), bytes(size)));
            shown = Instant::now();
        }
        if count == 0 {
            break;
        }
    }
    if received > size {
        return Err(format!(
            "expected {size} bytes, but got more: --size is too small, or the file has grown"
        )
        .into());
    }
    if received < size {
        return Err(format!("expected {size} bytes, but got {received}: the connection broke, the file changed, or --size is too large. Upload it again").into());
    }
    // NFS reports a full volume only now.
    file.as_file().sync_all()?;
    let rename = |path: &std::path::Path| fs::rename(file.path(), path);
    Ok(tempfile::Builder::new()
        .prefix(&name)
        .rand_bytes(0)
        .make_in(paths.uploads(), rename)?
        .into_temp_path())
}

fn check_size(size: u64, paths: &Paths) -> Result<(), BoxError> {
    let free = Space::of(&paths.uploads())?.bytes.free;
    let problem = match limit(paths) {
        _ if size == 0 => return Err("the file is empty".into()),
        Some(limit) if size > limit => format!(
            "the limit is {}. Raise uploads.maxSize ({})",
            bytes(limit),
            MAX_UPLOAD_SIZE.name
        ),
        _ if size > free => format!("/var/tmp has {} free. Set a larger uploads.volume", bytes(free)),
        _ => return Ok(()),
    };
    Err(format!("the file has {}, but {problem}", bytes(size)).into())
}

/// Sunstone's limit, for which the pod has requested space.
fn limit(paths: &Paths) -> Option<u64> {
    let text = fs::read_to_string(paths.etc_one().join(MAX_UPLOAD_SIZE.file.path)).ok()?;
    serde_saphyr::from_str::<serde_json::Value>(&text).ok()?[MAX_UPLOAD_SIZE.name].as_u64()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_file_within_the_limit_stays() {
        let folder = tempfile::tempdir().unwrap();
        let paths = Paths::new(folder.path());
        let config = paths.etc_one().join(MAX_UPLOAD_SIZE.file.path);
        fs::create_dir_all(config.parent().unwrap()).unwrap();
        fs::create_dir_all(paths.uploads()).unwrap();
        fs::write(config, "max_upload_file_size: 5\n").unwrap();
        let upload = |size| store(&b"disk"[..], size, &paths, |_| {});

        for (size, words) in [
            (0, "empty"),
            (3, "--size is too small"),
            (5, "but got 4"),
            (6, "uploads.maxSize"),
        ] {
            let error = upload(size).unwrap_err().to_string();
            assert!(error.contains(words), "{error}");
            assert_eq!(fs::read_dir(paths.uploads()).unwrap().count(), 0);
        }
        let file = upload(4).unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"disk");
        assert!(!crate::uploads::find(&paths.uploads()).unwrap()[&*file].is_partial);
    }
}
