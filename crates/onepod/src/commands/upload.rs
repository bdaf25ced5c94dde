//! `onepod upload`: makes an image of a disk that arrives on standard input, or that is a file in the container.

use std::fs::{self, File};
use std::io::{self, Read, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use onepod_cloud::uploads::{new_image::NewImage, receive};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::paths::Paths;

use super::{CommandResult, print, print_error, quiesce, usage};

/// Arguments of `onepod upload`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The kubectl plugin sends a file of your machine. The command ends when the image is ready.

Exit codes:
   0  the image is ready
   1  the image was refused, or its file was incomplete or too large
  64  an argument is not valid

Examples:
  kubectl opennebula upload debian.qcow2 --name debian --set DEV_PREFIX=vd
  docker exec -i opennebula onepod upload debian.qcow2 --size $(wc -c < debian.qcow2) < debian.qcow2")]
pub(crate) struct Args {
    /// The disk image: raw, qcow2 or ISO, also compressed with gzip, bzip2 or xz
    file: PathBuf,
    /// Name of the image [default: the file's name]
    #[arg(long)]
    name: Option<String>,
    /// Name or id of the datastore
    #[arg(long, short, default_value = "default")]
    datastore: String,
    /// An attribute of the image, such as TYPE=CDROM or PERSISTENT=YES; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = attribute)]
    set: Vec<(String, String)>,
    /// Read the file from standard input, which must have exactly this size
    #[arg(long, value_name = "BYTES")]
    size: Option<u64>,
    #[command(flatten)]
    api: quiesce::Api,
}

fn attribute(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("write KEY=VALUE")?;
    let key = key.to_ascii_uppercase();
    if !key.starts_with(|c: char| c.is_ascii_alphabetic())
        || key.contains(|c: char| !c.is_ascii_alphanumeric() && c != '_')
    {
        Err("a key has letters, digits and _")
    } else if ["NAME", "PATH", "SOURCE"].contains(&key.as_str()) {
        Err("this attribute comes from FILE and --name")
    } else {
        Ok((key, value.to_owned()))
    }
}

/// The content of the upload, and its size.
fn open(args: &Args) -> Result<(Box<dyn Read>, u64), BoxError> {
    if let Some(size) = args.size {
        return Ok((Box::new(io::stdin()), size));
    }
    let name = args.file.display();
    let cannot_open = |error: &io::Error| format!("cannot open {name}: {error}");
    if args.file.as_os_str() == "-" || !fs::metadata(&args.file).explain(cannot_open)?.is_file() {
        // Without a size, a broken connection would look like the end of the disk.
        return fail(format!(
            "{name} is no regular file. Name one, or send the disk to standard input and add --size with its number of bytes"
        ));
    }
    let file = File::open(&args.file).explain(cannot_open)?;
    let size = file.metadata()?.len();
    Ok((Box::new(file), size))
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let (input, size) = open(&args).map_err(usage)?;
    let file_name = args.file.file_name().unwrap_or_default().to_string_lossy();
    let client = args.api.log_in(paths).await?;
    let image = NewImage::prepare(
        &client,
        args.name.as_deref().unwrap_or(&file_name),
        &args.datastore,
    )
    .await?;
    let progress = |line: &str| _ = writeln!(io::stderr(), "{line}");
    let warn = |warning: &str| print_error(&format!("warning: {warning}"));
    let input = image.inspect(&args.file, input, size, &args.set, warn).await?;
    let file = receive::store(input, size, paths, progress)?;
    let id = image.create(file, &args.set, progress).await?;
    print(&format!("ID: {id}\n"));
    Ok(ExitCode::SUCCESS)
}
