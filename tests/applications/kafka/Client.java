import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Answers each line of its input with one line. Each command uses a new client, as after a restart. */
public class Client {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    public static void main(String[] args) {
        for (var input = new Scanner(System.in); input.hasNextLine(); ) {
            var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0]));
            for (var name : List.of("default.api.timeout.ms", "delivery.timeout.ms", "max.block.ms")) {
                settings.put(name, (int) TIMEOUT.toMillis());
            }
            try {
                System.out.println(run(settings, input.nextLine().split(" ")));
            } catch (Exception error) {
                System.out.println("error: " + error.toString().replace('\n', ' '));
            }
        }
    }

    static String run(Map<String, Object> settings, String[] words) throws Exception {
        var partition = new TopicPartition(words[1], 0);
        switch (words[0]) {
            case "create", "move" -> {
                var brokers = Arrays.stream(words).skip(2).map(Integer::valueOf).toList();
                try (var admin = Admin.create(settings)) {
                    if (words[0].equals("create")) {
                        admin.createTopics(List.of(new NewTopic(words[1], Map.of(0, brokers)))).all().get();
                    } else {
                        var target = Optional.of(new NewPartitionReassignment(brokers));
                        admin.alterPartitionReassignments(Map.of(partition, target)).all().get();
                    }
                }
            }
            case "write" -> {
                try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                    producer.send(new ProducerRecord<>(words[1], 0, null, words[2])).get();
                }
            }
            case "read" -> {
                return read(settings, partition, words.length > 2 ? words[2] : null);
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "ok";
    }

    /** From the offset that the group has committed; without a group, from the beginning. */
    static String read(Map<String, Object> settings, TopicPartition partition, String group) {
        settings.put("auto.offset.reset", "earliest");
        settings.put("enable.auto.commit", false);
        if (group != null) settings.put("group.id", group);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            var values = new ArrayList<String>();
            while (consumer.position(partition) < end) {
                var records = consumer.poll(TIMEOUT);
                if (records.isEmpty()) throw new IllegalStateException("no records after " + values);
                records.forEach(record -> values.add(record.value()));
            }
            if (group != null) consumer.commitSync();
            return String.join(" ", values);
        }
    }
}
