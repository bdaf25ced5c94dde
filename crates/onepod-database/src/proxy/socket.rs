//! The Unix socket of a session of oned.
//!
//! tokio always watches a socket for free space, and Linux reports that whenever the peer has read something: a third wake-up for each
//! statement. This one watches for it only while a write waits.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::unix::AsyncFd;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};

#[derive(Debug)]
pub(super) struct Socket {
    stream: AsyncFd<UnixStream>,
    /// A duplicate, while the peer's buffer is full.
    full: Option<AsyncFd<UnixStream>>,
}

impl Socket {
    pub(super) fn new(stream: tokio::net::UnixStream) -> io::Result<Self> {
        let stream = watch(stream.into_std()?, Interest::READABLE)?;
        Ok(Self { stream, full: None })
    }
}

#[expect(
    deprecated,
    reason = "its successor is unsafe for types that can change their descriptor, which this one cannot"
)]
fn watch(stream: UnixStream, interest: Interest) -> io::Result<AsyncFd<UnixStream>> {
    AsyncFd::with_interest(stream, interest)
}

impl AsyncRead for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        loop {
            let mut ready = ready!(self.stream.poll_read_ready(cx))?;
            let space = buffer.initialize_unfilled();
            let wanted = space.len();
            if let Ok(result) = ready.try_io(|stream| stream.get_ref().read(space)) {
                let length = result?;
                // Nothing is left, which saves the next attempt. A closed socket stays ready.
                if 0 < length && length < wanted {
                    ready.clear_ready();
                }
                buffer.advance(length);
                return Poll::Ready(Ok(()));
            }
        }
    }
}

impl AsyncWrite for Socket {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        loop {
            match self.stream.get_ref().write(bytes) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => {
                    self.full = None;
                    return Poll::Ready(result);
                }
            }
            let this = &mut *self;
            let full = match &mut this.full {
                Some(full) => full,
                none => none.insert(watch(this.stream.get_ref().try_clone()?, Interest::WRITABLE)?),
            };
            ready!(full.poll_write_ready(cx))?.clear_ready();
        }
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.stream.get_ref().shutdown(std::net::Shutdown::Write))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    #[tokio::test]
    async fn more_than_the_buffers_hold_arrives_whole_and_then_the_end() {
        let (one, other) = tokio::net::UnixStream::pair().unwrap();
        let mut writer = Socket::new(one).unwrap();
        let mut reader = Socket::new(other).unwrap();
        let sent: Vec<u8> = (0..=250).cycle().take(3_000_001).collect();
        let mut received = Vec::new();
        let write = async {
            writer.write_all(&sent).await?;
            writer.shutdown().await
        };
        tokio::try_join!(write, reader.read_to_end(&mut received)).unwrap();
        assert_eq!(received, sent);
        assert!(writer.full.is_none());
    }
}
