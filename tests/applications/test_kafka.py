"""Two brokers of Kafka, below a chroot of ZooKeeper."""

import json
import re
import shlex

from harness import HERE, ApplicationTest, FromEverySource, java, wait

CHROOT = "/prod/events"


class Kafka(FromEverySource, ApplicationTest):
    system = "zookeeper"
    runbook = "recover-kafka"
    found = "Kafka (/prod/events)"
    before = "Stop all brokers"
    after = "Repair the metadata from the brokers' disks, then start the brokers, and restart their clients"

    @property
    def connect(self):
        return ",".join(self.addresses) + CHROOT

    def read_node(self, path):
        with self.zookeeper(CHROOT) as client:
            return json.loads(client.get(path)[0])

    def wait_for_brokers(self, *brokers):
        with self.zookeeper(CHROOT) as client:
            wait("the znodes of Kafka", lambda: client.exists("/brokers/ids"))
            wait(f"brokers {brokers}", lambda: set(map(int, client.get_children("/brokers/ids"))) == set(brokers))

    def wait_in_sync(self, topic, *brokers):
        path = f"/brokers/topics/{topic}/partitions/0/state"
        wait(f"{topic} on {brokers}", lambda: set(self.read_node(path)["isr"]) == set(brokers))

    def start_broker(self, number):
        config = self.dir / f"broker{number}.properties"
        config.write_text(f"""
            broker.id={number}
            listeners=PLAINTEXT://127.0.0.1:909{number}
            log.dirs={self.dir}/broker{number}
            zookeeper.connect={self.connect}
            zookeeper.connection.timeout.ms=120000
            auto.create.topics.enable=false
            offsets.topic.num.partitions=2
            offsets.topic.replication.factor=2
            log.cleaner.dedupe.buffer.size=2000000
        """)
        self.spawn(f"broker{number}", java("kafka", "kafka.Kafka", config))

    def do(self, *lines):
        for line in lines:
            self.assertEqual(self.ask(line), "ok", line)

    def start_application(self):
        self.start_broker(1)
        self.start_broker(2)
        self.start_client(java("kafka", HERE / "kafka/Client.java", "127.0.0.1:9091,127.0.0.1:9092"))
        self.wait_for_brokers(1, 2)
        self.do("create orders 1 2", "create moved 1", "write orders a", "write moved a")
        self.assertEqual(self.ask("read orders billing"), "a")

    def move_on(self):
        """A reassignment, new controllers and leaders, a new topic, and messages that broker 1 does not have."""
        self.do("move moved 2")
        self.wait_in_sync("moved", 2)
        self.stop("broker1")
        self.wait_in_sync("orders", 2)
        # A start takes a new block of producer ids, and raises the epochs of the controller and the leaders.
        self.stop("broker2")
        self.start_broker(2)
        self.wait_for_brokers(2)
        self.do("write orders b", "write moved b", "create late-topic 2", "write late-topic b")
        self.assertEqual(self.ask("read orders billing"), "b")

    def pause(self):
        self.stop("broker2", kill=True)

    def resume(self):
        quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"
        self.install_command("kafka-dump-log.sh", shlex.join(java("kafka", quiet, "kafka.tools.DumpLogSegments")) + ' "$@"')
        shell = java("kafka", quiet, "org.apache.zookeeper.ZooKeeperMain", "-server")
        self.install_command("zookeeper-shell.sh", shlex.join(shell) + ' "$@"')
        for number in 1, 2:
            self.follow("List the replicas", LOG_DIRS=f"{self.dir}/broker{number}")
        self.assertRaisesRegex(AssertionError, "2 of 3", self.follow, "Write the repair", BROKERS="3")
        self.follow("Write the repair", BROKERS="2")
        self.follow("Apply the repair", ZOOKEEPER=self.connect)
        self.follow("Skip the producer ids", ZOOKEEPER=self.connect)
        wait("no broker", lambda: "[]" in self.follow("Start the brokers", ZOOKEEPER=self.connect))
        # The worst order: the broker that lags comes first.
        self.start_broker(1)
        self.wait_for_brokers(1)
        self.start_broker(2)

    def check_without_restart(self):
        wait("a new topic", lambda: re.search("^ok|TopicExists", self.ask("create meanwhile 2")))
        self.do("write meanwhile x")
        self.assertEqual(self.ask("read orders"), "a b")

    def check_application(self):
        self.wait_for_brokers(1, 2)
        self.wait_in_sync("orders", 1, 2)
        self.do("create after 1 2")
        for topic, messages in {"orders": "a b c", "moved": "a b c", "late-topic": "b c", "after": "c"}.items():
            self.do(f"write {topic} c")
            self.assertEqual(self.ask(f"read {topic}"), messages)
        self.assertEqual(self.ask("read orders billing"), "c")
        self.stop("broker2")
        self.assertEqual(self.ask("read orders"), "a b c", "on the other replica")

    def test_without_precautions_messages_are_lost(self):
        self.recover_without_precautions()
        self.stop("broker2", kill=True)
        self.wait_for_brokers()
        self.start_broker(2)
        self.wait_for_brokers(2)
        self.do("write orders c")
        self.assertEqual(self.ask("read orders"), "a b", "the producer has the id of the one that wrote b")
        self.start_broker(1)
        self.wait_for_brokers(1, 2)
        self.assertEqual(self.ask("read moved"), "")
