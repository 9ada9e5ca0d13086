package io.kagami.it.bench;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * How fast a filled topic gets from Kagami to Kafka: by a push, and by MirrorMaker 2 between the same two brokers. The target is the lab's source.
 *
 * @param link null for the loopback interface
 */
record PushRow(String name, Link link, boolean transactional) implements Row {
    static final PushRow LOCAL = new PushRow("push-none-6", null, false);
    static final PushRow DISTANT = new PushRow("push-link-80ms-6", Link.FAR, false);
    static final List<PushRow> ALL = List.of(LOCAL, new PushRow("push-transactional-6", null, true), DISTANT);

    private static final String MIRROR = "bench";
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @Override
    public List<String> systems() {
        return equals(LOCAL) ? List.of(Systems.KAGAMI, Systems.MM2) : List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public List<String> traits() {
        return List.of("none", Integer.toString(PushOrigin.PARTITIONS));
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        Options options = lab.options();
        long records = link == null
                ? options.records()
                : link.bytesPerSecond() * options.linkSeconds() / options.recordBytes();
        Copying.Whole whole = lab.origin().fill(name, records, transactional);
        if (equals(LOCAL) && lab.needsWarmUp(name)) {
            // Otherwise the first system would share its cores with the JIT compiler of the target.
            measure(Systems.KAGAMI, 0, lab);
        }
        // An interrupted run may have left a copy.
        clearTarget(lab);
        KagamiServer server = lab.origin().start();
        try {
            Machine.settle();
            if (system.equals(Systems.MM2)) {
                return mirrorMaker(server, whole, lab);
            }
            return link == null ? push(server, lab.sourceBootstrap(), whole, lab) : pushOverLink(server, whole, lab);
        } finally {
            server.stop();
            clearTarget(lab);
        }
    }

    private Map<String, Double> push(KagamiServer server, String target, Copying.Whole whole, Lab lab)
            throws Exception {
        try (Operator operator = new Operator(server.bootstrap());
                RawClient client = new RawClient(lab.source().port(1))) {
            // A restarted node responds before it has opened its logs.
            Eventually.succeeds(PATIENCE, () -> Eventually.ends(server.bootstrap(), List.of(name)));
            operator.create(MIRROR, target);
            long asked = System.nanoTime();
            operator.done(PrivateApi.PUSH_MIRROR_TOPICS, MIRROR, name);
            try {
                return withTargetCpu(Copying.measure(
                        () -> client.count(name, PushOrigin.PARTITIONS),
                        whole,
                        asked,
                        List.of(server.pid()),
                        lab.source().process(1).pid(),
                        PATIENCE,
                        PATIENCE));
            } finally {
                operator.done(PrivateApi.PUSH_MIRROR_TOPICS, MIRROR, name, "off");
                operator.delete(MIRROR);
            }
        }
    }

    private Map<String, Double> pushOverLink(KagamiServer server, Copying.Whole whole, Lab lab) throws Exception {
        try (Relay relay = lab.relay(link)) {
            Map<String, Double> figures = push(server, relay.address(), whole, lab);
            if (relay.requestBytes() < whole.records() * whole.recordBytes()) {
                throw new IllegalStateException("only " + relay.requestBytes()
                        + " bytes passed the relay; check the target's advertised.listeners");
            }
            figures.put(LinkRow.SHARE, 100 * figures.get("log MB/s") / link.megabytesPerSecond());
            figures.put(LinkRow.OVERHEAD, (relay.requestBytes() + relay.responseBytes()) / (double) whole.logBytes());
            return figures;
        }
    }

    private Map<String, Double> mirrorMaker(KagamiServer server, Copying.Whole whole, Lab lab) throws Exception {
        var route = new WarmMirrorMaker.Route(
                Map.of("bootstrap.servers", server.bootstrap()),
                List.of(lab.source().port(1)),
                name,
                PushOrigin.PARTITIONS,
                "none");
        return withTargetCpu(WarmMirrorMaker.of(lab, route).measure(whole, List.of(server.pid())));
    }

    private static Map<String, Double> withTargetCpu(Map<String, Double> figures) {
        figures.put("target CPU s/GiB", figures.remove("source CPU s/GiB"));
        return figures;
    }

    private void clearTarget(Lab lab) throws Exception {
        WarmMirrorMaker.deleteCopy(lab.sourceBootstrap(), name);
        Path data = lab.source().dataOf(1);
        Wait.until(
                "the target has removed its copy",
                PATIENCE,
                Duration.ofMillis(20),
                () -> Directories.beginning(data, name + "-") == 0);
    }
}
