package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;

/** Many committed offsets, and a broker that is killed: how long until every group can read its own again. */
record ReloadRow(int offsets) implements Row {
    private static final String TOPIC = "committed";
    private static final int PARTITIONS = 100;
    /** Some of every partition of the offsets' topic. */
    private static final int GROUPS_ASKED = 500;

    private static final int AT_ONCE = 50;
    private static final int COMMIT_VERSION = 8;
    private static final int FETCH_VERSION = 8;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(20);

    @Override
    public String name() {
        return "reload-" + offsets;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        if (system.equals(Systems.KAGAMI)) {
            try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), name() + "-" + run)) {
                return measure(server.bootstrap(), server::pid, () -> {
                    server.killAndSpawn();
                    return null;
                });
            }
        }
        try (ForkedKafka kafka = lab.destination()) {
            return measure(kafka.bootstrap(), () -> kafka.process(1).pid(), () -> {
                kafka.kill(1);
                kafka.resume(1);
                return null;
            });
        } finally {
            Directories.remove(lab.dir("destination"));
        }
    }

    private Map<String, Double> measure(String bootstrap, Callable<Long> pid, Callable<Void> killAndStart)
            throws Exception {
        Payloads.create(bootstrap, new NewTopic(TOPIC, PARTITIONS, (short) 1));
        try (Wire wire = KagamiServer.wire(bootstrap)) {
            Wait.until("the coordinator is there", PATIENCE, LOOK, () -> coordinates(wire));
            commitAll(wire);
        }
        long began = System.nanoTime();
        killAndStart.call();
        try (Wire wire = KagamiServer.wire(bootstrap)) {
            Wait.until("all groups have their offsets", PATIENCE, LOOK, () -> readable(wire));
        }
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("readable after s", Wait.secondsSince(began));
        figures.put("RSS MiB", ProcessUse.residentMiB(pid.call()));
        return figures;
    }

    private static boolean coordinates(Wire wire) {
        try {
            wire.metadata(List.of(TOPIC));
            wire.coordinator((byte) 0, group(0));
            return committed(wire.connection(1).send(commit(0), COMMIT_VERSION));
        } catch (Refused notYet) {
            return false;
        }
    }

    private void commitAll(Wire wire) {
        Deque<CompletableFuture<Reply>> sent = new ArrayDeque<>();
        for (int i = 0; i < offsets / PARTITIONS; i++) {
            sent.add(wire.connection(1).send(commit(i), COMMIT_VERSION));
            if (sent.size() == AT_ONCE) {
                require(committed(sent.poll()));
            }
        }
        sent.forEach(each -> require(committed(each)));
    }

    private static void require(boolean committed) {
        if (!committed) {
            throw new IllegalStateException("offsets were refused");
        }
    }

    private static String group(int i) {
        return "group-" + i;
    }

    private static OffsetCommitRequestData commit(int i) {
        OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName(TOPIC);
        for (int p = 0; p < PARTITIONS; p++) {
            topic.partitions()
                    .add(new OffsetCommitRequestPartition()
                            .setPartitionIndex(p)
                            .setCommittedOffset(i)
                            .setCommittedMetadata(""));
        }
        return new OffsetCommitRequestData().setGroupId(group(i)).setTopics(List.of(topic));
    }

    private static boolean committed(CompletableFuture<Reply> answer) {
        try (Reply reply = answer.join()) {
            return ((OffsetCommitResponseData) reply.body())
                    .topics().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .allMatch(partition -> partition.errorCode() == 0);
        }
    }

    private boolean readable(Wire wire) {
        int groups = offsets / PARTITIONS;
        List<OffsetFetchRequestGroup> asked = IntStream.range(0, GROUPS_ASKED)
                .mapToObj(i -> new OffsetFetchRequestGroup()
                        .setGroupId(group(i * (groups / GROUPS_ASKED)))
                        .setTopics(List.of(new OffsetFetchRequestTopics()
                                .setName(TOPIC)
                                .setPartitionIndexes(List.of(0, PARTITIONS - 1)))))
                .toList();
        try {
            wire.metadata(List.of(TOPIC));
            return wire.read(
                    wire.connection(1).send(new OffsetFetchRequestData().setGroups(asked), FETCH_VERSION),
                    reply -> ((OffsetFetchResponseData) reply.body())
                            .groups().stream().allMatch(ReloadRow::asCommitted));
        } catch (Refused notYet) {
            return false;
        }
    }

    /** An offset is the number of its group. */
    private static boolean asCommitted(OffsetFetchResponseGroup group) {
        return group.errorCode() == 0
                && group.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition -> group.groupId().equals(group((int) partition.committedOffset())));
    }
}
