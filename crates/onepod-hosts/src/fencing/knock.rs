//! What one machine hears when it tries to log in to a host. `knock.sh` tries each address, and this file judges its lines. Pure.

use crate::shell::printable;

pub(super) const SCRIPT: &str = include_str!("knock.sh");

/// What `knock.sh` prints in the place of an address.
const NO_ADDRESS: &str = "-";
const PROXY: &str = "proxy";

const LOGS_IN: &str = "it logs in";
const CONNECT_ERROR: &str = "ssh: connect to host ";
const NAME_ERROR: &str = "ssh: Could not resolve hostname ";

/// The packets have left, and no kernel has answered at that address.
const SILENT_ERRORS: [&str; 2] = [": Connection timed out", ": No route to host"];
/// The asking machine has no route, no address of that family, or a route that discards.
const LOCAL_ERRORS: [&str; 4] = [
    ": Network is unreachable",
    ": Cannot assign requested address",
    ": Address family not supported by protocol",
    ": Invalid argument",
];

/// With the words of ssh. Of the answers at several addresses, the greatest counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Answer {
    /// The asking machine cannot resolve the name, or has no route.
    Untried(String),
    Silence(String),
    /// A refused connection, a late greeting and a refused login come from a running kernel, whose guests run too.
    Life(String),
}

impl Answer {
    /// Of a login that has failed. For a name with several addresses, only [`Self::Life`] is certain.
    pub(crate) fn of(output_of_ssh: &str) -> Self {
        let last = output_of_ssh.trim().lines().next_back();
        let words = printable(last.unwrap_or("its login hangs"));
        let is_among = |errors: &[&str]| {
            words.starts_with(CONNECT_ERROR) && errors.iter().any(|error| words.ends_with(error))
        };
        if is_among(&SILENT_ERRORS) {
            Self::Silence(words)
        } else if is_among(&LOCAL_ERRORS) || words.starts_with(NAME_ERROR) {
            Self::Untried(words)
        } else {
            Self::Life(words)
        }
    }

    pub(crate) fn is_life(&self) -> bool {
        matches!(self, Self::Life(_))
    }
}

/// Says that a witness has abstained, with the remedy.
pub(super) fn abstention(witness: &str, words: &str) -> String {
    let remedy = if words.starts_with(NAME_ERROR) {
        "add the name to your DNS, or to /etc/hosts there"
    } else {
        "correct the routes or the ssh settings there"
    };
    format!("{witness} cannot try to reach it ({words}): {remedy}")
}

/// The answer at each address.
#[derive(Debug)]
pub(super) struct Knock(Vec<(String, Answer)>);

impl Knock {
    /// `None` if the script has not run. Ignores what login scripts print.
    pub(super) fn parse(output: &str) -> Option<Self> {
        let mut answers = Vec::new();
        for line in output.lines().filter_map(|line| line.strip_prefix("onepod:")) {
            let (address, words) = line.split_once(' ').unwrap_or((line, ""));
            let answer = match address {
                NO_ADDRESS => Answer::Untried(printable(words)),
                // These errors may be those of the way to the proxy.
                PROXY if !Answer::of(words).is_life() => Answer::Life(printable(words)),
                _ => Answer::of(words),
            };
            answers.push((printable(address), answer));
        }
        (!answers.is_empty()).then_some(Self(answers))
    }

    pub(super) fn answer(&self) -> Answer {
        let greatest = self.0.iter().map(|(_, answer)| answer).max();
        greatest.cloned().unwrap_or_else(|| Answer::of(""))
    }

