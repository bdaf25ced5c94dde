//! Runs a program in a container, and gets all of its output and its exit code.
//!
//! When the program of an `exec` ends, a busy cluster can close the connection before the last output and the status have arrived, and
//! kubectl then exits with 0 (kubernetes/kubectl#1726). Here a shell sends the exit code after the output, and stays until both are read.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::AttachParams;
use support::process::Output;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

/// The last bytes of both outputs. The exit code stands before them.
const END: &str = " is the exit code";
const CODE_DIGITS: usize = 3;

pub(crate) async fn run(pods: Api<Pod>, pod: &str, container: &str, command: &[&str]) -> Result<Output> {
    let parameters = AttachParams::default().container(container).stdin(true);
    let script = script();
    let command = [&["sh", "-c", &script, "sh"], command].concat();
    let mut process = pods.exec(pod, command, &parameters).await?;
    let mut stdin = process.stdin().context("no standard input")?;
    let stdout = process.stdout().context("no standard output")?;
    let stderr = process.stderr().context("no standard error")?;
    let ((stdout, code), (stderr, _)) = tokio::try_join!(read(stdout), read(stderr))?;
    stdin.write_all(b"\n").await?;
    // Only waits for the shell's end: this status can be lost.
    process.take_status().context("no status")?.await;
    Ok(Output { code, stdout, stderr })
}

fn script() -> String {
    let report = format!("printf '%0{CODE_DIGITS}d{END}' $code");
    format!(r#""$@" </dev/null; code=$?; {report}; {report} >&2; read -r _"#)
}

/// Returns the program's output and its exit code.
async fn read(mut stream: impl AsyncRead + Unpin) -> Result<(String, i32)> {
    let mut bytes = Vec::new();
    while !bytes.ends_with(END.as_bytes()) {
        let count = stream.read_buf(&mut bytes).await?;
        ensure!(
            count > 0,
            "the connection ended before the exit code: {}",
            String::from_utf8_lossy(&bytes)
        );
    }
    bytes.truncate(bytes.len() - END.len());
    let code = bytes.split_off(bytes.len().saturating_sub(CODE_DIGITS));
    Ok((String::from_utf8(bytes)?, String::from_utf8(code)?.parse()?))
}

#[tokio::test]
async fn a_lost_exit_code_is_never_a_success() -> Result<()> {
    let mut shell = std::process::Command::new("sh");
    shell.args([
        "-c",
        &script(),
        "sh",
        "sh",
        "-c",
        "printf 12; echo refused >&2; exit 64",
    ]);
    let sent = support::process::output(&mut shell)?;
    assert_eq!(read(sent.stdout.as_bytes()).await?, ("12".to_owned(), 64));
    assert_eq!(read(sent.stderr.as_bytes()).await?, ("refused\n".to_owned(), 64));
    for length in 0..sent.stdout.len() {
        assert!(read(&sent.stdout.as_bytes()[..length]).await.is_err(), "{length}");
    }
    Ok(())
}
