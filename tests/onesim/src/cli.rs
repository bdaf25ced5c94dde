//! The command line tools that scripts and people call: oneuser, onehost, onevm and others.
//!
//! Names, arguments, exit codes (0, 255) and messages are those of the real tools as far as scripts depend on them. Objects are
//! given by id, except the template of `instantiate`; lists have few columns, and `show` prints XML.

use std::fs;
use std::path::PathBuf;

use crate::http;
use crate::oned::session::sha256;
use crate::rpc::{self, Call, Value};
use crate::xml;

pub(crate) const TOOLS: &[&str] = &[
    "oneuser",
    "onegroup",
    "onehost",
    "onecluster",
    "onedatastore",
    "onevm",
    "onezone",
    "oneimage",
    "onetemplate",
    "oneshowback",
];

/// Options without a value.
const FLAGS: &str = "-x --xml --sha256 --failure --success --retry";

/// A text for stderr; the exit code is 255.
type Failed = String;

struct Client {
    endpoint: String,
    session: String,
}

impl Client {
    /// Finds endpoint and session like the real tools.
    fn from_environment() -> Result<Self, Failed> {
        let variable = |name: &str| std::env::var_os(name).map(PathBuf::from);
        let one = variable("HOME").unwrap_or_default().join(".one");
        let auth = variable("ONE_AUTH").unwrap_or_else(|| one.join("one_auth"));
        let auth = fs::read_to_string(auth).unwrap_or_default();
        let session = auth.lines().next().ok_or("ONE_AUTH file not present")?;
        let endpoint = std::env::var("ONE_XMLRPC");
        Ok(Self {
            endpoint: endpoint.unwrap_or_else(|_| "http://localhost:2633/RPC2".to_owned()),
            session: session.to_owned(),
        })
    }

    /// The answer's text; that of a call that creates an object is its id.
    fn call(&self, method: &str, parameters: &[Value]) -> Result<String, Failed> {
        let call = Call {
            method: format!("one.{method}"),
            parameters: [&[self.session.as_str().into()], parameters].concat(),
        };
        let answer = rpc::read_response(&http::post(&self.endpoint, &call.write())?)?;
        let Value::Array(parts) = answer else {
            return Err("malformed answer".to_owned());
        };
        match parts.as_slice() {
            [Value::Bool(true), Value::Int(oid), ..] => Ok(format!("ID: {oid}")),
            [Value::Bool(true), Value::Text(text), ..] => Ok(text.clone()),
            [_, Value::Text(refusal), ..] => Err(refusal.clone()),
            _ => Err("malformed answer".to_owned()),
        }
    }
}

/// The arguments after a command.
#[derive(Default)]
pub(crate) struct Arguments<'a> {
    pub(crate) positional: Vec<&'a str>,
    pub(crate) options: Vec<(&'a str, &'a str)>,
}

impl<'a> Arguments<'a> {
    /// `flags` are the options without a value.
    pub(crate) fn parse(given: &'a [String], flags: &str) -> Self {
        let mut parsed = Self::default();
        let mut rest = given.iter().map(String::as_str);
        while let Some(argument) = rest.next() {
            if !argument.starts_with('-') {
                parsed.positional.push(argument);
            } else if flags.split(' ').any(|flag| flag == argument) {
                parsed.options.push((argument, ""));
            } else {
                parsed.options.push((argument, rest.next().unwrap_or_default()));
            }
        }
        parsed
    }

    pub(crate) fn option(&self, names: &[&str]) -> Option<&'a str> {
        let mut options = self.options.iter();
        options.find_map(|(name, value)| names.contains(name).then_some(*value))
    }

    fn at(&self, at: usize) -> Result<&'a str, Failed> {
        let found = self.positional.get(at).copied();
        found.ok_or_else(|| format!("argument {} is missing", at + 1))
    }

    fn id(&self) -> Result<Value, Failed> {
        let given = self.at(0)?;
        let id: i64 = given.parse().map_err(|_| format!("{given} is not an id"))?;
        Ok(id.into())
    }

    /// The second argument, hashed on request.
    fn password(&self) -> Result<Value, Failed> {
        let given = self.at(1)?;
        Ok(match self.option(&["--sha256"]) {
            Some(_) => sha256(given).into(),
            None => given.into(),
        })
    }
}

/// Prints the text of a tool, or its error behind `prefix`. Returns the exit code, which is `failure` after an error.
pub(crate) fn report(result: Result<String, String>, prefix: &str, failure: u8) -> u8 {
    match result {
        Ok(text) => {
            println!("{text}");
            0
        }
        Err(why) => {
            eprintln!("{prefix}{why}");
            failure
        }
    }
}

