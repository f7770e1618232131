"""The first start of a member, and members that the cluster does not accept."""

from clusters.namespaces import shell
from harness import provokes

from .server import Member, plan_cluster, replace, set_data_aside, start_cluster, start_wrongly


def plan_to_join():
    """A cluster of one, and a second member that is not yet added."""
    n1 = Member().start().write()
    n2 = plan_cluster(2, initial_cluster_state="existing")[1]
    return n1, n2


@provokes("several-bootstrap-methods")
def initial_cluster_and_discovery():
    yield from start_wrongly(Member(), discovery_srv="cluster.test")


@provokes("name-not-in-initial-cluster")
def other_name():
    yield from start_wrongly(Member(), name="node")


@provokes("peer-url-not-in-initial-cluster")
def other_peer_url():
    yield from start_wrongly(Member(), initial_advertise_peer_urls="http://10.77.0.12:2380")


@provokes("peer-url-not-in-initial-cluster")
def additional_peer_url():
    yield from start_wrongly(Member(), initial_advertise_peer_urls="http://10.77.0.11:2380,http://10.77.0.12:2380")


@provokes("duplicate-peer-url")
def two_names_for_one_url():
    member = Member()
    yield from start_wrongly(member, initial_cluster=f"n1={member.peer_url},n2={member.peer_url}")


@provokes("first-start-unfinished")
def first_start_failed_after_creating_the_wal():
    member = Member().start(auth_token="opaque").wait_for_exit()
    yield member.start().wait_for_line("newRaft").log
    shell(f"mv {member.stop().data}/member {member.data}/member.unfinished")
    member.start().write()


@provokes("no-peer-to-join")
def join_while_the_cluster_is_down():
    n1, n2 = plan_to_join()
    n1.add_member(n2, "--learner")
    n1.shut_down()
    yield n2.start().wait_for_exit().log
    n1.start().write()
    n2.start().wait_for_line("ready to serve")
    n1.insist("member", "promote", n1.find_id(n2))
    n2.write()


@provokes("member-count-differs")
def join_without_being_added():
    n1, n2 = plan_to_join()
    yield n2.start().wait_for_exit().log
    n1.add_member(n2)
    n2.start().write()


@provokes("peer-url-not-in-member-list")
def join_with_another_url():
    n1, n2 = plan_to_join()
    n1.add_member(n2)
    url = "http://10.77.0.13:2380"
    yield from start_wrongly(n2, initial_advertise_peer_urls=url, initial_cluster=f"n1={n1.peer_url},n2={url}")


@provokes("too-many-learners", versions=r"3\.[6-9]")
def limit_of_learners_lowered():
    n1 = Member().start(max_learners=2).write()
    n1.add_member(Member(2), "--learner")
    n1.add_member(Member(3), "--learner")
    yield n1.shut_down().start().wait_for_exit().log
    n1.start(max_learners=2).write()


@provokes("already-bootstrapped")
def empty_directory_and_state_new():
    n1, _, n3 = start_cluster(3)
    shell(f"rm -r {n3.stop().data}")
    yield n3.start().wait_for_exit().log
    replace(n3, n1)


@provokes("already-bootstrapped")
def wrong_data_directory():
    _, n2 = start_cluster(2)
    yield from start_wrongly(n2.stop(), data_dir=f"{n2.data}-other")


@provokes("log-lost")
def empty_directory_and_state_existing():
    # Only a leader that remembers the member's log notices the loss.
    n1, n2, n3 = plan_cluster(3)
    n1.start()
    n2.start().write()
    n3.start().write()
    shell(f"rm -r {n3.stop().data}")
    yield n3.start(initial_cluster_state="existing").wait_for_exit().log
    replace(n3, n1)


@provokes("member-removed")
def removed_while_running():
    n1, _, n3 = start_cluster(3)
    n1.remove_member(n3)
    yield n3.wait_for_exit().log
    set_data_aside(n3)
    n1.add_member(n3)
    n3.start().write()


@provokes("member-removed")
def removed_while_stopped():
    n1, _, n3 = start_cluster(3)
    n3.stop()
    n1.write().remove_member(n3)
    yield n3.start().wait_for_exit().log
    set_data_aside(n3)
    n1.add_member(n3)
    n3.start().write()


def start_with_another_token():
    n1, n2, n3 = plan_cluster(3)
    n1.start()
    n2.start().write()
    n3.start(initial_cluster_token="other")
    return n1, n3


@provokes("cluster-id-mismatch")
def other_token_seen_by_the_member():
    n1, n3 = start_with_another_token()
    yield n3.wait_for_line("cluster ID mismatch").log
    replace(n3, n1)


@provokes("cluster-id-mismatch")
def other_token_seen_by_the_cluster():
    n1, n3 = start_with_another_token()
    yield n1.wait_for_line("cluster ID mismatch").log
    replace(n3, n1)


@provokes("member-id-mismatch")
def data_of_another_member():
    n1, n2, n3 = start_cluster(3)
    n2.stop()
    n3.stop().start(data_dir=n2.data).write()
    # The line comes again and again. The one that counts follows the last new connection.
    n3.run_began = n3.log.stat().st_size
    yield n3.wait_for_line("ID mismatch", times=20).log
    n3.stop().start().write()


@provokes("peer-url-loopback", versions=r"3\.[5-9]")
def first_member_listed_at_localhost():
    first, second = plan_cluster(2)
    loopback = "http://localhost:2380"
    first.start(initial_advertise_peer_urls=loopback, initial_cluster=f"n1={loopback}").write().add_member(second, "--learner")
    yield second.start().wait_for_exit().log
    first.peer_url, real = loopback, first.peer_url
    first.insist("member", "update", first.find_id(first), f"--peer-urls={real}")
    second.start(initial_cluster=f"n1={real},n2={second.peer_url}").wait_for_line("established.* TCP streaming connection")
