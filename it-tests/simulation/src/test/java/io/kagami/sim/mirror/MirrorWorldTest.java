package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.source.Quota;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source's traits work over the wire, and the auditor notices a damaged log. */
class MirrorWorldTest {
    private static final Map<String, Consumer<Source>> TRAITS = Map.of(
            "old", source -> source.fetchVersion = 11,
            "no topic ids",
                    source -> {
                        source.fetchVersion = 12;
                        source.staleEpochs = 1;
                    },
            "quota", source -> source.quota = new Quota(2000),
            "long link", source -> source.longLink(100, 1, 0.5),
            "bit flips", source -> source.flips = 0.05,
            "Kagami",
                    source -> source.mirrors = asked ->
                            new DescribeClusterMirrorsResponse((short) 0, null, null, List.of(), List.of(), List.of()));

    @ParameterizedTest
    @ValueSource(strings = {"old", "no topic ids", "quota", "long link", "bit flips", "Kagami"})
    void recordsAndOffsetsAreCopiedFromEachKindOfSource(String trait) {
        simulate(world -> {
            TRAITS.get(trait).accept(world.source);
            world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
            SourceLog log = world.source.create("t0", 1).partitions.get(0);
            world.source.produce(log, 30);
            log.clean();
            world.source.groups.commit("g", "t0", 0, log.end, log.epoch);
            world.configs.put("groups.sync.interval.ms", "1000");
            world.startMirror();
            world.awaitEqual();
            world.await("the offset", () -> world.committed("g", "t0", 0) == log.end);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void aBatchThatDiffersFromTheSourcesIsAViolation() {
        assertThat(violation((world, log) -> {
                    MemoryRecords forged = MemoryRecords.withRecords(
                            log.end, Compression.NONE, log.epoch, new SimpleRecord(1, new byte[1]));
                    world.source.intercept = (request, response) -> {
                        if (response instanceof FetchResponseData fetch) {
                            fetch.responses().stream()
                                    .flatMap(topic -> topic.partitions().stream())
                                    .filter(data -> data.records().sizeInBytes() > 0)
                                    .forEach(data -> data.setRecords(forged));
                        }
                        return response;
                    };
                    log.appendLarge(1);
                }))
                .contains(Invariant.IDENTICAL_BATCHES);
    }

    @Test
    void aSkippedBatchIsAViolation() {
        assertThat(violation((world, log) -> {
                    world.source.produce(log);
                    log.history.pollLastEntry();
                    world.source.produce(log);
                }))
                .contains(Invariant.NO_SILENT_GAP);
    }

    @Test
    void aLogThatShrinksWithoutALedgerEntryIsAViolation() {
        assertThat(violation((world, log) -> {
                    Node node = world.world.node(1);
                    world.kill(node, false);
                    try (SimFileSystem files = node.machine().files()) {
                        Files.write(files.getPath(Node.DATA, "t0-0", "00000000000000000000.log"), new byte[0]);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    world.restartAll();
                }))
                .contains(Invariant.NO_UNASKED_TRUNCATION);
    }

    private static Optional<Invariant> violation(BiConsumer<MirrorWorld, SourceLog> damage) {
        return Violation.of(catchThrowable(() -> simulate(world -> {
            SourceLog log = world.source.create("t0", 1).partitions.get(0);
            world.source.produce(log, 3);
            world.startMirror();
            world.awaitEqual();
            world.run(2000);
            damage.accept(world, log);
            world.run(5000);
        })));
    }
}
