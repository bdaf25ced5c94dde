//! An operation of a driver that ends while the database stalls: the download of an image. It needs the vendor's packages.

use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Sender};
use std::time::Duration;
use std::{io, thread};

use anyhow::{Context as _, Result, ensure};
use support::http;
use support::opennebula::{Value, call_at};
use support::pod::DATABASE_HOST;
use support::random::word;
use support::wait::{pause, until};

use crate::clients::between;

const TIMEOUT: Duration = Duration::from_secs(30);
const DURATION: Duration = Duration::from_secs(3);
const SIZE: usize = 1 << 20;
const READY: &str = "1";

#[derive(Debug)]
pub(crate) struct Download {
    image: i64,
}

impl Download {
    /// Returns when the driver reads the file.
    pub(crate) fn begin(api: SocketAddr, session: &str) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, 0))?;
        let port = listener.local_addr()?.port();
        let (sender, begun) = mpsc::channel();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let _ = serve(client, &sender);
            }
        });
        // That name leads to this network from every front-end.
        let template = format!(
            "NAME = \"{}\"\nTYPE = DATABLOCK\nPATH = \"http://{DATABASE_HOST}:{port}/image\"",
            word(12)
        );
        let arguments = [Value::Text(&template), Value::Int(1), Value::Bool(true)];
        let image = call_at(api, session, "one.image.allocate", &arguments)?.parse()?;
        // The request for the size has ended by now.
        while begun.try_recv().is_ok() {}
        begun
            .recv_timeout(TIMEOUT)
            .context("the driver does not download the image")?;
        Ok(Self { image })
    }

    pub(crate) fn is_stranded(&self, api: SocketAddr, session: &str) -> bool {
        let ready = until("the image", TIMEOUT, || {
            let image = call_at(
                api,
                session,
                "one.image.info",
                &[Value::Int(self.image), Value::Bool(false)],
            )?;
            ensure!(between(&image, "<STATE>", "</STATE>") == Some(READY), "{image}");
            Ok(())
        });
        ready.is_err()
    }
}

fn serve(mut client: TcpStream, begun: &Sender<()>) -> io::Result<()> {
    let head = http::read_head(&client);
    write!(client, "HTTP/1.0 200 OK\r\nContent-Length: {SIZE}\r\n\r\n")?;
    if head.first().is_some_and(|line| line.starts_with("GET")) {
        client.write_all(&vec![b'x'; SIZE - 1])?;
        let _ = begun.send(());
        pause(DURATION);
        client.write_all(b"x")?;
    }
    Ok(())
}
