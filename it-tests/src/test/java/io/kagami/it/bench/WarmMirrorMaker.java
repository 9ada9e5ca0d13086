package io.kagami.it.bench;

import io.kagami.it.support.Fill;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/** A tuned MirrorMaker 2 that copies one topic repeatedly in the same JVM. The first copies warm up the worker and its destination. */
final class WarmMirrorMaker implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(100);

    /**
     * @param source the client configuration for the source
     * @param ports of the destination's brokers, each of which gets a replica
     */
    record Route(Map<String, String> source, List<Integer> ports, String topic, int partitions, String codec) {
        String destination() {
            return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        }
    }

    private final Lab lab;
    private final Route route;
    private final Path dir;
    private final MirrorMaker worker;
    private double warmSeconds;

    private WarmMirrorMaker(Lab lab, Route route) throws IOException {
        this.lab = lab;
        this.route = route;
        dir = lab.dir("mm2");
        Map<String, String> config = new HashMap<>(MirrorMaker.settings(route.source(), route.codec(), true));
        config.put("replication.factor", Integer.toString(route.ports().size()));
        config.put("dst.producer.acks", "all");
        // On the source, this topic could be assigned to the follower, which later rows do not start.
        config.put("offset-syncs.topic.location", "target");
        // A task that outlives its stop would write into the next copy.
        config.put("dst.task.shutdown.graceful.timeout.ms", "60000");
        worker = MirrorMaker.host(
                dir, route.source().get("bootstrap.servers"), route.destination(), route.topic(), config);
    }

    /** Returns the worker of the current row. */
    static WarmMirrorMaker of(Lab lab, Route route) throws Exception {
        return lab.keep(Systems.MM2, WarmMirrorMaker.class, () -> new WarmMirrorMaker(lab, route));
    }

    /** @param brokers the processes whose CPU and memory are added to the worker's */
    Map<String, Double> measure(Copying.Whole whole, List<Long> brokers) throws Exception {
        List<Long> pids =
                Stream.concat(brokers.stream(), Stream.of(worker.pid())).toList();
        int wanted = lab.options().warmUpSeconds();
        while (warmSeconds < wanted) {
            Map<String, Double> figures = copy(whole, pids, Duration.ofSeconds((long) Math.ceil(wanted - warmSeconds)));
            Progress.say("mm2, warm-up: " + Report.brief(figures));
            warmSeconds += Math.max(1, figures.get("measured s"));
        }
        return copy(whole, pids, Duration.ofSeconds(lab.options().boxSeconds()));
    }

    private Map<String, Double> copy(Copying.Whole whole, List<Long> pids, Duration box) throws Exception {
        try (HighWatermarks watermarks = HighWatermarks.connect(route.ports())) {
            List<String> topics = List.of(route.topic());
            Machine.settle();
            long asked = System.nanoTime();
            Path wanted = Files.createFile(dir.resolve(MirrorMakerHost.WANTED));
            Copying.Extent stored = () -> {
                worker.requireAlive();
                return watermarks.sum(topics, route.partitions());
            };
            Map<String, Double> figures = Copying.measure(
                    stored, whole, asked, pids, lab.source().process(1).pid(), box, PATIENCE.plus(box));
            figures.put(Trio.SMALLEST_ISR, (double) Trio.smallestIsr(route.destination(), route.topic()));
            Files.delete(wanted);
            Wait.until("MirrorMaker 2 has stopped", PATIENCE, LOOK, () -> {
                worker.requireAlive();
                return !Files.exists(dir.resolve(MirrorMakerHost.RUNNING));
            });
            deleteCopy(route.destination(), route.topic());
            Wait.until("the copy is deleted", PATIENCE, LOOK, () -> watermarks.sum(topics, route.partitions()) == 0);
            return figures;
        }
    }

    /** Also deletes the internal topics from which MirrorMaker 2 would resume. */
    static void deleteCopy(String destination, String topic) {
        try (Admin admin = Fill.admin(destination)) {
            Fill.get(admin.deleteTopics(Fill.get(admin.listTopics().names()).stream()
                            .filter(name -> name.equals(topic) || name.endsWith(".internal"))
                            .toList())
                    .all());
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
