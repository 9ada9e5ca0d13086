package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Drive;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each topic is aligned in another way, all at once. One fault interrupts them, in each run at another moment, and the result must be the same. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InterruptedAlignmentTest extends PartitionScenarios {

    /** The runs per fault. */
    private static final int MOMENTS = Integer.getInteger("moments", 6);

    private static final long FAULT_MS = 1_000;
    private static final int BATCHES = 6;
    private static final String DIVERGED = "t0";
    private static final String GAP = "t1";
    private static final String UNREAD = "t2";
    private static final String RESTORED = "t3";
    private static final String RECOPIED = "t4";
    private static final String RESTARTED = "t5";
    private static final String KEPT = "t6";
    private static final String ELECTED = "t7";
    private static final List<String> TOPICS =
            List.of(DIVERGED, GAP, UNREAD, RESTORED, RECOPIED, RESTARTED, KEPT, ELECTED);
    private static final String PAUSED = "t[012]";

    enum Fault {
        PAUSE,
        NOT_LEADER,
        REFUSAL,
        INCOMPLETE_BATCHES,
        DISK_ERROR
    }

    private long durationMs;

    @BeforeAll
    void runWithoutAFault() {
        simulate(() -> {
            long begunMs = begin();
            world.await("the alignments", this::areAligned);
            durationMs = world.nowMs() - begunMs;
            assertResult();
        });
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void theLogsAndTheLedgerEndAsWithoutTheFault(Fault fault) {
        for (int moment = 0; moment < MOMENTS; moment++) {
            // The early moments are closer together, because most alignments are short.
            long delayMs = durationMs * (moment + 1) * (moment + 1) / (MOMENTS * (MOMENTS + 1L));
            simulate(() -> {
                world.world.describe("The fault begins after " + delayMs + " ms");
                begin();
                world.run(delayMs);
                inject(fault);
                poll("the alignments", this::repeatUnfinished);
                assertResult();
            });
        }
    }

    /** Returns the time at which the alignments began. */
    private long begin() {
        world.source.holes = 0;
        world.configs.put("topic.properties.exclude", "retention.*,mirror.*");
        for (String topic : TOPICS) {
            world.source.create(topic, 1);
            append(topic, BATCHES);
        }

        world.source.groups.commit("billing", UNREAD, 0, 1, -1);
        world.startMirror();
        world.awaitEqual();
        world.allowTruncation(DIVERGED);
        world.allowTruncation(ELECTED);
        world.setTopicConfig(KEPT, "retention.ms", "-1");
        ok(world.operator.pause(PAUSED));
        ok(world.operator.stop("t[356]"));
        world.applications.produce(RESTORED, 0);
        world.applications.produce(RESTARTED, 0);
        world.applications.records.deleteBefore(new TopicPartition(RESTORED, 0), 2);
        diverge(DIVERGED);
        for (String topic : List.of(GAP, UNREAD, KEPT)) {
            append(topic, BATCHES);
            log(topic).trim(2 * BATCHES - 1);
        }
        // Slow steps leave room for a fault between them.
        world.source.links().forEach(link -> link.delay(20, 0));
        disk().slow(10);
        diverge(ELECTED);
        // A fault may fail a command, which is then repeated.
        var unused = world.operator.async(() -> world.operator.resume(PAUSED));
        for (String topic : List.of(RESTORED, RECOPIED, RESTARTED, KEPT)) {
            unused = world.operator.async(() -> command(topic));
        }
        return world.nowMs();
    }

    private MirrorResponse command(String topic) {
        return switch (topic) {
            case RESTORED -> world.operator.restore(topic);
            case RECOPIED -> world.operator.recover(topic, Permit.RECOPY);
            default -> world.operator.start(topic, Permit.TRUNCATE_LOCAL);
        };
    }

    private void inject(Fault fault) {
        switch (fault) {
            case PAUSE -> pauseAndResume();
            case NOT_LEADER -> refuse(Errors.NOT_LEADER_OR_FOLLOWER);
            case REFUSAL -> refuse(Errors.TOPIC_AUTHORIZATION_FAILED);
            case INCOMPLETE_BATCHES -> {
                world.source.intercept = (request, response) ->
                        response instanceof FetchResponseData fetched ? shortened(fetched) : response;
                world.run(FAULT_MS);
                world.source.intercept = (request, response) -> response;
            }
            case DISK_ERROR -> {
                disk().fail(call -> true);
                world.run(FAULT_MS);
                disk().repair();
                world.crash(false);
            }
        }
        disk().repair();
    }

    private void refuse(Errors error) {
        world.source.refused = error;
        world.source.epochsError = error;
        world.source.configsError = error;
        world.run(FAULT_MS);
        world.source.refused = Errors.NONE;
        world.source.epochsError = Errors.NONE;
        world.source.configsError = Errors.NONE;
    }

    private static FetchResponseData shortened(FetchResponseData response) {
        response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .forEach(data -> {
                    if (data.records() instanceof MemoryRecords records && records.sizeInBytes() > 0) {
                        data.setRecords(MemoryRecords.readableRecords(
                                records.buffer().slice().limit(30)));
                    }
                });
        return response;
    }

    private void pauseAndResume() {
        world.operator.pause("all");
        List<String> paused = TOPICS.stream()
                .filter(topic -> world.phase(topic) == Phase.PAUSED)
                .toList();
        List<List<Long>> ranges = ranges(paused);
        world.run(FAULT_MS);
        assertThat(ranges(paused)).as("the paused logs").isEqualTo(ranges);
    }

    private List<List<Long>> ranges(List<String> topics) {
        return topics.stream()
                .map(topic -> world.log(topic, 0))
                .map(log -> List.of(log.start(), log.end()))
                .toList();
    }

    /** Acts as an operator who sees the states. Returns whether all is done. */
    private boolean repeatUnfinished() {
        for (String topic : TOPICS) {
            switch (world.phase(topic)) {
                case PAUSED -> world.operator.resume(topic);
                case STOPPED -> command(topic);
                case FAILED -> world.operator.recover(topic, Permit.TRUNCATE_LOCAL);
                default -> {}
            }
        }
        if (world.phase(RECOPIED) == Phase.MIRRORING && world.log(RECOPIED, 0).truncations() == 0) {
            command(RECOPIED);
        }
        return areAligned();
    }

    private boolean areAligned() {
        return TOPICS.stream()
                .allMatch(topic -> world.phase(topic) == Phase.MIRRORING
                        && world.log(topic, 0) != null
                        && world.log(topic, 0).end() == log(topic).end);
    }

    private void assertResult() {
        world.awaitEqual(KEPT);
        assertThat(world.log(KEPT, 0).start()).isZero();
        assertThat(world.ledger().stream()
                        .filter(entry -> entry.kind() != LedgerEntry.Kind.CUT_CALLED_OFF)
                        .map(entry -> entry.topic() + " " + entry.kind())
                        .distinct()
                        .sorted())
                .containsExactly(
                        "t0 TRUNCATED",
                        "t1 RETENTION_GAP",
                        "t2 RETENTION_GAP",
                        "t2 UNREAD_DELETED",
                        "t3 FAILBACK_CUT",
                        "t4 FAILBACK_CUT",
                        "t5 FAILBACK_CUT",
                        "t6 FAILBACK_CUT",
                        "t6 RETENTION_GAP",
                        "t7 TRUNCATED");
    }

    private SourceLog log(String topic) {
        return world.source.log(topic, 0);
    }

    private Drive disk() {
        return world.world.node(1).data();
    }

    private void append(String topic, int batches) {
        IntStream.range(0, batches).forEach(batch -> log(topic).appendBatch(1, 10));
    }

    private void diverge(String topic) {
        log(topic).crash(2);
        log(topic).lead(log(topic).leader, 1);
        append(topic, 3);
    }
}
