package io.kagami.it.soak;

import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;

/** One start of a {@link Role} on one cluster, with a thread of its own. An error that Kafka's clients do not retry is a finding. */
final class Application {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int ABORT_EVERY = 7;

    private final Role role;
    private final ClientProperties client;
    private final Checker checker;
    private final Findings findings;
    private final Progress progress;
    private final Thread thread;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Deque<Consumer<Duration>> closers = new ArrayDeque<>();
    private volatile boolean abandoned;
    private int transactions;

    Application(Role role, ClientProperties cluster, Checker checker, Findings findings) {
        this.role = role;
        this.client = cluster.with("client.id", role.id() + "-" + Records.nextNumber());
        this.checker = checker;
        this.findings = findings;
        progress = new Progress(role.id(), role.partitions, findings, System::currentTimeMillis);
        thread = new Thread(this::run, role.id());
        thread.start();
    }

    boolean advancedAfter(long timeMs) {
        return progress.advancedAfter(timeMs);
    }

    void requestStop() {
        stop.countDown();
    }

    /** Its cluster is lost, so it finishes nothing. */
    void abandon() {
        abandoned = true;
        thread.interrupt();
    }

    void awaitStop() {
        Eventually.within(Progress.STALL).alias("the stop of " + role).until(() -> !thread.isAlive());
        progress.stopped();
    }

    private void run() {
        try {
            switch (role) {
                case SHOP -> produce(50, Records.SMALL);
                case TRACKER -> produce(200, Records.LARGE);
                case BILLING -> consume("consumer");
                case AUDITOR, DEPOT -> consume("classic");
                case WORKERS -> share();
                case TILL, KIOSK, COURIER -> pay();
                case BANK -> process();
            }
        } catch (InterruptedException | RuntimeException e) {
            failed(e);
        }
        for (Consumer<Duration> closer : closers) {
            try {
                boolean interrupted = Thread.interrupted();
                closer.accept(interrupted || abandoned ? Duration.ZERO : Progress.STALL);
            } catch (RuntimeException e) {
                failed(e);
            }
        }
    }

    private void failed(Throwable error) {
        if (!abandoned) {
            findings.add(Kind.CLIENT_ERROR, role + ": " + Utils.stackTrace(error));
        }
    }

    private boolean runsAfter(long pauseMs) throws InterruptedException {
        return !stop.await(pauseMs, TimeUnit.MILLISECONDS);
    }

    private void produce(int intervalMs, int size) throws InterruptedException {
        var producer = Records.producer(client);
        closers.push(producer::close);
        for (int i = 0; runsAfter(intervalMs); i++) {
            int partition = i % role.partitions;
            var unused = Records.sendPlain(producer, checker, new TopicPartition(role.topic, partition), size)
                    .whenComplete((done, error) -> {
                        if (error == null) {
                            progress.advanced(partition);
                        } else {
                            failed(error);
                        }
                    });
        }
    }

    private void consume(String protocol) throws InterruptedException {
        var consumer = subscribe(protocol);
        while (runsAfter(250)) {
            List<Seen> records = receive(consumer.poll(POLL));
            try {
                consumer.commitSync();
                records.forEach(this::confirm);
            } catch (CommitFailedException | RebalanceInProgressException rebalanced) {
                findings.count("commitsInRebalance." + role.id(), 1);
            }
        }
    }

    private void share() throws InterruptedException {
        // By default, only the start offset moves to another cluster.
        checker.allowRepeats(role.id());
        var consumer = new KafkaShareConsumer<>(
                client.with("group.id", role.id()).configs(), new StringDeserializer(), new StringDeserializer());
        closers.push(consumer::close);
        consumer.subscribe(List.of(role.topic));
        while (runsAfter(250)) {
            List<Seen> records = Records.seen(consumer.poll(POLL));
            records.forEach(record -> checker.received(role.id(), record));
            // Locks do not survive a change of leader, so an acknowledgement can fail.
            consumer.commitSync()
                    .forEach((partition, error) -> error.ifPresentOrElse(
                            cause -> findings.count(
                                    "failedAcknowledgements." + cause.getClass().getSimpleName(), 1),
                            () -> records.stream()
                                    .filter(record -> record.partition().equals(partition.topicPartition()))
                                    .forEach(this::confirm)));
        }
    }

