//! Runs `onepod cloud` through a proxy for oned's API, which sees each of its calls and can kill it after one.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use anyhow::Result;

use crate::container::Container;
use crate::http;

/// When the command is killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kill {
    /// It ends by itself.
    Never,
    /// When oned has carried out its first write, and before it gets the answer.
    AfterWrite,
}

/// What a command has done.
#[derive(Debug)]
pub struct Run {
    /// 137 after SIGKILL.
    pub code: i32,
    /// The methods, in their order.
    pub calls: Vec<String>,
    /// Standard output and standard error.
    pub output: String,
}

impl Run {
    /// The calls that change something.
    #[must_use]
    pub fn writes(&self) -> Vec<&String> {
        self.calls.iter().filter(|method| is_write(method)).collect()
    }
}

/// Runs `onepod cloud ARGUMENTS` in a container that has the network of this process.
pub fn cloud(front_end: &Container, arguments: &str, kill: Kill) -> Result<Run> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let proxy = listener.local_addr()?;
    let shell = |script: &str| front_end.run(&["sh", "-c", script]);
    // Its end is a request too, so that nothing waits for a call that never comes.
    shell(&format!(
        "(sh -c 'echo $$ >/tmp/pid; exec onepod cloud {arguments} --api http://{proxy}/RPC2' >/tmp/output 2>&1
          curl --noproxy '*' --data \"exit $?\" http://{proxy}) >/dev/null 2>&1 &"
    ))?;
    let mut calls = Vec::new();
    loop {
        let (mut client, _) = listener.accept()?;
        let request = body(&client)?;
        if let Some(code) = request.strip_prefix("exit ") {
            return Ok(Run {
                code: code.parse()?,
                calls,
                output: shell("cat /tmp/output")?,
            });
        }
        // Calls for new images run side by side, so a kill can cut one off.
        let method = request.split(['<', '>']).find(|part| part.starts_with("one."));
        let Some(method) = method.filter(|_| request.contains("</methodCall>")) else {
            continue;
        };
        let oned = ([127, 0, 0, 1], 2633).into();
        let headers = [("Content-Type", "text/xml")];
        let answer = http::send_within(Duration::from_mins(2), oned, "POST", "/RPC2", &headers, &request)?
            .success()?;
        calls.push(method.to_owned());
        if kill == Kill::AfterWrite && is_write(method) {
            shell("kill -KILL $(cat /tmp/pid) || true")?;
        } else {
            write!(
                client,
                "HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{answer}",
                answer.len()
            )?;
        }
    }
}

fn is_write(method: &str) -> bool {
    ![".info", ".version", ".config", ".raftstatus"]
        .iter()
        .any(|end| method.ends_with(end))
}

fn body(client: &TcpStream) -> Result<String> {
    let mut reader = BufReader::new(client);
    let mut length = 0;
    for line in reader.by_ref().lines() {
        let line = line?.to_ascii_lowercase();
        if line.is_empty() {
            break;
        }
        length = line
            .strip_prefix("content-length: ")
            .map_or(Ok(length), str::parse)?;
    }
    let mut body = String::new();
    reader.take(length).read_to_string(&mut body)?;
    Ok(body)
}
