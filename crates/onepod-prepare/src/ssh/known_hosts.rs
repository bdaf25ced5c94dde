//! `known_hosts`: host keys that the settings pin, followed by those that the SSH client has learned. Pure.
//!
//! The client accepts any of the keys of a host, so a learned line that contradicts a pinned one is removed. The format is that
//! of `sshd(8)`, `SSH_KNOWN_HOSTS FILE FORMAT`. Two names that are both hashed cannot be compared.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha1::{Digest as _, Sha1};

// Files on existing volumes contain these two lines.
const BEGIN: &str = "# onepod: host keys that are pinned, written anew at each start";
const END: &str = "# onepod: what follows was learned or is yours, and is kept";

/// The new file, and the lines that were removed from the old one.
#[derive(Debug)]
pub(super) struct Merged {
    pub(super) text: String,
    pub(super) displaced: Vec<String>,
}

/// Puts the pinned lines before the learned lines of a file.
pub(super) fn merge(file: &str, pinned: &str) -> Merged {
    let pinned: Vec<&str> = pinned.lines().filter(|line| !line.trim().is_empty()).collect();
    let pins: Vec<Line<'_>> = pinned.iter().filter_map(|line| Line::parse(line)).collect();
    let is_displaced = |line: &&str| Line::parse(line).is_some_and(|line| line.contradicts(&pins));
    let (displaced, mut lines): (Vec<_>, Vec<_>) = learned(file).into_iter().partition(is_displaced);
    if !pinned.is_empty() {
        lines = [&[BEGIN][..], &pinned, &[END], &lines].concat();
    }
    Merged {
        text: lines.iter().map(|line| format!("{line}\n")).collect(),
        displaced: displaced.into_iter().map(str::to_owned).collect(),
    }
}

/// The lines of a file without those that an earlier start pinned. If the end of that block is missing, all lines stay.
fn learned(file: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = file.lines().collect();
    let begin = lines.iter().position(|line| *line == BEGIN);
    let end = lines.iter().position(|line| *line == END);
    match (begin, end) {
        (Some(begin), Some(end)) if begin < end => drop(lines.drain(begin..=end)),
        _ => lines.retain(|line| ![BEGIN, END].contains(line)),
    }
    lines
}

/// A line with the key of a host. Lines with a marker (authorities, revoked keys) do not bind a host to one key.
struct Line<'a> {
    hosts: &'a str,
    key: [&'a str; 2],
}

impl<'a> Line<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let mut words = line.split_ascii_whitespace();
        let hosts = words.next().filter(|hosts| !hosts.starts_with(['#', '@']))?;
        Some(Self {
            hosts,
            key: [words.next()?, words.next()?],
        })
    }

    /// Whether pinned lines name one of these hosts, but none of them has this key.
    fn contradicts(&self, pins: &[Self]) -> bool {
        let mut same_host = pins.iter().filter(|pin| pin.shares_host(self)).peekable();
        same_host.peek().is_some() && same_host.all(|pin| pin.key != self.key)
    }

    fn shares_host(&self, other: &Self) -> bool {
        self.names().any(|name| covers(other.hosts, name))
            || other.names().any(|name| covers(self.hosts, name))
            || self.hosts == other.hosts
    }

    /// The hosts that are named without patterns or hashes.
    fn names(&self) -> impl Iterator<Item = &'a str> {
        self.hosts
            .split(',')
            .filter(|name| !name.starts_with(['|', '!']) && !name.contains(['*', '?']))
    }
}

/// Whether a list of patterns covers a host: one matches, and none with `!` does.
fn covers(patterns: &str, host: &str) -> bool {
    if let Some(hashed) = patterns.strip_prefix("|1|") {
        return is_hash_of(hashed, host);
    }
    let (forbidden, allowed): (Vec<&str>, Vec<&str>) =
        patterns.split(',').partition(|pattern| pattern.starts_with('!'));
    let host = host.to_ascii_lowercase();
    let hit = |pattern: &str| matches(pattern.to_ascii_lowercase().as_bytes(), host.as_bytes());
    allowed.into_iter().any(hit)
        && !forbidden
            .into_iter()
            .any(|pattern| hit(pattern.trim_start_matches('!')))
}

