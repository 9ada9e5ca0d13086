package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A producer whose transactions write to every partition of a topic. It aborts every third one, and leaves none open when it is closed. */
public final class TransactionalLoad implements AutoCloseable {
    private static final int INTERVAL_MS = 200;

    private final String topic;
    private final int partitions;
    private final KafkaProducer<byte[], byte[]> producer;
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private int transactions;
    private volatile RuntimeException failure;

    public TransactionalLoad(String bootstrap, String topic, int partitions) {
        this.topic = topic;
        this.partitions = partitions;
        this.producer = Fill.producer(bootstrap, Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "load-" + topic));
        producer.initTransactions();
        var unused = sender.scheduleWithFixedDelay(this::transact, 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    private void transact() {
        boolean aborts = ++transactions % 3 == 0;
        byte[] value = Fill.bytes((aborts ? "aborted-" : "committed-") + transactions);
        try {
            producer.beginTransaction();
            for (int partition = 0; partition < partitions; partition++) {
                Fill.get(producer.send(new ProducerRecord<>(topic, partition, null, value)));
            }
            if (aborts) {
                producer.abortTransaction();
            } else {
                producer.commitTransaction();
            }
        } catch (RuntimeException e) {
            failure = e;
            sender.shutdown();
        }
    }

    @Override
    public void close() {
        sender.shutdown();
        Eventually.within(KagamiCluster.SOON).until(sender::isTerminated);
        producer.close(Duration.ZERO);
        assertThat(failure).as("failed transaction").isNull();
    }
}