    /// For a living host: fails if this machine could not tell its death. Returns a warning if that is uncertain.
    pub(super) fn expect_contact(&self, asker: &str) -> Result<Option<String>, String> {
        if self.0.iter().any(|(address, _)| address == PROXY) {
            return Err(format!(
                "{asker} reaches it through a proxy, behind which no host counts as silent: remove ProxyJump or ProxyCommand"
            ));
        }
        let mut refusal = None;
        let mut greetings = Vec::new();
        for (address, answer) in &self.0 {
            match answer {
                Answer::Life(words) if words.starts_with(CONNECT_ERROR) => refusal = Some(words),
                Answer::Life(words) => greetings.push((address, words)),
                Answer::Silence(_) | Answer::Untried(_) => {}
            }
        }
        if greetings.is_empty() {
            return Err(match self.answer() {
                Answer::Untried(words) => abstention(asker, &words),
                Answer::Silence(words) | Answer::Life(words) => format!("{asker} does not reach it: {words}"),
            });
        }
        let stranger = greetings
            .iter()
            .find(|(_, words)| words.contains("Host key verification failed"));
        if let Some((address, _)) = stranger
            && greetings.iter().any(|(_, words)| words.ends_with(LOGS_IN))
        {
            return Err(format!(
                "for {asker}, its name also leads to another machine, which would answer in its place: remove {address} from the name"
            ));
        }
        Ok(refusal.map(|words| {
            format!(
                "one of its addresses refuses {asker} ({words}). If a firewall does that, and not the host itself, the host never counts as silent"
            )
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is the answer at an address.
    fn knock(words: &str) -> Knock {
        let line = |word| match word {
            "in" => "192.0.2.1 it logs in".to_owned(),
            "denied" => "192.0.2.1 oneadmin@a: Permission denied (publickey).".to_owned(),
            "stranger" => "192.0.2.9 Host key verification failed.".to_owned(),
            "hangs" => "192.0.2.1".to_owned(),
            "late" => "192.0.2.1 Connection timed out during banner exchange".to_owned(),
            "silent" => format!("192.0.2.1 {CONNECT_ERROR}a port 22: Connection timed out"),
            "refused" => format!("192.0.2.1 {CONNECT_ERROR}a port 22: Connection refused"),
            "prohibited" => format!("2001:db8::1 {CONNECT_ERROR}a port 22: Permission denied"),
            "unrouted" => format!("2001:db8::1 {CONNECT_ERROR}a port 22: Network is unreachable"),
            "disabled" => format!("2001:db8::1 {CONNECT_ERROR}a port 22: Cannot assign requested address"),
            "unnamed" => format!("- {NAME_ERROR}a"),
            "proxy" => "proxy it logs in".to_owned(),
            "dead-proxy" => format!("proxy {CONNECT_ERROR}jump port 22: Connection timed out"),
            _ => unreachable!("{word}"),
        };
        let lines: Vec<String> = words
            .split(' ')
            .map(|word| format!("onepod:{}", line(word)))
            .collect();
        Knock::parse(&format!("Welcome\n{}", lines.join("\n"))).unwrap()
    }

    #[test]
    fn a_host_is_silent_if_each_address_that_can_be_tried_is() {
        for (words, expected) in [
            ("silent", "Silence"),
            ("silent unrouted", "Silence"),
            ("disabled silent", "Silence"),
            ("refused unrouted", "Life"),
            ("refused silent", "Life"),
            ("silent prohibited", "Life"),
            ("silent in", "Life"),
            ("hangs", "Life"),
            ("late", "Life"),
            ("dead-proxy", "Life"),
            ("unrouted", "Untried"),
            ("unnamed", "Untried"),
        ] {
            let answer = format!("{:?}", knock(words).answer());
            assert!(answer.starts_with(expected), "{words}: {answer}");
        }
    }

    #[test]
    fn a_check_passes_only_if_the_death_of_the_host_would_be_a_silence() {
        for (words, expected) in [
            ("in", "Ok(None)"),
            ("denied", "Ok(None)"),
            ("in unrouted", "Ok(None)"),
            ("in silent", "Ok(None)"),
            ("in prohibited", "Ok(Some(\"one of its addresses refuses b"),
            ("in stranger", "remove 192.0.2.9"),
            ("silent unrouted", "b does not reach it"),
            ("refused", "b does not reach it"),
            ("unnamed", "/etc/hosts there"),
            ("unrouted", "correct the routes"),
            ("proxy", "through a proxy"),
        ] {
            let result = format!("{:?}", knock(words).expect_contact("b"));
            assert!(result.contains(expected), "{words}: {result}");
        }
    }
}
