//! Every command of every page. Helm commands that render the chart are run; of the others the tests check that the program
//! has the command, that it names a namespace, and that the objects in it exist. onepod's own tests check the commands of
//! onepod.

use std::collections::BTreeSet;
use std::fs;

use chart_tests::helm::{self, Helm};
use serde_json::json;

use crate::{HELMS, RELEASE, names, objects, of_kind, render, text};

const HELM_RENDERS: &str = "install upgrade template";
const HELM: &str = "test uninstall rollback get push repo show";
const HELM_WITHOUT_RELEASE: &str = "push repo show";
const KUBECTL: &str = "annotate apply create delete describe drain exec get kustomize label logs opennebula patch port-forward rollout scale taint top uncordon wait";
/// Resources that are in no namespace.
const CLUSTER_RESOURCES: &str = "node nodes namespace volumeattachment volumeattachments pv storageclass";
/// Words of the shell before a program.
const KEYWORDS: &str = "until while do done";
/// Programs that these tests do not check further.
const OTHERS: &str = "sleep cargo cat chmod chown cosign cut dpkg cluster/cluster CLUSTER_BIN cp crane curl docker echo export gh git go gpg \
    grep head jq make mkdir onedb onepod openssl promtool psql rm sed ssh ssh-keygen ssh-keyscan sha256sum systemctl tail tar tee test trivy true xargs";

fn is_in(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|known| known == word)
}

/// Every command line with the page that has it: the lines of fenced blocks without a language, or with that of a shell. A
/// backslash at the end joins two lines, and so does an open quote.
fn commands() -> Vec<(String, String)> {
    let mut pages = [
        "README.md",
        "charts/opennebula/README.md",
        "charts/mariadb/README.md",
    ]
    .map(str::to_owned)
    .to_vec();
    for folder in ["docs", "docs/maintainers", "docs/runbooks"] {
        for entry in fs::read_dir(helm::repository().join(folder)).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            if name.contains(".md") {
                pages.push(format!("{folder}/{name}"));
            }
        }
    }
    let mut found = Vec::new();
    for page in pages {
        let mut in_shell = false;
        let mut in_block = false;
        let mut in_values = false;
        let mut line = String::new();
        for part in text(&page)
            .lines()
            .map(|line| line.trim().trim_start_matches("3. "))
        {
            if let Some(language) = part.strip_prefix("```") {
                in_block = !in_block;
                in_shell = in_block && ["", "sh", "bash", "console"].contains(&language);
            } else if in_values {
                in_values = part != "END";
            } else if in_shell {
                in_values = part.ends_with(".yaml <<END");
                line.push_str(part);
                if line.ends_with('\\') {
                    line.pop();
                } else if line.matches('\'').count() % 2 == 1 {
                    line.push('\n');
                } else {
                    let command = line.split("  #").next().unwrap().trim();
                    if !command.is_empty() && !command.starts_with('#') {
                        found.push((page.clone(), command.to_owned()));
                    }
                    line.clear();
                }
            }
        }
    }
    assert!(found.len() > 60, "{}", found.len());
    found
}

/// The programs of a line with their words, split as a shell does, as far as these pages need it.
fn programs(line: &str) -> Vec<Vec<String>> {
    let mut programs = vec![Vec::new()];
    let mut word = String::new();
    let mut quote = None;
    let mut depth = 0;
    let mut quoted = false;
    for letter in line.chars().chain([' ']) {
        match (quote, letter) {
            (Some(end), letter) if letter == end => quote = None,
            (None, '\'' | '"') if depth == 0 => (quote, quoted) = (Some(letter), true),
            (None, '(' | ')') => {
                depth += if letter == '(' { 1 } else { -1 };
                word.push(letter);
            }
            (None, letter) if depth == 0 && (letter.is_whitespace() || "|;&".contains(letter)) => {
                if quoted || !word.is_empty() {
                    programs.last_mut().unwrap().push(std::mem::take(&mut word));
                    quoted = false;
                }
                if !letter.is_whitespace() {
                    programs.push(Vec::new());
                }
            }
            (_, letter) => word.push(letter),
        }
    }
    programs.retain(|program| !program.is_empty());
    programs
}

#[test]
fn a_line_is_split_as_a_shell_does() {
    let expected = [vec!["a", "b c", "--d=$(e f)"], vec!["g", "-h"], vec!["i"]];
    assert_eq!(programs("a 'b c' --d=\"$(e f)\" | g -h; i"), expected);
}