pub(crate) fn main(tool: &str, arguments: &[String]) -> u8 {
    let Some((command, rest)) = arguments.split_first() else {
        println!("## SYNOPSIS\n\n{tool} <command> [<args>] [<options>]");
        return 0;
    };
    let arguments = Arguments::parse(rest, FLAGS);
    let result = Client::from_environment().and_then(|client| run(&client, tool, command, &arguments));
    report(result, "", 255)
}

fn run(client: &Client, tool: &str, command: &str, arguments: &Arguments<'_>) -> Result<String, Failed> {
    let resource = tool.strip_prefix("one").unwrap_or(tool);
    match (tool, command) {
        (_, "list") => {
            let pool = client.call(&format!("{resource}pool.info"), &[])?;
            Ok(match arguments.option(&["-x", "--xml"]) {
                Some(_) => pool,
                None => table(&pool),
            })
        }
        ("oneuser", "show") if arguments.positional.is_empty() => client.call("user.info", &[(-1).into()]),
        (_, "show") => client.call(&format!("{resource}.info"), &[arguments.id()?]),
        ("oneuser", "passwd") => client
            .call("user.passwd", &[arguments.id()?, arguments.password()?])
            .map(|_| String::new()),
        ("onehost", "create") => {
            let driver = |names: &[&str]| {
                let missing = "Drivers are mandatory to create a host: -i, -v";
                arguments.option(names).map(Value::from).ok_or(missing)
            };
            let im = driver(&["-i", "--im"])?;
            let vmm = driver(&["-v", "--vm"])?;
            client.call("host.allocate", &[arguments.at(0)?.into(), im, vmm, (-1).into()])
        }
        ("onevm", "create") => {
            let option = |name: &str| arguments.option(&[name]).unwrap_or_default();
            let name = option("--name");
            let cpu = option("--cpu");
            let memory = option("--memory");
            let template = format!("NAME = \"{name}\"\nCPU = {cpu}\nMEMORY = {memory}\n");
            client.call("vm.allocate", &[template.into(), false.into()])
        }
        ("onevm", "recover") => {
            let operations = ["--failure", "--success", "--retry"];
            let given = operations
                .iter()
                .position(|name| arguments.option(&[name]).is_some());
            let operation = given.and_then(|number| i64::try_from(number).ok());
            let operation = operation.ok_or("Need to specify the result of the recover operation")?;
            let recovered = client.call("vm.recover", &[arguments.id()?, operation.into()]);
            recovered.map(|_| String::new())
        }
        ("onedatastore", "create") => {
            let file = arguments.at(0)?;
            let template = fs::read_to_string(file).map_err(|error| format!("{file}: {error}"))?;
            client.call("datastore.allocate", &[template.into(), (-1).into()])
        }
        ("onetemplate", "instantiate") => {
            let given = arguments.at(0)?;
            let pool = client.call("templatepool.info", &[])?;
            let templates = xml::parse(&pool).unwrap_or_default().children;
            let is_given =
                |template: &&xml::Element| ["ID", "NAME"].iter().any(|key| template.text_at(key) == given);
            let oid = templates
                .iter()
                .find(is_given)
                .and_then(|template| template.number_at("ID"));
            let oid = oid.ok_or_else(|| format!("VMTEMPLATE named {given} not found."))?;
            let created = client.call("template.instantiate", &[oid.into(), "".into(), false.into()])?;
            Ok(format!("VM {created}"))
        }
        ("oneshowback", "calculate") => client.call("vmpool.calculateshowback", &[]),
        _ => Err(format!("Command {command} not found")),
    }
}

/// Ids and names; of virtual machines also the state and the host.
fn table(pool: &str) -> String {
    let pool = xml::parse(pool).unwrap_or_default();
    let objects = pool
        .children
        .iter()
        .filter(|object| object.child("NAME").is_some());
    if pool.name == "VM_POOL" {
        let lines = objects.map(|vm| {
            let [id, name, host] =
                ["ID", "NAME", "HISTORY_RECORDS/HISTORY/HOSTNAME"].map(|path| vm.text_at(path));
            let state = match (vm.text_at("STATE"), vm.text_at("LCM_STATE")) {
                ("1", _) => "pend",
                ("2", _) => "hold",
                ("3", "3") => "runn",
                ("3", "36") => "fail",
                _ => "unkn",
            };
            format!("\n{id:>4} {name:<15} {state} {host}")
        });
        return format!("  ID NAME            STAT HOST{}", lines.collect::<String>());
    }
    let lines = objects.map(|object| format!("\n{:>4} {}", object.text_at("ID"), object.text_at("NAME")));
    format!("  ID NAME{}", lines.collect::<String>())
}
