import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes the topics, groups and transactions of the fixtures. Arguments: source address, destination address. */
public class Records {
    public static void main(String[] args) throws Exception {
        fill(args[0], "billing", List.of("running", "paused", "stopped"));
        fill(args[1], "readers", List.of("local", "payments"));
        var producer = producer(Map.of("bootstrap.servers", args[1], "transactional.id", "payer"));
        producer.initTransactions();
        for (String outcome : List.of("committed", "aborted", "open")) {
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", outcome, outcome)).get();
            if (outcome.equals("committed")) {
                producer.commitTransaction();
            } else if (outcome.equals("aborted")) {
                producer.abortTransaction();
            }
        }
        // Closing the producer would abort the open transaction.
        System.exit(0);
    }

    static void fill(String address, String group, List<String> topics) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", address);
        try (Admin admin = Admin.create(config);
                var producer = producer(config)) {
            for (String topic : topics) {
                var configs = Map.of("retention.ms", "-1", "max.message.bytes", "500000");
                admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
                for (String value : List.of("a", "b", "c")) {
                    producer.send(new ProducerRecord<>(topic, value, value)).get();
                }
            }
            var offsets = Map.of(new TopicPartition(topics.get(0), 0), new OffsetAndMetadata(2));
            admin.alterConsumerGroupOffsets(group, offsets).all().get();
        }
    }

    static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
