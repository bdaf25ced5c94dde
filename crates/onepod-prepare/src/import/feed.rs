//! Gives statements to a program through a pipe, while they are written.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::fd::OwnedFd;

use onepod_os::error::BoxError;
use onepod_os::process::tool::pipe;

/// Why statements could not be copied.
#[derive(Debug, thiserror::Error)]
pub(super) enum CopyError {
    /// The dump cannot be used.
    #[error("{0}")]
    Source(String),
    /// Nobody reads the statements, or the disk is full.
    #[error("{0}")]
    Output(#[from] io::Error),
}

impl CopyError {
    pub(super) fn unreadable(error: &io::Error) -> Self {
        Self::Source(format!("the dump cannot be read: {error}. Copy it again"))
    }
}

/// Gives what `write` writes to a program, which `read` runs.
pub(super) async fn feed(
    write: impl FnOnce(&mut dyn Write) -> Result<(), CopyError> + Send + 'static,
    read: impl AsyncFnOnce(OwnedFd) -> Result<(), BoxError>,
) -> Result<(), BoxError> {
    let (input, output) = pipe()?;
    let writer = tokio::task::spawn_blocking(move || {
        let mut output = BufWriter::new(File::from(output));
        write(&mut output)?;
        Ok::<_, CopyError>(output.flush()?)
    });
    let (read, written) = tokio::join!(read(input), writer);
    match written? {
        Ok(()) => read,
        // When the program has failed, nobody reads the rest.
        Err(error @ CopyError::Output(_)) => read.and(Err(error.into())),
        Err(error) => Err(error.into()),
    }
}
