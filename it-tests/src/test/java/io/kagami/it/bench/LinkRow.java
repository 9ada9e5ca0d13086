package io.kagami.it.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * A catch-up over a long link, and the lag of a caught-up topic in the same mirror. The copy always runs to its end, because a mirror may
 * hold bytes that it has fetched but not yet appended.
 *
 * @param throttled whether {@code throttle.rate} limits the copy instead of the link
 */
record LinkRow(Link link, int partitions, boolean throttled) implements Row {
    static final String SHARE = "link share %";
    static final String OVERHEAD = "link bytes/stored byte";

    /** The rate of the slowest link, so that both rows copy the same topic. */
    private static final long THROTTLE_RATE = Link.FARTHEST.bytesPerSecond();

    private static final Duration PATIENCE = Duration.ofMinutes(5);

    static List<LinkRow> all() {
        List<LinkRow> rows = new ArrayList<>();
        for (Link link : Link.ALL) {
            for (int partitions : List.of(1, 6, 200)) {
                rows.add(new LinkRow(link, partitions, false));
            }
        }
        rows.add(new LinkRow(Link.FAR, 6, true));
        return rows;
    }

    @Override
    public String name() {
        return "link-" + (throttled ? "throttled-" : "") + link.roundTripMs() + "ms-" + partitions;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public List<String> traits() {
        return List.of("none", Integer.toString(partitions));
    }

    /** A single partition has to fill the link alone, without the connections or measurements of a second topic. */
    boolean measuresLag() {
        return partitions > 1;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        try (Relay relay = lab.relay(link)) {
            lab.fill(topic(lab), "none", partitions, records(lab));
            Machine.settle();
            return kagami(relay, run, lab);
        }
    }

    private Map<String, Double> kagami(Relay relay, int run, Lab lab) throws Exception {
        Map<String, String> config = new HashMap<>(Map.of("bootstrap.servers", relay.address()));
        if (throttled) {
            config.put("throttle.rate", Long.toString(THROTTLE_RATE));
        }
        try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), name() + "-" + run);
                RawClient client = new RawClient(server.port())) {
            Copying.Extent stored = () -> client.count(topic(lab), partitions);
            if (!measuresLag()) {
                server.mirror(config, topic(lab));
                return copy(stored, relay, List.of(server.pid()), lab);
            }
            String caughtUp = "probe-" + Long.toString(System.nanoTime(), 36);
            Payloads.create(lab.sourceBootstrap(), new NewTopic(caughtUp, Lab.onNodeOne(1)));
            try (LagProbe probe = new LagProbe(caughtUp, lab.sourceBootstrap(), server.port())) {
                server.mirror(config, caughtUp);
                probe.awaitCaughtUp();
                probe.start();
                server.startTopic(topic(lab));
                Map<String, Double> figures = copy(stored, relay, List.of(server.pid()), lab);
                figures.putAll(probe.finish());
                return figures;
            } finally {
                Payloads.delete(lab.sourceBootstrap(), caughtUp);
            }
        }
    }

    private Map<String, Double> copy(Copying.Extent stored, Relay relay, List<Long> pids, Lab lab) throws Exception {
        long logBytes = Directories.logBytes(lab.source().dataOf(1), topic(lab), partitions);
        AtomicLong sentBeforeFirstByte = new AtomicLong();
        Map<String, Double> copied = Copying.measure(
                () -> {
                    long records = stored.now();
                    if (records > 0) {
                        sentBeforeFirstByte.compareAndSet(0, relay.responseBytes());
                    }
                    return records;
                },
                new Copying.Whole(records(lab), records(lab), lab.options().recordBytes(), logBytes),
                System.nanoTime(),
                pids,
                lab.source().process(1).pid(),
                PATIENCE,
                PATIENCE);
        long sent = relay.responseBytes();
        if (sent < logBytes) {
            throw new IllegalStateException("only " + sent + " of " + logBytes
                    + " bytes passed the relay; check the source's advertised.listeners");
        }
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put(throttled ? "throttle share %" : SHARE, 100 * copied.get("log MB/s") * 1e6 / rate());
        // Unlike the share, this excludes bytes that were in flight or buffered when the clock started.
        figures.put(
                "link busy %",
                100.0 * (sent - sentBeforeFirstByte.get()) / link.bytesPerSecond() / copied.get("measured s"));
        figures.put(OVERHEAD, (sent + relay.requestBytes()) / (double) logBytes);
        for (String name : List.of("log MB/s", "log GiB", "CPU s/GiB", "peak RSS MiB", "measured s", "first byte s")) {
            figures.put(name, copied.get(name));
        }
        return figures;
    }

    private long rate() {
        return throttled ? THROTTLE_RATE : link.bytesPerSecond();
    }

    private long records(Lab lab) {
        return rate() * lab.options().linkSeconds() / lab.options().recordBytes();
    }

    private String topic(Lab lab) {
        return "backlog-" + partitions + "-" + records(lab);
    }
}
