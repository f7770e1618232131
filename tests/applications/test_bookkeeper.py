"""Two bookies on ZooKeeper."""

import shlex

from harness import HERE, ApplicationTest, FromEverySource, java, wait

ROOT = "/prod/journal"
BOOKIES = ["127.0.0.1:3181", "127.0.0.1:3182"]
LOG_DELETIONS = "-Dorg.slf4j.simpleLogger.log.org.apache.bookkeeper.bookie.GarbageCollectorThread=debug"


class BookKeeper(FromEverySource, ApplicationTest):
    system = "zookeeper"
    runbook = "recover-bookkeeper"
    found = f"BookKeeper ({ROOT})"
    before = "Stop all bookies, AutoRecovery and the clients"
    after = "Restore the metadata of newer ledgers and skip their ids, then start the bookies and the clients"

    @property
    def uri(self):
        return f"zk+hierarchical://{';'.join(self.addresses)}{ROOT}"

    def configure_bookie(self, number):
        config = self.dir / f"bookie{number}.conf"
        config.write_text(f"""
            bookiePort=318{number}
            advertisedAddress=127.0.0.1
            allowLoopback=true
            metadataServiceUri={self.uri}
            zkTimeout=20000
            journalDirectories={self.dir}/bookie{number}/journal
            ledgerDirectories={self.dir}/bookie{number}/ledgers
            ledgerStorageClass=org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage
            dbStorage_writeCacheMaxSizeMb=8
            dbStorage_readAheadCacheMaxSizeMb=8
            diskUsageThreshold=0.999
            diskUsageWarnThreshold=0.998
            gcWaitTime=3000
        """)
        return config

    def start_bookies(self):
        with self.zookeeper() as client:
            wait("no bookie", lambda: client.get_children(f"{ROOT}/available") == ["readonly"])
        for number in 1, 2:
            config = self.configure_bookie(number)
            self.spawn(f"bookie{number}", java("bookkeeper", LOG_DELETIONS, "org.apache.bookkeeper.server.Main", "--conf", config))
        self.wait_for_bookies()
        self.start_client(java("bookkeeper", HERE / "bookkeeper/Client.java", self.uri))

    def wait_for_bookies(self):
        with self.zookeeper() as client:
            wait("both bookies", lambda: set(BOOKIES) < set(client.get_children(f"{ROOT}/available")))

    def start_application(self):
        shell = java("bookkeeper", "org.apache.bookkeeper.bookie.BookieShell", "-conf")
        self.install_command("bookkeeper", f'shift; {shlex.join(shell)} "$BOOKIE_CONF" "$@"')
        self.environment["BOOKIE_CONF"] = str(self.configure_bookie(1))
        with self.zookeeper() as client:
            client.create("/prod")
        self.execute("bookkeeper", "shell", "initnewcluster")
        self.start_bookies()
        self.ledgers = {}
        self.write("a b")

    def write(self, entries):
        ledger = int(self.ask(f"write {entries}"))
        self.assertNotIn(ledger, self.ledgers, "the id is given twice")
        self.ledgers[ledger] = entries

    def move_on(self):
        self.write("c d e")
        self.write("f g")

    def pause(self):
        for name in "client", "bookie1", "bookie2":
            self.stop(name, kill=True)

    def resume(self):
        self.install_command("zkCli.sh", shlex.join(java("bookkeeper", "org.apache.zookeeper.ZooKeeperMain")) + ' "$@"')
        for number in 1, 2:
            home = self.dir / f"bookie{number}"
            self.follow(
                "List the ledgers", BOOKIE=BOOKIES[number - 1], BOOKIE_CONF=f"{home}.conf",
                LEDGER_DIRS=f"{home}/ledgers", JOURNAL_DIRS=f"{home}/journal",
            )
        self.follow("Skip the ledger ids", ZOOKEEPER=self.addresses[0], ROOT=ROOT)
        self.follow("Find the ledgers")
        missing = dict(line.split(" ", 1) for line in (self.dir / "missing.txt").read_text().splitlines())
        oldest, *newer = map(str, self.ledgers)
        self.assertNotIn(oldest, missing)
        for ledger in newer:
            self.restore_metadata(ledger, missing[ledger])
        self.start_bookies()

    def restore_metadata(self, ledger, bookies):
        self.follow("Restore the metadata", LEDGER=str(ledger), BOOKIES=bookies, ENSEMBLE="2", ACK_QUORUM="2")

    def wait_until_collected(self, ledger):
        line = f"delete ledger : {ledger}\n"
        wait(f"both bookies delete ledger {ledger}", lambda: line in self.read_log("bookie1") and line in self.read_log("bookie2"))

    def check_without_restart(self):
        self.check_application()

    def check_application(self):
        self.wait_for_bookies()
        # The other ledgers must outlast a garbage collection.
        garbage = wait("a write", lambda: (answer := self.ask("write garbage")).isdigit() and answer)
        self.assertEqual(self.ask(f"delete {garbage}"), "ok")
        self.wait_until_collected(garbage)
        self.write("h")
        self.assertEqual({ledger: self.ask(f"read {ledger}") for ledger in self.ledgers}, self.ledgers)

    def test_without_precautions_ledgers_are_deleted(self):
        self.recover_without_precautions()
        self.wait_until_collected(2)
        self.wait_for_bookies()
        self.assertIn("BKLedgerFencedException", self.ask("write x"), "it has the id of an earlier ledger")
        self.restore_metadata(2, " ".join(BOOKIES))
        self.assertEqual([self.ask(f"read {ledger}") for ledger in self.ledgers], ["a b", "", ""])