/// An error in a program with these words.
fn error(line: &str, name: &str, words: &[String], existing: &[String]) -> Option<String> {
    let verb = words.first().map_or("", String::as_str);
    match name {
        "helm" if !is_in(HELM, verb) && !is_in(HELM_RENDERS, verb) => Some(format!("unknown: helm {verb}")),
        "helm" if !is_in(HELM_WITHOUT_RELEASE, verb) && !line.contains("--namespace ") => {
            Some("no namespace".to_owned())
        }
        "helm" => None,
        "kubectl" => {
            let is_plugin = verb == "opennebula";
            // The words after `--` are those of a program in the container.
            let words: Vec<_> = words
                .iter()
                .map(String::as_str)
                .take_while(|word| *word != "--")
                .collect();
            let namespace = words.iter().position(|word| ["-n", "--namespace"].contains(word));
            let mut rest = words;
            if let Some(at) = namespace {
                rest.drain(at..at + 2);
            }
            let verb = rest[0];
            let cluster = is_in("drain kustomize taint uncordon", verb)
                || rest.contains(&"--all-namespaces")
                || rest.get(1).is_some_and(|kind| is_in(CLUSTER_RESOURCES, kind))
                || verb == "apply" && line.starts_with("kubectl create namespace");
            // Runbooks name their objects by variables.
            let sets = rest
                .iter()
                .filter_map(|word| word.strip_suffix("-0").filter(|pod| pod.starts_with(RELEASE)));
            let services = rest.iter().filter_map(|word| word.strip_prefix("service/"));
            let mut objects = sets
                .map(|name| format!("StatefulSet/{name}"))
                .chain(services.map(|name| format!("Service/{name}")));
            if !is_in(KUBECTL, verb) {
                Some(format!("unknown: kubectl {verb}"))
            } else if verb == "opennebula" && !is_plugin {
                Some("kubectl accepts no option before the name of a plugin".to_owned())
            } else if namespace.is_none() && !cluster && !is_plugin {
                Some("no namespace".to_owned())
            } else {
                objects
                    .find(|name| !existing.contains(name))
                    .map(|name| format!("no {name}"))
            }
        }
        other => {
            let other = other.split('=').next().unwrap();
            let variable = other
                .chars()
                .all(|letter| letter.is_ascii_uppercase() || letter.is_ascii_digit() || letter == '_');
            (!variable && !is_in(OTHERS, other)).then(|| format!("unknown: {other}"))
        }
    }
}

#[test]
fn documented_commands_work() {
    let existing = names(&render(&json!({})));
    let mut errors = Vec::new();
    let mut rendered = BTreeSet::new();
    for (page, line) in commands() {
        for program in programs(&line) {
            let mut words = program.into_iter().skip_while(|word| is_in(KEYWORDS, word));
            let Some(name) = words.next() else { continue };
            let words: Vec<_> = words.collect();
            errors.extend(
                error(&line, &name, &words, &existing).map(|error| format!("{page}: {error}: {line}")),
            );
            if name == "helm" && is_in(HELM_RENDERS, &words[0]) {
                rendered.insert(words);
            }
        }
    }
    assert_eq!(errors, Vec::<String>::new());
    assert!(rendered.len() >= 6, "{rendered:?}");
    for words in rendered {
        for helm in &*HELMS {
            let text = render_command(helm, &words);
            let is_part = words.iter().any(|word| word == "--show-only");
            let kind = if is_part { "Job" } else { "StatefulSet" };
            assert!(text.contains(&format!("kind: {kind}\n")), "{words:?}");
        }
    }
}

/// Runs `helm template` with the arguments of a documented command. The chart is that of the repository, and files that
/// readers write have samples.
fn render_command(helm: &Helm, words: &[String]) -> String {
    let folder = tempfile::tempdir().unwrap();
    let checkout = helm::opennebula().canonicalize().unwrap();
    let mut arguments = vec!["template".to_owned()];
    let mut words = words[1..].iter().map(String::as_str);
    while let Some(word) = words.next() {
        match word {
            // These need a cluster.
            "--wait"
            | "--create-namespace"
            | "--reset-then-reuse-values"
            | "--reuse-values"
            | "--rollback-on-failure"
            | "--install" => {}
            "--timeout" => drop(words.next()),
            "charts/opennebula" => arguments.push(checkout.display().to_string()),
            "oci://ghcr.io/pablodelarco/charts/opennebula" | "opennebula/opennebula" | "$CHART" => {
                arguments.push(crate::released_chart().display().to_string());
            }
            "-f" | "--values" => {
                words.next();
                let file = folder.path().join("values.yaml");
                fs::write(&file, "{}").unwrap();
                arguments.extend(["--values".to_owned(), file.display().to_string()]);
            }
            "--set-file" => {
                let (name, file) = words.next().unwrap().split_once('=').unwrap();
                let path = folder.path().join(file);
                fs::write(&path, "kvm-1 ssh-ed25519 AAAA\n").unwrap();
                arguments.extend([word.to_owned(), format!("{name}={}", path.display())]);
            }
            other => arguments.push(
                other
                    .replace("$REGISTRY", "registry.example.org")
                    .replace("$ZONE", "edge"),
            ),
        }
    }
    let mut arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    arguments.extend(["--kube-version", helm::KUBERNETES]);
    helm.run(&arguments)
        .unwrap_or_else(|error| panic!("{arguments:?}: {error}"))
}

/// `kubectl apply` installs the chart without Helm's hooks and tests, and into a namespace that must exist.
#[test]
fn the_documented_installation_with_kubectl_can_be_repeated() {
    let page = text("docs/gitops.md");
    let lines: Vec<_> = page
        .lines()
        .filter(|line| line.contains("| kubectl apply "))
        .collect();
    assert!(
        lines[0].starts_with("kubectl create namespace opennebula"),
        "{lines:?}"
    );
    let template = lines
        .iter()
        .find(|line| line.starts_with("helm template "))
        .unwrap();
    let program = programs(template).remove(0);
    for helm in &*HELMS {
        let objects = objects(&render_command(helm, &program[1..]));
        assert_eq!(of_kind(&objects, "Pod").count(), 0);
        assert_eq!(of_kind(&objects, "Job").count(), 1);
        for object in &objects {
            let annotations = object.at("/metadata/annotations").to_string();
            assert!(!annotations.contains("helm.sh/hook\""), "{}", object.name());
            assert_eq!(
                object.text("/metadata/namespace"),
                "opennebula",
                "{}",
                object.name()
            );
        }
    }
}
