package io.kagami.sim.mirror.swarm;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The requests of the operator and of the destination's clients during the faults. They run in the background, and may fail. */
final class Commands {
    private static final long DRAIN_MS = 15_000;
    /** A drain accepts an end offset that has not moved for 5 seconds. */
    private static final int DRAIN_CHANGES_MS = 4_800;
    /** The operator's request timeout, and a margin. */
    private static final long RESPONSE_MS = 330_000;

    private final MirrorWorld world;
    private final Operator operator;
    private final SourceEvents source;
    private final Consumer<Outcome> outcomes;
    private final Random random;
    /** Topics with a stop whose outcome is unknown. It can still take effect, and a drain then repeats its result. */
    private final List<String> stopping = new ArrayList<>();

    private int pending;
    private boolean describing;

    Commands(MirrorWorld world, SourceEvents source, Consumer<Outcome> outcomes) {
        this.world = world;
        this.operator = world.operator;
        this.source = source;
        this.outcomes = outcomes;
        this.random = world.random;
    }

    private void inBackground(Runnable request) {
        pending++;
        world.world.scheduler().after(0, () -> {
            attempt(request);
            pending--;
        });
    }

    void attempt(Runnable request) {
        try {
            request.run();
        } catch (RequestFailed e) {
            world.world.note("EVENT", "a request failed: " + e.getMessage());
        }
    }

    void awaitResponses() {
        world.world.await(RESPONSE_MS, () -> pending == 0, () -> "A request has no response");
    }

    private MirrorResponse noted(MirrorResponse response) {
        world.world.note("EVENT", response.toString());
        return response;
    }

    /** The auditor checks each description. */
    void describe() {
        if (!describing) {
            describing = true;
            inBackground(() -> {
                attempt(operator::describe);
                describing = false;
            });
        }
    }

    void pauseOrResume(boolean pause) {
        String name = source.anyTopic();
        inBackground(() -> {
            TopicImage before = world.topic(name);
            MirrorResponse response = noted(pause ? operator.pause(name) : operator.resume(name));
            TopicImage after = world.topic(name);
            boolean stopped = before != null
                    && after != null
                    && before.desired() == Desired.STOPPED
                    && before.desiredIndex() == after.desiredIndex();
            world.auditor.require(
                    !stopped || Operator.errorOf(response) != 0,
                    Invariant.MIRROR_STATES,
                    () -> name + " is stopped, and a pause or resume succeeds");
        });
    }

    void stop() {
        String name = source.anyTopic();
        int kind = random.nextInt(10);
        stopping.add(name);
        inBackground(() -> {
            MirrorResponse response = kind < 6
                    ? operator.stop(name, Permit.FORCE)
                    : kind < 9 ? operator.stop(name) : operator.drain(name, DRAIN_MS);
            onStopResponse(name, noted(response));
        });
    }

    private void onStopResponse(String name, MirrorResponse response) {
        // A coordinator that has failed as a whole may have proposed the stop.
        if (response.errorCode() == 0) {
            stopping.remove(name);
        }
    }

    void start() {
        String name = source.anyTopic();
        Permit[] permits = anyPermits();
        boolean restores = random.nextInt(3) == 0;
        inBackground(() -> noted(restores ? operator.restore(name) : operator.start(name, permits)));
    }

    void recover() {
        String name = source.anyTopic();
        Permit[] permits = anyPermits();
        inBackground(() -> noted(operator.recover(name, permits)));
    }

    private Permit[] anyPermits() {
        return switch (random.nextInt(10)) {
            case 0 -> new Permit[] {Permit.FROM_SCRATCH};
            case 1 -> new Permit[] {Permit.RECOPY};
            case 2, 3, 4 -> new Permit[0];
            default -> new Permit[] {Permit.TRUNCATE_LOCAL};
        };
    }

    /** A change of this config replaces the mirror's connections, in half of the cases while states are being written. */
    void alterMirror() {
        if (random.nextBoolean()) {
            pauseOrResume(random.nextBoolean());
            world.run(random.nextInt(20));
        }
        String timeoutMs = Integer.toString(30_000 + random.nextInt(1_000));
        inBackground(() -> noted(operator.alter("request.timeout.ms", timeoutMs)));
    }

    void toggleTruncation() {
        String name = source.anyTopic();
        boolean allow = random.nextInt(10) < 7;
        inBackground(() -> allowTruncation(name, allow));
    }

    void allowTruncation(String name, boolean allow) {
        if (world.topic(name) != null) {
            world.applications.alterConfig(
                    ConfigResource.Type.TOPIC, name, ConfigRules.UNCLEAN_ELECTION, Boolean.toString(allow));
        }
    }

    /** The mirror then discovers the topic again. */
    void deleteCopy() {
        String name = source.anyTopic();
        inBackground(() -> world.applications.admin.deleteTopic(name));
    }

    /** The auditor notices a write that a mirror topic accepts. */
    void write() {
        onPartition(partition -> {
            world.applications.client.refresh();
            SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[10]);
            world.applications.records.produce(partition, null, MemoryRecords.withRecords(Compression.NONE, record));
        });
    }

    void commit() {
        String group = source.anyGroup();
        onPartition(partition -> {
            ReplicaLog log = world.log(partition.topic(), partition.partition());
            if (log != null) {
                world.applications.commit(
                        group, partition.topic(), partition.partition(), random.nextLong(log.start(), log.end() + 1));
            }
        });
    }

    private void onPartition(Consumer<TopicPartition> request) {
        TopicImage topic = world.topic(source.anyTopic());
        if (topic != null) {
            TopicPartition partition = new TopicPartition(topic.name(), random.nextInt(topic.partitions()));
            inBackground(() -> request.accept(partition));
        }
    }

    /** Blocks, and checks what a successful drain claims. The source changes just before it and in its first seconds. */
    void drain(String name, Runnable change) {
        awaitResponses();
        change.run();
        TopicImage before = world.topic(name);
        boolean contested = stopping.contains(name) || before == null || !before.mirrored();
        stopping.add(name);
        List<MirrorResponse> responses = new ArrayList<>();
        inBackground(() -> responses.add(noted(operator.drain(name, DRAIN_MS))));
        world.run(random.nextInt(DRAIN_CHANGES_MS));
        change.run();
        awaitResponses();
        for (MirrorResponse response : responses) {
            onStopResponse(name, response);
            if (Operator.errorOf(response) == 0 && !contested) {
                world.auditor.claims().checkDrained(name, response);
                outcomes.accept(Outcome.DRAIN);
            }
        }
    }
}