    private void pay() throws InterruptedException {
        var producer = transactionalProducer();
        while (runsAfter(700)) {
            producer.beginTransaction();
            long transaction = Records.nextNumber();
            List<Records.Sent> writes = new ArrayList<>();
            for (int partition = 0; partition < role.partitions; partition++) {
                writes.add(Records.send(
                        producer,
                        checker,
                        new TopicPartition(role.topic, partition),
                        Records.SMALL,
                        transaction,
                        Checker.NONE));
                // The pause lets faults meet a half-written transaction.
                runsAfter(150);
            }
            if (end(producer, writes, true)) {
                IntStream.range(0, role.partitions).forEach(progress::advanced);
            }
        }
    }

    private void process() throws InterruptedException {
        var producer = transactionalProducer();
        var consumer = subscribe("classic");
        while (runsAfter(500)) {
            ConsumerRecords<String, String> polled = consumer.poll(POLL);
            List<Seen> inputs = receive(polled);
            if (inputs.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            long transaction = Records.nextNumber();
            List<Records.Sent> writes = inputs.stream()
                    .map(input -> Records.send(
                            producer,
                            checker,
                            new TopicPartition(
                                    Role.AUDITOR.topic, input.partition().partition()),
                            Records.SMALL,
                            transaction,
                            input.number()))
                    .toList();
            boolean member = true;
            try {
                producer.flush();
                producer.sendOffsetsToTransaction(polled.nextOffsets(), consumer.groupMetadata());
            } catch (CommitFailedException rebalanced) {
                findings.count("commitsInRebalance." + role.id(), 1);
                member = false;
            }
            if (end(producer, writes, member)) {
                inputs.forEach(this::confirm);
            } else {
                checker.rewound(role.id());
                consumer.committed(consumer.assignment())
                        .forEach((partition, offset) -> consumer.seek(partition, offset == null ? 0 : offset.offset()));
            }
        }
    }

    /** Returns whether the transaction was committed. */
    private boolean end(KafkaProducer<String, String> producer, List<Records.Sent> writes, boolean mayCommit) {
        producer.flush();
        if (!mayCommit || ++transactions % ABORT_EVERY == 0) {
            writes.forEach(sent -> checker.aborted(sent.write()));
            producer.abortTransaction();
            findings.count("aborts." + role.id(), 1);
            return false;
        }
        producer.commitTransaction();
        writes.forEach(sent -> checker.acknowledged(sent.write(), sent.offset().join()));
        return true;
    }

    private KafkaProducer<String, String> transactionalProducer() {
        var producer = Records.producer(client.with("transactional.id", role.id()));
        closers.push(producer::close);
        producer.initTransactions();
        return producer;
    }

    private KafkaConsumer<String, String> subscribe(String protocol) {
        var consumer = Records.consumer(client.with("group.id", role.id()).with("group.protocol", protocol));
        closers.push(timeout -> consumer.close(CloseOptions.timeout(timeout)));
        checker.rewound(role.id());
        consumer.subscribe(List.of(role.topic), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                checker.rewound(role.id());
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                findings.count("assignments." + role.id(), 1);
            }
        });
        return consumer;
    }

    private List<Seen> receive(ConsumerRecords<String, String> polled) {
        List<Seen> records = Records.seen(polled);
        records.forEach(record -> checker.receivedInOrder(role.id(), record));
        return records;
    }

    private void confirm(Seen record) {
        checker.confirmed(role.id(), record);
        progress.advanced(record.partition().partition());
    }
}
