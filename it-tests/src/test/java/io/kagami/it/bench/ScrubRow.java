package io.kagami.it.bench;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.NodeScrub;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * What a scrub at its default rate costs catch-up and produce, in alternating turns on one broker. It also compares an unthrottled pass with a
 * plain read, and a consumer of old, verified batches with one of fresh batches. Passes and plain reads begin with an empty page cache.
 */
record ScrubRow() implements Row {
    static final String NAME = "scrub";
    static final String CATCH_UP = "catch-up with / without";
    static final String PRODUCE = "produce with / without";

    /** The topic that keeps a pass busy. */
    private static final String STORED = "stored";

    /** Single turns vary by more than the 5% that the targets allow. */
    private static final int TURNS_PER_RUN = 5;

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration POLL = Duration.ofMillis(10);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    /** The runs are the turns of one measurement. */
    @Override
    public int runs(String system, int wanted) {
        return 1;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String mirrored = lab.filled("none", Pair.PARTITIONS);
        try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), NAME);
                Wire wire = server.wire()) {
            server.awaitClassDataArchive();
            return new Turns(lab, server, wire, mirrored).measure();
        }
    }

    /** Returns a rate in MB/s. */
    private interface Work {
        double run(boolean variant) throws Exception;
    }

    private record Turns(Lab lab, KagamiServer server, Wire wire, String mirrored) {
        Map<String, Double> measure() throws Exception {
            Map<String, Double> figures = new LinkedHashMap<>();
            server.mirror(lab.sourceClient(false), "none");
            produce(STORED);
            compare(
                    figures,
                    "catch-up MB/s",
                    "scrubbed catch-up MB/s",
                    CATCH_UP,
                    on -> beside(on, mirrored, this::catchUp));
            lab.quiet();
            compare(
                    figures,
                    "produce MB/s",
                    "scrubbed produce MB/s",
                    PRODUCE,
                    on -> beside(on, "new", () -> produce("new")));
            compare(figures, "plain read MB/s", "unthrottled scrub MB/s", "scrub / plain read", this::read);
            compare(figures, "fresh consume MB/s", "verified consume MB/s", "verified / fresh", this::consume);
            return figures;
        }

        private void compare(Map<String, Double> figures, String base, String variant, String ratio, Work work)
                throws Exception {
            work.run(true); // warms up
            int turns = lab.options().runs() * (ratio.equals(CATCH_UP) || ratio.equals(PRODUCE) ? TURNS_PER_RUN : 1);
            double[] without = new double[turns];
            double[] with = new double[turns];
            double[] ratios = new double[turns];
            for (int turn = 0; turn < turns; turn++) {
                for (boolean on : List.of(turn % 2 == 0, turn % 2 != 0)) {
                    (on ? with : without)[turn] = work.run(on);
                }
                ratios[turn] = with[turn] / without[turn];
                Progress.say(String.format("%s: %.0f / %.0f MB/s", ratio, with[turn], without[turn]));
            }
            figures.put(base, Spread.of(without).median());
            figures.put(variant, Spread.of(with).median());
            figures.put(ratio, Spread.of(ratios).median());
        }

        private double beside(boolean scrubbing, String topic, Callable<Double> load) throws Exception {
            scrubUnthrottled(); // also ends the pass of the previous turn
            PageCache.evict(server.data());
            if (scrubbing) {
                send(PrivateApi.START_SCRUB, 0);
            }
            double rate = load.call();
            if (send(PrivateApi.DESCRIBE_SCRUB, 0).running() != scrubbing) {
                throw new IllegalStateException("the pass did not last as long as the load; raise --broker-size");
            }
            if (topic.equals(mirrored)) {
                MirrorResponse stopped = wire.mirrors(
                        PrivateApi.STOP_MIRROR_TOPICS,
                        new MirrorTopicsRequest("bench", List.of(topic), List.of(), List.of()),
                        MirrorResponse.class);
                wire.check(stopped.errorCode(), stopped.errorMessage(), "Cannot stop " + topic);
            }
            delete(topic);
            return rate;
        }

        private double catchUp() throws Exception {
            long bytes = Directories.logBytes(lab.source().dataOf(1), mirrored, Pair.PARTITIONS);
            long asked = System.nanoTime();
            server.startTopic(mirrored);
            return Copying.measure(
                            () -> Directories.logBytes(server.data(), mirrored, Pair.PARTITIONS),
                            new Copying.Whole(
                                    bytes,
                                    lab.options().records(),
                                    lab.options().recordBytes(),
                                    bytes),
                            asked,
                            List.of(server.pid()),
                            lab.source().process(1).pid(),
                            PATIENCE,
                            PATIENCE)
                    .get("log MB/s");
        }

        private double produce(String topic) throws Exception {
            Payloads.create(server.bootstrap(), new NewTopic(topic, Pair.PARTITIONS, (short) 1));
            long records = lab.options().brokerRecords();
            try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                    server.bootstrap(), Map.of("acks", "all", "batch.size", Pair.LARGE_BATCH, "linger.ms", 5))) {
                producer.partitionsFor(topic);
                long began = System.nanoTime();
                Payloads.send(
                        producer, topic, Pair.PARTITIONS, records, lab.options().recordBytes());
                return records * lab.options().recordBytes() / 1e6 / Wait.secondsSince(began);
            }
        }

        /** Batches are verified once a checkpoint or a pass has stored their checksums. A checkpoint can thus spoil one fresh turn in a minute. */
        private double consume(boolean old) throws Exception {
            produce("new");
            if (old) {
                scrubUnthrottled();
            }
            Machine.settle();
            Map<String, Object> client = new HashMap<>(Map.of("bootstrap.servers", server.bootstrap()));
            double rate = ConsumeRow.read(client, "new", lab.options().brokerRecords(), 0, server.pid(), () -> {})
                    .get("MB/s");
            delete("new");
            return rate;
        }

        private double read(boolean scrubbing) throws Exception {
            scrubUnthrottled();
            PageCache.evict(server.data());
            ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20);
            List<Path> segments = segments();
            long began = System.nanoTime();
            if (scrubbing) {
                scrubUnthrottled();
            } else {
                for (Path segment : segments) {
                    try (FileChannel channel = FileChannel.open(segment)) {
                        while (channel.read(buffer) >= 0) {
                            buffer.clear();
                        }
                    }
                }
            }
            double seconds = Wait.secondsSince(began);
            return Directories.logBytes(server.data(), STORED, Pair.PARTITIONS) / 1e6 / seconds;
        }

        private void delete(String topic) throws Exception {
            Payloads.delete(server.bootstrap(), topic);
            Wait.until(
                    topic + " is removed",
                    PATIENCE,
                    POLL,
                    () -> Directories.beginning(server.data(), topic + "-") == 0);
        }

        private List<Path> segments() throws IOException {
            List<Path> segments = new ArrayList<>();
            for (int partition = 0; partition < Pair.PARTITIONS; partition++) {
                try (Stream<Path> files = Files.list(server.data().resolve(STORED + "-" + partition))) {
                    files.filter(file -> file.toString().endsWith(".log")).forEach(segments::add);
                }
            }
            return segments;
        }

        private void scrubUnthrottled() {
            send(PrivateApi.START_SCRUB, Long.MAX_VALUE);
            Wait.until(
                    "the pass has ended",
                    PATIENCE,
                    POLL,
                    () -> !send(PrivateApi.DESCRIBE_SCRUB, 0).running());
        }

        private NodeScrub send(PrivateApi api, long bytesPerSecond) {
            ScrubResponse response =
                    wire.mirrors(api, new ScrubRequest(List.of(), bytesPerSecond, false), ScrubResponse.class);
            wire.check(response.errorCode(), response.errorMessage(), "Cannot scrub");
            NodeScrub node = response.nodes().get(0);
            if (!node.findings().isEmpty()) {
                throw new IllegalStateException("the scrub reports " + node.findings());
            }
            return node;
        }
    }
}
