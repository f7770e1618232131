//! Vault cannot delete the credentials of an expired lease in the service that has them.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Revocations)?;
    let mount = evidence.add_up_signs(&[SignKind::RevocationFailed]).and_then(|lines| lines.find_culprit());
    let explanation = Explanation::new(
        "revocations-fail",
        format!("the service behind {} does not let Vault revoke credentials", mount.unwrap_or("a mount")),
    )
    .about(mount)
    .because(
        "They stay valid there. Vault tries six times, and then keeps the lease as irrevocable.".to_owned(),
    );
    Some(explanation.explaining_all([(HarmKind::Revocations, 0.9), (HarmKind::Leases, 0.5)]).advising(
        "Repair the connection or the rights of that mount: `quorate diagnose -v` has the error. Then `vault lease revoke -prefix MOUNT`.",
        "Revoke the leases of a service before you remove it. Use -force only after the credentials are gone.",
        "`vault read sys/leases/count type=irrevocable` counts them by mount.",
    ))
}
