import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The application of {@code kagami demo --disaster}, which runs from this file on Apache Kafka's own clients. It books each transfer as a debit and a credit,
 * in one transaction with its offset, and knows nothing of failovers. Arguments: bootstrap servers, and optionally "customers" to also order transfers.
 */
public class DemoBank {
    public static void main(String[] args) throws InterruptedException {
        String servers = args[0];
        if (args.length > 1) {
            Thread customers = new Thread(() -> order(servers), "customers");
            customers.setDaemon(true);
            customers.start();
        }
        book(servers);
    }

    /** A transfer is "ID PAYER PAYEE CENTS". */
    private static void order(String servers) {
        Random random = new Random();
        try (KafkaProducer<String, String> producer = producer(Map.of("bootstrap.servers", servers))) {
            for (long id = 0; ; id++) {
                String payer = "account-" + random.nextInt(100);
                String transfer = id + " " + payer + " account-" + random.nextInt(100) + " " + (1 + random.nextInt(50_000));
                producer.send(new ProducerRecord<>("transfers", payer, transfer));
                Thread.sleep(3);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A debit or a credit is "ID ACCOUNT CENTS". */
    private static void book(String servers) throws InterruptedException {
        Map<String, Object> group = Map.of(
                "bootstrap.servers", servers,
                "group.id", "bank",
                "isolation.level", "read_committed",
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(group, new StringDeserializer(), new StringDeserializer());
                KafkaProducer<String, String> producer = producer(Map.of("bootstrap.servers", servers, "transactional.id", "bank"))) {
            producer.initTransactions();
            consumer.subscribe(List.of("transfers"));
            while (true) {
                ConsumerRecords<String, String> transfers = consumer.poll(Duration.ofSeconds(1));
                if (transfers.isEmpty()) {
                    continue;
                }
                producer.beginTransaction();
                for (ConsumerRecord<String, String> transfer : transfers) {
                    String[] field = transfer.value().split(" ");
                    producer.send(new ProducerRecord<>("debits", field[1], field[0] + " " + field[1] + " " + field[3]));
                    producer.send(new ProducerRecord<>("credits", field[2], field[0] + " " + field[2] + " " + field[3]));
                }
                producer.sendOffsetsToTransaction(transfers.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
                Thread.sleep(50);
            }
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
