//! The termination message of the container, which Kubernetes shows to everybody who can read the pod.

use std::io::Write as _;
use std::path::Path;

use onepod_os::files::regular;
use onepod_os::files::regular::Links;
use onepod_os::log::visible::visible;
use onepod_settings::helm;
use rustix::fs::OFlags;

/// Kubernetes' default `terminationMessagePath`.
const TERMINATION_LOG: &str = "dev/termination-log";
/// The kubelet keeps only the end of a longer file, and with it not the headline.
const MAX_BYTES: usize = 4096;
const CUT: &str = "…\nThe log has the rest.";

/// Writes the message, if the file exists: outside of Kubernetes it does not.
pub(crate) fn write(root: &Path, message: &str) {
    let path = root.join(TERMINATION_LOG);
    if let Ok(mut file) = regular::open_with(&path, Links::Follow, OFlags::WRONLY) {
        let message = helm::annotate(message);
        let _ = file
            .set_len(0)
            .and_then(|()| file.write_all(shortened(&visible(&message)).as_bytes()));
    }
}

fn shortened(message: &str) -> String {
    if message.len() <= MAX_BYTES {
        return message.to_owned();
    }
    let (start, _) = message.split_at(message.floor_char_boundary(MAX_BYTES - CUT.len()));
    format!("{start}{CUT}")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;

    #[test]
    fn writes_only_an_existing_file() {
        let root = TempDir::new().unwrap();
        write(root.path(), "nobody reads this");
        assert!(!root.path().join("dev").exists());
        fs::create_dir(root.path().join("dev")).unwrap();
        fs::write(root.path().join(TERMINATION_LOG), "an earlier and longer one").unwrap();
        write(root.path(), "the last");
        assert_eq!(
            fs::read_to_string(root.path().join(TERMINATION_LOG)).unwrap(),
            "the last"
        );
    }

    #[test]
    fn a_long_message_keeps_its_headline() {
        let root = TempDir::new().unwrap();
        fs::create_dir(root.path().join("dev")).unwrap();
        let file = root.path().join(TERMINATION_LOG);
        fs::write(&file, "").unwrap();
        for headline in ["59 errors", "159 errors"] {
            write(root.path(), &format!("{headline}\n{}", "é".repeat(MAX_BYTES)));
            let text = fs::read_to_string(&file).unwrap();
            assert!(text.starts_with(headline), "{text}");
            assert!(text.ends_with(CUT), "{text}");
            assert!(text.len() <= MAX_BYTES);
        }
    }
}
