//! The clients of the library for one bucket. They repeat nothing themselves.

use super::federation::FederatedLogin;
use super::settings::{Provider, Settings};
use super::transport::Connector;
use futures_util::future::{BoxFuture, FutureExt};
use object_store::aws::{AmazonS3Builder, Checksum};
use object_store::azure::MicrosoftAzureBuilder;
use object_store::client::HttpConnector;
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::list::PaginatedListStore;
use object_store::multipart::MultipartStore;
use object_store::{
    ClientOptions, CredentialProvider, Error, HeaderMap, HeaderValue, ObjectStore, RetryConfig,
};
use std::sync::Arc;

pub(super) trait Store: ObjectStore + MultipartStore + PaginatedListStore {}
impl<T: ObjectStore + MultipartStore + PaginatedListStore> Store for T {}

type Login = Box<dyn Fn() -> BoxFuture<'static, Result<(), Error>> + Send + Sync>;

pub(super) struct Stores {
    pub(super) plain: Arc<dyn Store>,
    /// Sends SHA-256 with each body, as Object Lock requires. Not every store takes that.
    pub(super) checksummed: Option<Arc<dyn Store>>,
    /// Completes an upload in parts only if its name is free. The library has no such option, so this client always asks for it.
    pub(super) completer: Option<Arc<dyn Store>>,
    /// Obtains the keys unless they are at hand, so that an error of their service is not taken for one of the store.
    pub(super) login: Option<Login>,
}

fn make_login<T: 'static>(provider: &Arc<dyn CredentialProvider<Credential = T>>) -> Login {
    let provider = provider.clone();
    Box::new(move || {
        let provider = provider.clone();
        async move { provider.get_credential().await.map(drop) }.boxed()
    })
}

pub(super) fn build_stores(bucket: &str, settings: &Settings) -> Result<Stores, Error> {
    let connector = Connector::new(settings.authorities.clone());
    let options = ClientOptions::new().with_allow_http(settings.has_plain_endpoint());
    macro_rules! configure {
        ($builder:ty, $options:expr) => {
            settings.variables.iter().fold(
                <$builder>::new()
                    .with_client_options($options)
                    .with_http_connector(connector.clone())
                    .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() }),
                |builder, (name, value)| match name.to_ascii_lowercase().parse() {
                    Ok(key) => builder.with_config(key, value),
                    Err(_) => builder,
                },
            )
        };
    }
    let (mut checksummed, mut completer) = (None, None);
    let (login, plain): (Login, Arc<dyn Store>) = match settings.provider {
        Provider::Amazon => {
            let plain = configure!(AmazonS3Builder, options.clone()).with_bucket_name(bucket).build()?;
            let derive = |options: ClientOptions| {
                configure!(AmazonS3Builder, options)
                    .with_bucket_name(bucket)
                    .with_credentials(plain.credentials().clone())
            };
            let only_new =
                HeaderMap::from_iter([(http::header::IF_NONE_MATCH, HeaderValue::from_static("*"))]);
            let with_sums = derive(options.clone()).with_checksum_algorithm(Checksum::SHA256).build()?;
            checksummed = Some(Arc::new(with_sums) as Arc<dyn Store>);
            completer =
                Some(Arc::new(derive(options.with_default_headers(only_new)).build()?) as Arc<dyn Store>);
            (make_login(plain.credentials()), Arc::new(plain))
        }
        Provider::Google => {
            let mut builder = configure!(GoogleCloudStorageBuilder, options.clone()).with_bucket_name(bucket);
            if let Some(account) = settings.external_account.clone() {
                builder = builder.with_credentials(Arc::new(FederatedLogin {
                    account,
                    client: connector.connect(&options)?,
                    source_client: connector.connect(&options.with_allow_http(true))?,
                    token: Default::default(),
                }));
            }
            let plain = builder.build()?;
            (make_login(plain.credentials()), Arc::new(plain))
        }
        Provider::Azure => {
            let plain = configure!(MicrosoftAzureBuilder, options).with_container_name(bucket).build()?;
            (make_login(plain.credentials()), Arc::new(plain))
        }
    };
    Ok(Stores { plain, checksummed, completer, login: (!settings.is_on("SKIP_SIGNATURE")).then_some(login) })
}
