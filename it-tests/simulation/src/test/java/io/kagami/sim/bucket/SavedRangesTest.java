package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static io.kagami.sim.bucket.OffloadWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SavedRanges.Inventory;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptId;
import io.kagami.sim.Seeds;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Any node lists, reads and removes a kept range, and the salvage files that the others write until an upgrade is complete. */
class SavedRangesTest {
    private OffloadWorld o;
    private LedgerEntry entry;
    private Node holder;
    private final AtomicInteger version = new AtomicInteger(Feature.FORMAT_11.metadataVersion() - 1);
    private Node caller;
    private Node third;
    private String path;

    /** The source deletes unread records: all that are offloaded, and some that are not. */
    private void salvage(OffloadWorld world, boolean pinned) {
        o = world;
        if (pinned) {
            o.world.scheduler().hooks().lower(Threshold.DOWNLOAD_BYTES_MAX, 1);
        }
        o.append(2);
        o.mirror.await("the copy", () -> o.mirror.log(TOPIC, 0).end() == o.source.end);
        o.mirror.source.groups.commit("billing", TOPIC, 0, 1, -1);
        o.source.trim(o.source.end);
        o.mirror.await("the log start", () -> o.mirror.log(TOPIC, 0).start() == o.source.start);
        entry = o.mirror.ledger().stream()
                .filter(each -> each.salvaged() != null)
                .findAny()
                .orElseThrow();
        path = entry.salvaged().path();
        holder = entry.salvaged().keptId().isPresent()
                ? o.mirror.leader(TOPIC, 0)
                : o.world.node(entry.salvaged().broker());
        List<Node> others =
                o.world.nodes().stream().filter(node -> !node.equals(holder)).toList();
        caller = others.get(0);
        third = others.get(1);
    }

    private List<String> pins() {
        return o.bucket.keys().stream().filter(key -> key.contains("pins/")).toList();
    }

    private <T> CompletableFuture<T> start(Function<SavedRanges, CompletionStage<T>> call) {
        return caller.process()
                .call(() ->
                        call.apply(BrokerAccess.savedRanges(caller.broker())).toCompletableFuture());
    }

    private <T> CompletableFuture<T> await(CompletableFuture<T> result) {
        o.mirror.await("the response", result::isDone);
        return result;
    }

    private <T> T call(Function<SavedRanges, CompletionStage<T>> call) {
        return await(start(call)).join();
    }

    private <T> Errors errorOf(Function<SavedRanges, CompletionStage<T>> call) {
        return await(start(call))
                .handle((value, failure) ->
                        failure == null ? Errors.NONE : Errors.forCode(Refused.codeOf(Causes.of(failure))))
                .join();
    }

    private List<RecordBatch> readAll(int node) {
        List<RecordBatch> batches = new ArrayList<>();
        while (true) {
            long offset =
                    batches.isEmpty() ? 0 : batches.get(batches.size() - 1).nextOffset();
            ByteBuffer read = call(saved -> saved.read(node, path, offset));
            if (!read.hasRemaining()) {
                return batches;
            }
            MemoryRecords.readableRecords(read.slice()).batches().forEach(batches::add);
        }
    }

