//! Logs in as Sunstone, OneFlow and OneGate do for their users (7.0.2 to 7.4.0, `server_cipher_auth.rb`).

use std::fs::File;
use std::io;
use std::path::Path;
use std::time::Duration;

use aes::Aes256;
use aes::cipher::block_padding::Pkcs7;
use aes::cipher::{BlockModeEncrypt as _, KeyIvInit as _};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use one_objects::user::SERVERADMIN;
use one_xmlrpc::{Client, Credentials, Error, UserRef};
use onepod_os::error::BoxError;
use onepod_os::format::hexadecimal;
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Tool, Tools};
use onepod_settings::auth::{self, Login};
use onepod_status::inventory::ServiceLogin;
use sha2::{Digest as _, Sha256};

const TIMEOUT: Duration = Duration::from_secs(20);

/// oned remembers a token that it has accepted, so its driver starts a program only once in this many seconds.
const TOKEN_SECONDS: i64 = 60;

const PRINT_SESSION: &str = "require 'load_opennebula_paths'; require 'opennebula/server_cipher_auth'; \
    print OpenNebula::ServerCipherAuth.new_client.login_token(ARGV[0].to_i)";

/// `None` if serveradmin logs in by other means than a secret, or with a token that cannot be made here.
pub(super) async fn check(
    oneadmin: &Client,
    paths: &Paths,
    tools: Option<&Tools>,
) -> Result<Option<ServiceLogin>, BoxError> {
    let user = oneadmin.user_info(UserRef::Id(SERVERADMIN)).await?;
    if !user.enabled {
        return Ok(Some(ServiceLogin::Disabled));
    }
    if user.auth_driver == "server_x509" {
        return Ok(None);
    }
    let file = paths.auth_dir().join("sunstone_auth");
    let Some(login) = auth::read(&file)? else {
        return Ok(Some(ServiceLogin::Rejected));
    };
    let expiry = (Timestamp::now().as_second() / TOKEN_SECONDS + 2) * TOKEN_SECONDS;
    let result = log_in(oneadmin, Credentials::new(login.name(), token(&login, expiry)?)?).await?;
    // With the right secret, a rejection can mean that this release has another format.
    let is_in_doubt = result == ServiceLogin::Rejected && user.password.is(&digest(&login));
    let Some(tools) = tools.filter(|_| is_in_doubt) else {
        return Ok(Some(result));
    };
    match credentials_of_release(&file, expiry, tools).await {
        Ok(credentials) => Ok(Some(log_in(oneadmin, credentials).await?)),
        Err(error) => {
            tracing::warn!("status: cannot try the login of serveradmin: {error}");
            Ok(None)
        }
    }
}

/// Asks the library that OneFlow uses, which costs a start of Ruby.
async fn credentials_of_release(
    auth_file: &Path,
    expiry: i64,
    tools: &Tools,
) -> Result<Credentials, BoxError> {
    let (output, stdout) = tool::pipe()?;
    let ruby = Tool {
        arguments: ["-e", PRINT_SESSION, &expiry.to_string()].map(Into::into).into(),
        environment: vec![("ONE_CIPHER_AUTH", auth_file.into())],
        stdout: Some(stdout),
        ..Tool::new("login", "/usr/bin/ruby", TIMEOUT)
    };
    tool::run(tools, ruby).await?.success()?;
    let session = io::read_to_string(File::from(output))?;
    let (name, token) = session.split_once(':').ok_or("the session has no name")?;
    Ok(Credentials::new(name, token)?)
}

fn digest(login: &Login) -> String {
    hexadecimal(&Sha256::digest(login.password().expose()))
}

async fn log_in(oneadmin: &Client, credentials: Credentials) -> Result<ServiceLogin, BoxError> {
    let service = Client::new(oneadmin.endpoint().clone(), credentials).with_timeout(TIMEOUT);
    Ok(match service.system_version().await {
        Ok(_) => ServiceLogin::Works,
        Err(Error::Authentication { .. }) => ServiceLogin::Rejected,
        Err(_) => oneadmin
            .system_version()
            .await
            .map(|_| ServiceLogin::Unanswered)?,
    })
}

/// The part of the session after the name. serveradmin acts for itself.
fn token(login: &Login, expiry: i64) -> Result<String, BoxError> {
    let name = login.name();
    let digest = digest(login);
    let first = |length| digest.as_bytes().get(..length).unwrap_or_default();
    let cipher =
        cbc::Encryptor::<Aes256>::new_from_slices(first(32), first(16)).map_err(|error| error.to_string())?;
    let encrypted = cipher.encrypt_padded_vec::<Pkcs7>(format!("{name}:{name}:{expiry}").as_bytes());
    Ok(format!("{name}:{}", STANDARD.encode(encrypted)))
}
