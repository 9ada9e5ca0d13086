import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes one transaction of the group "processor". Arguments: address, "committed" or "open", the group's offset in the topic "input". */
void main(String[] args) throws Exception {
    var producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", args[0], "transactional.id", "processor", "transaction.timeout.ms", 900_000),
            new StringSerializer(),
            new StringSerializer());
    var consumer = new KafkaConsumer<>(
            Map.of("bootstrap.servers", args[0], "group.id", "processor"),
            new StringDeserializer(),
            new StringDeserializer());
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("output", args[1])).get();
    producer.sendOffsetsToTransaction(
            Map.of(new TopicPartition("input", 0), new OffsetAndMetadata(Long.parseLong(args[2]))),
            consumer.groupMetadata());
    if (args[1].equals("committed")) {
        producer.commitTransaction();
    }
    // Closing the producer would abort an open transaction.
    System.exit(0);
}