    /** Another replica has saved the same range, and the ledger has no entry for it. */
    private void copyFileTo(Node node) {
        byte[] bytes =
                holder.process().call(() -> Files.readAllBytes(holder.process().path(path)));
        node.process().call(() -> {
            Path file = node.process().path(path);
            Files.createDirectories(file.getParent());
            return Files.write(file, bytes);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRangeOutlastsItsTopicUntilItEnds(boolean pinned) {
        simulate(3, world -> {
            salvage(world, pinned);
            assertThat(pins()).hasSize(pinned ? 2 : 0);
            deleteTopic();
            KeptId id = entry.salvaged().keptId().orElseThrow();
            assertThat(id.toOffset()).isEqualTo(o.source.end);
            assertThat(readAll(Salvaged.ALL_REPLICAS))
                    .isEqualTo(o.world.salvaged(entry))
                    .last()
                    .matches(batch -> batch.nextOffset() == o.source.end);

            if (pinned) {
                o.setBucket(SimBucket.Result.OUTAGE);
                assertThat(errorOf(saved -> saved.end(id))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
                assertThat(o.world.kept().ranges()).hasSize(1);
                o.setBucket(SimBucket.Result.SUCCESS);
            }
            call(saved -> saved.end(id));
            call(saved -> saved.end(id));
            assertThat(pins()).isEmpty();
            assertThat(errorOf(saved -> saved.read(id, 0))).isEqualTo(Errors.RESOURCE_NOT_FOUND);
        });
    }

    private void deleteTopic() {
        ok(o.mirror.operator.stop(TOPIC));
        assertThat(o.mirror
                        .operator
                        .cli("topics", "delete", "--topic", TOPIC, "--yes")
                        .exitCode())
                .isZero();
        o.mirror.run(20_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFileOutlastsItsTopicUntilItIsRemoved(boolean pinned) {
        simulateFile(pinned, () -> {
            deleteTopic();

            assertThat(call(SavedRanges::list))
                    .isEqualTo(new Inventory(
                            List.of(new Located(
                                    holder.id(),
                                    path,
                                    TOPIC,
                                    entry.topicId(),
                                    0,
                                    0,
                                    o.source.end,
                                    holder.process()
                                            .call(() ->
                                                    Files.size(holder.process().path(path))))),
                            List.of()));
            assertThat(readAll(holder.id()))
                    .isEqualTo(o.world.salvaged(entry))
                    .last()
                    .matches(batch -> batch.nextOffset() == o.source.end);
            assertThat(MemoryRecords.readableRecords(call(saved -> saved.read(holder.id(), path, 22))
                                    .slice())
                            .firstBatch()
                            .baseOffset())
                    .isEqualTo(21);

            call(saved -> saved.remove(holder.id(), path));
            call(saved -> saved.remove(holder.id(), path));

            assertThat(call(SavedRanges::list)).isEqualTo(new Inventory(List.of(), List.of()));
            assertThat(pins()).isEmpty();
            assertThat(holder.process()
                            .call(() -> Files.exists(holder.process().path(path).getParent())))
                    .isFalse();
            assertThat(errorOf(saved -> saved.read(holder.id(), path, 0))).isEqualTo(Errors.RESOURCE_NOT_FOUND);
        });
    }

    private void simulateFile(boolean pinned, Runnable scenario) {
        Seeds.forEach(
                1,
                seed -> World.run(seed, world -> {
                    world.scheduler().hooks().replaceVersions(current -> version.get());
                    o = OffloadWorld.offloaded(world, 3, Map.of());
                    Optional<PinnedRange> pin = pinned ? Optional.of(pinOffloaded()) : Optional.empty();
                    salvage(o, pinned);
                    pin.ifPresent(this::leaveToPin);
                    scenario.run();
                }));
    }

    private PinnedRange pinOffloaded() {
        BucketState bucket = o.world.image().bucket();
        PartitionId id = new PartitionId(o.mirror.topic(TOPIC).id(), 0);
        BucketHead head = bucket.head(id);
        String pin = Points.keptPinName("salvage");
        o.world.node(1).process().call(() -> {
            new Points(o.bucket.view()).pinHeads(pin, bucket, Map.of(id, head));
            return null;
        });
        return new PinnedRange(pin, head.startOffset(), head.offloadedEnd(), 0);
    }

    /** Gives the file the form in which releases up to 0.10.0 have saved offloaded records. */
    private void leaveToPin(PinnedRange pinned) {
        int skipped = o.world.salvaged(entry).stream()
                .filter(batch -> batch.lastOffset() < pinned.toOffset())
                .mapToInt(RecordBatch::sizeInBytes)
                .sum();
        holder.process().call(() -> {
            Path file = holder.process().path(path);
            byte[] all = Files.readAllBytes(file);
            Files.write(file, Utils.toArray(pinned.header()));
            return Files.write(file, Arrays.copyOfRange(all, skipped, all.length), StandardOpenOption.APPEND);
        });
    }

    @Test
    void theFilesOfTwoReplicasBecomeOneRangeWithTheirPin() {
        simulateFile(true, () -> {
            List<RecordBatch> batches = readAll(holder.id());
            copyFileTo(third);
            version.incrementAndGet();
            o.mirror.crash(false);
            o.mirror.run(180_000);

            assertThat(call(SavedRanges::list)).isEqualTo(new Inventory(List.of(), List.of()));
            assertThat(o.world.kept().ranges()).singleElement().satisfies(range -> {
                assertThat(o.world.kept().of(range)).isEqualTo(batches);
                assertThat(pins()).isNotEmpty();
                call(saved -> saved.end(range.id()));
            });
            assertThat(pins()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aPinStaysWhileAnotherNodeNamesItOrIsDown() {
        simulateFile(true, () -> {
            List<RecordBatch> batches = readAll(holder.id());
            copyFileTo(third);
            o.mirror.kill(third, false);

            Inventory partial = call(SavedRanges::list);
            assertThat(partial.silentNodes()).containsExactly(third.id());
            assertThat(partial.ranges()).extracting(Located::node).containsExactly(holder.id());
            assertThat(errorOf(saved -> saved.remove(holder.id(), path))).isNotEqualTo(Errors.NONE);
            assertThat(readAll(holder.id())).isEqualTo(batches);

            third.start();
            o.mirror.await("the node", third::ready);
            o.mirror.run(5_000);
            call(saved -> saved.remove(holder.id(), path));
            o.mirror.run(30_000);
            assertThat(readAll(third.id())).isEqualTo(batches);

            call(saved -> saved.remove(third.id(), path));
            assertThat(pins()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void twoRemovalsAtOnceLeaveNoPin() {
        simulateFile(true, () -> {
            copyFileTo(third);

            CompletableFuture<Void> first = start(saved -> saved.remove(holder.id(), path));
            call(saved -> saved.remove(third.id(), path));
            await(first).join();

            assertThat(pins()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aFileStaysUntilItsPinCanBeDeleted() {
        simulateFile(true, () -> {
            o.setBucket(SimBucket.Result.OUTAGE);
            assertThat(errorOf(saved -> saved.remove(holder.id(), path))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
            assertThat(errorOf(saved -> saved.read(holder.id(), path, 0))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
            assertThat(call(SavedRanges::list).ranges()).hasSize(1);

            o.setBucket(SimBucket.Result.SUCCESS);
            call(saved -> saved.remove(holder.id(), path));
            assertThat(pins()).isEmpty();
        });
    }

    /** The ledger of a recovered cluster names the nodes and directories of the original. */
    @Test
    @Tag("full")
    void theFilesOfAnotherClusterAreNotTouched() {
        simulateFile(true, () -> {
            String original = path.replace("/salvage/", "/original/salvage/");
            String segment = path.substring(0, path.indexOf("/salvage/")) + "/t0-0/partition.metadata";

            assertThat(errorOf(saved -> saved.read(holder.id(), original, 0))).isEqualTo(Errors.RESOURCE_NOT_FOUND);
            assertThat(errorOf(saved -> saved.read(99, path, 0))).isEqualTo(Errors.RESOURCE_NOT_FOUND);
            assertThat(errorOf(saved -> saved.remove(holder.id(), original))).isEqualTo(Errors.INVALID_REQUEST);
            assertThat(errorOf(saved -> saved.remove(holder.id(), segment))).isEqualTo(Errors.INVALID_REQUEST);
            call(saved -> saved.remove(99, path));
            call(saved -> saved.remove(third.id(), path));

            assertThat(readAll(holder.id())).isEqualTo(o.world.salvaged(entry)).isNotEmpty();
        });
    }
}
