//! Changes of the member list that remove a member, whose server is then stopped.

use super::ObservedCluster;
use super::execute::{ChangeRequest, ServerStop, change_list_and_stop};
use crate::cli::runs::MachineArgs;
use crate::cli::{Context, block_on};
use crate::facts::Member;
use crate::failure::Failure;
use crate::maintain::members::find_removed_server;
use crate::render;
use crate::report::membership::ChangeReport;

pub(super) struct Removal<'a> {
    pub(super) member: &'a Member,
    pub(super) limits: &'a MachineArgs,
}

impl Removal<'_> {
    /// A host that cannot be used does not keep the member in the list: it is often dead.
    pub(super) fn execute(
        &self,
        subject: &ObservedCluster,
        order: &ChangeRequest<'_>,
        mut report: ChangeReport,
        context: &Context,
    ) -> Result<u8, Failure> {
        if report.first_refusal().is_some() {
            return change_list_and_stop(subject, order, report, None, context);
        }
        let found = block_on(find_removed_server(
            &subject.target,
            &subject.facts,
            self.member,
            self.limits.host_timeout,
        ))?;
        let server = found.unwrap_or_else(|why| {
            let name = self.member.label();
            context.notify(&render::escape(&format!("warning: the server of {name} is not stopped: {why}")));
            report.server_not_stopped = Some(why.to_string());
            None
        });
        let stop = server
            .map(|server| ServerStop { server, limits: self.limits.timeouts(order.how.list_timeout()) });
        change_list_and_stop(subject, order, report, stop.as_ref(), context)
    }
}
