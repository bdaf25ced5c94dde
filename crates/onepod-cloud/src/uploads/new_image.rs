//! The image that `onepod upload` creates.

use std::io::{Chain, Cursor, Read};
use std::path::Path;
use std::time::{Duration, Instant};

use one_objects::image::State;
use one_objects::xml;
use one_xmlrpc::Argument::{Int, Text};
use one_xmlrpc::Client;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;
use tempfile::TempPath;

use super::check;
use super::contents::{Contents, HEAD_BYTES};
use super::datastore::Datastore;

/// The filter of a pool for the caller's own objects.
const MINE: i32 = -3;
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLLS_PER_PROGRESS: u32 = 10;
/// oned answers after its driver has measured the file, which unpacks a compressed one.
const ALLOCATE_TIMEOUT: Duration = Duration::from_mins(30);

#[derive(Debug)]
#[non_exhaustive]
pub struct NewImage<'a> {
    client: &'a Client,
    name: &'a str,
    datastore: Datastore,
}

impl<'a> NewImage<'a> {
    /// Finds the usual mistakes before the transfer.
    pub async fn prepare(client: &'a Client, name: &'a str, datastore: &str) -> Result<Self, BoxError> {
        check::name(name)?;
        let mut is_taken = false;
        client
            .elements("one.imagepool.info", &[MINE, -1, -1].map(Int), |image| {
                is_taken |= image.text_at("NAME") == name;
            })
            .await?;
        if is_taken {
            return Err(format!("an image {name:?} exists. Choose another --name").into());
        }
        Ok(Self {
            client,
            name,
            datastore: Datastore::find(client, datastore).await?,
        })
    }

    /// Reads the start of a file of `size` bytes, and fails unless it can become a usable image. Returns the whole file.
    /// `file` is its name on the user's machine, for the advice.
    pub async fn inspect<R: Read>(
        &self,
        file: &Path,
        mut input: R,
        size: u64,
        attributes: &[(String, String)],
        warn: impl FnOnce(&str),
    ) -> Result<Chain<Cursor<Vec<u8>>, R>, BoxError> {
        let image_type = attributes.iter().find(|(key, _)| key == "TYPE");
        let upload = check::Upload {
            file,
            size,
            image_type: &image_type.map_or_else(String::new, |(_, value)| value.to_ascii_uppercase()),
            datastore: &self.datastore,
        };
        upload.check_type()?;
        let mut head = Vec::new();
        let head_bytes = size.min(HEAD_BYTES);
        let count = input.by_ref().take(head_bytes).read_to_end(&mut head);
        let count = count.explain(|error| format!("cannot read {}: {error}", file.display()))?;
        // `receive::store` reports a file that is empty or has ended early.
        if size > 0
            && count as u64 == head_bytes
            && let Some(warning) = upload.check_contents(&Contents::of(&head).await?)?
        {
            warn(&warning);
        }
        Ok(Cursor::new(head).chain(input))
    }

    /// Returns the id when the image is ready.
    pub async fn create(
        &self,
        file: TempPath,
        attributes: &[(String, String)],
        progress: impl Fn(&str),
    ) -> Result<i32, BoxError> {
        let own = [
            ("NAME".to_owned(), self.name.to_owned()),
            ("PATH".to_owned(), file.display().to_string()),
            // The driver then looks for a backing file after it has unpacked the disk (image/drivers/image_request.rb).
            ("ONEPOD_SELF_CONTAINED".to_owned(), "YES".to_owned()),
        ];
        let element = |(key, value): &(String, String)| xml::element(key, value);
        let template = format!(
            "<TEMPLATE>{}</TEMPLATE>",
            own.iter().chain(attributes).map(element).collect::<String>()
        );
        let client = self
            .client
            .at(self.client.endpoint().clone())
            .with_timeout(ALLOCATE_TIMEOUT);
        let id = client
            .call_for_id("one.image.allocate", &[Text(&template), Int(self.datastore.id)])
            .await?;
        // The driver needs the file even if this command fails now.
        let file = file.keep()?;
        let failure = self
            .wait(id, progress)
            .await
            .explain(|error| format!("cannot follow the image {id}: {error}"))?;
        files::remove(&file)?;
        let Some(failure) = failure else { return Ok(id) };
        let deleted = self.client.execute("one.image.delete", &[Int(id)]).await;
        deleted.explain(|error| {
            format!("the image {id} has failed: {failure}. Delete it before you try again: {error}")
        })?;
        Err(format!("no image was made: {failure}").into())
    }

    /// Returns the driver's error, if any.
    async fn wait(&self, id: i32, progress: impl Fn(&str)) -> Result<Option<String>, BoxError> {
        let (started, mut polls) = (Instant::now(), 0_u32);
        loop {
            let mut found = None;
            self.client
                .elements("one.imagepool.info", &[MINE, id, id].map(Int), |image| {
                    found = Some(image);
                })
                .await?;
            let image = found.ok_or("it was deleted or given away")?;
            let state: State = image.text_at("STATE").parse()?;
            if !state.is_operation() {
                return Ok((state == State::Error).then(|| image.text_at("TEMPLATE/ERROR").to_owned()));
            }
            if polls.is_multiple_of(POLLS_PER_PROGRESS) {
                progress(&format!(
                    "copying to the datastore ({} s)",
                    started.elapsed().as_secs()
                ));
            }
            polls += 1;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
