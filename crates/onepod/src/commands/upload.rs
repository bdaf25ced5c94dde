//! `onepod upload`: makes an image of a disk that arrives on standard input, or that is a file in the container.

use std::fs::File;
use std::io::{self, Read, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use onepod_cloud::image_files::references;
use onepod_cloud::uploads::{new_image::NewImage, receive};
use onepod_os::error::Explain as _;
use onepod_os::paths::Paths;

use super::{CommandResult, print, quiesce, usage};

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
    /// The disk image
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

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let (input, size): (Box<dyn Read>, _) = if let Some(size) = args.size {
        (Box::new(io::stdin()), size)
    } else {
        let file =
            File::open(&args.file).explain(|error| format!("cannot open {}: {error}", args.file.display()));
        let file = file.map_err(usage)?;
        let size = file.metadata()?.len();
        (Box::new(file), size)
    };
    let file_name = args.file.file_name().unwrap_or_default().to_string_lossy();
    let client = args.api.log_in(paths).await?;
    let image = NewImage::prepare(
        &client,
        args.name.as_deref().unwrap_or(&file_name),
        &args.datastore,
    )
    .await?;
    let progress = |line: &str| _ = writeln!(io::stderr(), "{line}");
    let file = receive::store(input, size, paths, progress)?;
    // A backing file would stay behind on the user's machine.
    references::refuse(&file)?;
    let id = image.create(file, &args.set, progress).await?;
    print(&format!("ID: {id}\n"));
    Ok(ExitCode::SUCCESS)
}
