use crate::dialer::Dialer;
use crate::plan::prelude::*;
use crate::transport::address::Address;
use crate::transport::exchange::connect_probe;
use futures_util::future::join_all;
use std::time::Duration;

/// A machine that is switched off takes all of it.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// No port on which a lost member talks to other servers accepts a connection. This does not prove that it is stopped, which its
/// host or the operator has confirmed: it finds a member that has come back since.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PortsClosed {
    /// Name of the member.
    pub member: String,
    /// Each as `HOST:PORT`.
    pub addresses: Vec<String>,
}

#[async_trait(?Send)]
impl Condition for PortsClosed {
    fn describe(&self) -> String {
        format!("{} is not running", self.member)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(match find_open_port(&driver.target.dialer, &self.addresses).await {
            Some(open) => CheckResult::No(format!("{open} accepts connections")),
            None => CheckResult::Yes,
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        self.addresses.iter().all(|address| model.running_cluster(address).is_none())
    }
}

/// The first of the addresses, each as `HOST:PORT` after any scheme, that accepts a connection.
pub(crate) async fn find_open_port<'a>(dialer: &Dialer, addresses: &'a [String]) -> Option<&'a String> {
    let attempts = addresses.iter().map(async |text| {
        let bare = text.rsplit("://").next()?;
        let address = Address::parse(text, false, 0).or_else(|_| Address::parse(bare, false, 0)).ok()?;
        connect_probe(dialer, &address, Deadline::after(CONNECT_TIMEOUT)).await.ok().map(|_| text)
    });
    join_all(attempts).await.into_iter().flatten().next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_port_is_open_whatever_the_scheme_of_its_address() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        for scheme in ["", "https://", "zk://", "zk+tls://"] {
            let addresses = [format!("{scheme}{}", listener.local_addr().expect("an address"))];
            assert_eq!(find_open_port(&Dialer::default(), &addresses).await, addresses.first());
        }
    }
}