/// Matches `*` and `?` in a time proportional to the product of the lengths: the file's patterns are not trusted.
fn matches(pattern: &[u8], text: &[u8]) -> bool {
    let mut at = 0;
    let mut position = 0;
    // The position after the last `*`, and where the text that it has matched so far ends.
    let mut star: Option<(usize, usize)> = None;
    while let Some(have) = text.get(position) {
        match pattern.get(at) {
            Some(b'*') => {
                at += 1;
                star = Some((at, position));
            }
            Some(want) if *want == b'?' || want == have => {
                at += 1;
                position += 1;
            }
            _ => {
                let Some((after, end)) = &mut star else {
                    return false;
                };
                *end += 1;
                at = *after;
                position = *end;
            }
        }
    }
    pattern.iter().skip(at).all(|byte| *byte == b'*')
}

/// Whether `SALT|HASH` is the HMAC-SHA1 of the host name with the salt as its key.
fn is_hash_of(hashed: &str, host: &str) -> bool {
    let Some((salt, hash)) = hashed.split_once('|') else {
        return false;
    };
    let (Ok(salt), Ok(hash)) = (STANDARD.decode(salt), STANDARD.decode(hash)) else {
        return false;
    };
    hash == hmac_sha1(&salt, host.as_bytes())
}

/// HMAC-SHA1 (RFC 2104) with a key of at most 64 bytes; OpenSSH's salts have 20.
fn hmac_sha1(key: &[u8], text: &[u8]) -> Vec<u8> {
    let pad = |with: u8| {
        let mut block = [with; 64];
        for (byte, key) in block.iter_mut().zip(key) {
            *byte ^= key;
        }
        block
    };
    let inner = Sha1::new().chain_update(pad(0x36)).chain_update(text).finalize();
    Sha1::new()
        .chain_update(pad(0x5c))
        .chain_update(inner)
        .finalize()
        .to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pinned_lines_come_first_and_the_next_start_replaces_them() {
        let first = merge("# mine\nhost2 ssh-rsa L2\n", "host1 ssh-ed25519 P1\n").text;
        assert_eq!(
            first,
            format!("{BEGIN}\nhost1 ssh-ed25519 P1\n{END}\n# mine\nhost2 ssh-rsa L2\n")
        );
        let grown = format!("{first}host3 ssh-rsa L3\n");
        assert_eq!(
            merge(&grown, "host1 ssh-ed25519 P9\n").text,
            format!("{BEGIN}\nhost1 ssh-ed25519 P9\n{END}\n# mine\nhost2 ssh-rsa L2\nhost3 ssh-rsa L3\n")
        );
        assert_eq!(
            merge(&grown, "").text,
            "# mine\nhost2 ssh-rsa L2\nhost3 ssh-rsa L3\n"
        );
        assert_eq!(merge("", "").text, "");
    }

    #[test]
    fn a_block_without_its_end_loses_no_line() {
        let cut = format!("{BEGIN}\nhost1 ssh-ed25519 P1\nhost2 ssh-rsa L2\n");
        assert_eq!(merge(&cut, "").text, "host1 ssh-ed25519 P1\nhost2 ssh-rsa L2\n");
    }

    #[test]
    fn removes_learned_keys_that_contradict_pinned_ones() {
        #[derive(serde::Deserialize)]
        struct Case {
            learned: String,
            pinned: String,
            stays: bool,
        }
        cases::check(include_str!("learned_keys.yaml"), |case: Case| {
            let merged = merge(&case.learned, &case.pinned);
            assert_eq!(merged.displaced.is_empty(), case.stays);
        });
    }

    #[test]
    fn patterns_match_as_in_openssh_in_bounded_time() {
        for (pattern, text, fits) in [
            ("", "", true),
            ("*", "", true),
            ("a*c", "abbc", true),
            ("a*c", "abcb", false),
            ("*.dc?", "h1.dc2", true),
            ("**x*", "aax", true),
            ("?", "", false),
            ("a", "ab", false),
            ("*ab", "aab", true),
        ] {
            assert_eq!(
                matches(pattern.as_bytes(), text.as_bytes()),
                fits,
                "{pattern} {text}"
            );
        }
        // Backtracking over all stars would take forever.
        assert!(!matches("*a".repeat(200).as_bytes(), &[b'a'; 150]));
        assert!(!matches(("*a".repeat(60) + "b").as_bytes(), &[b'a'; 250]));
    }
}
