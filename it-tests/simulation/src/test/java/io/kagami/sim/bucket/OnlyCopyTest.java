package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.round.OnlyCopy;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.protocol.Causes;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.MajorityLoss;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing abandons a bucket that has the only copy of some records. */
class OnlyCopyTest {
    private static BucketState state(OffloadWorld tiered) {
        return tiered.world.image().bucket();
    }

    private static boolean isPinned(OffloadWorld tiered) {
        return tiered.bucket.keys().stream()
                .anyMatch(key -> key.startsWith(
                        "pins/" + Points.inheritedPinName(state(tiered).prefix())));
    }

    private static int run(OffloadWorld tiered, String machine, String subcommand, String... options) {
        return new Recovered(tiered.world, machine, tiered.settings)
                .run(subcommand, options)
                .exitCode();
    }

    /** The old prefix is pinned until the cluster has copied its chunks, and is not needed afterwards. */
    private static void assertInherits(OffloadWorld tiered, String oldPrefix) {
        tiered.mirror.await("a new prefix", () -> !state(tiered).prefix().equals(oldPrefix));
        assertThat(isPinned(tiered)).isTrue();
        assertThat(run(
                        tiered,
                        "admin",
                        "pin",
                        Points.inheritedPinName(state(tiered).prefix()),
                        "--off"))
                .isEqualTo(1);
        tiered.mirror.await("the release of the pin", () -> !isPinned(tiered));
        tiered.bucket.objects.keySet().removeIf(key -> key.startsWith(oldPrefix));
        tiered.assertReadable(tiered.mirror.applications);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "file:/other"})
    @Tag("full")
    void aNodeDoesNotStartWithAnotherUrl(String url) {
        OffloadWorld.simulate(3, tiered -> {
            Node node = tiered.world.node(1);
            node.stop().join();
            node.settings().putAll(Map.of("bucket.url", url, "remote.log.storage.system.enable", "false"));
            node.expectFailure(failure -> Causes.of(failure) instanceof ConfigFault);
            node.start();
            tiered.mirror.await("the refusal", () -> !node.running());
            node.settings().putAll(tiered.settings);
            node.start();
            tiered.mirror.await("the start", node::ready);
            tiered.assertReadable(tiered.mirror.applications);
        });
    }

    @Test
    @Tag("full")
    void aForkInheritsTheOffloadedChunks() {
        OffloadWorld.simulate(3, tiered -> {
            PointKey own = tiered.bucket.awaitPoint();
            tiered.bucket.objects.put(
                    new PointKey(own.prefix(), own.round() + 1_000, own.timeMs(), 7, true).path(),
                    tiered.bucket.objects.get(own.path()));
            assertInherits(tiered, own.prefix());
        });
    }

    @Test
    void aRecoveredQuorumInheritsTheOffloadedChunks() {
        OffloadWorld.simulate(3, tiered -> {
            String prefix = state(tiered).prefix();
            MajorityLoss.recoverOn(tiered.world, tiered.world.node(1));
            assertInherits(tiered, prefix);
            assertThat(state(tiered).target().reasons())
                    .singleElement()
                    .matches(reason -> reason.is(StatusCode.BACKUP_QUORUM_RECOVERED));
        });
    }

    @Test
    void nothingIsWrittenToAnEmptyBucketOfTheSameName() {
        Map<String, String> s3 = Map.of(
                "bucket.url",
                "s3://bucket",
                "bucket.endpoint",
                "http://127.0.0.1:22000",
                "bucket.credentials",
                "/etc/keys");
        OffloadWorld.simulate(3, s3, tiered -> {
            tiered.mirror.run(20_000);
            String prefix = tiered.bucket.awaitPoint().prefix();
            Map<String, SimBucket.Stored> elsewhere = new TreeMap<>(tiered.bucket.objects);
            tiered.bucket.objects.clear();
            tiered.world.sleep(20_000);
            assertThat(state(tiered).progress().causes())
                    .anyMatch(cause -> cause.is(StatusCode.BUCKET_LACKS_OFFLOADED));
            assertThat(tiered.bucket.keys()).isEmpty();
            tiered.bucket.objects.putAll(elsewhere);
            assertThat(tiered.bucket.awaitPoint().prefix()).isEqualTo(prefix);
            tiered.assertReadable(tiered.mirror.applications);
        });
    }

    @Test
    void theBackupOfAStoppedClusterIsDeletedOnlyWithTheLossAccepted() {
        OffloadWorld.simulate(1, tiered -> {
            String prefix = state(tiered).prefix();
            tiered.world.node(1).stop().join();
            tiered.world.sleep(120_000);
            List<String> keys = tiered.bucket.keys();
            assertThat(run(tiered, "first", "delete", prefix, "--yes")).isEqualTo(1);
            assertThat(tiered.bucket.keys()).isEqualTo(keys);
            assertThat(run(tiered, "second", "delete", prefix, "--yes", "--accept-loss"))
                    .isZero();
            assertThat(tiered.bucket.keys()).isEmpty();
        });
    }

    @Test
    void aFrozenClusterIsDiscardedOnlyAfterItHasStopped() {
        OffloadWorld.simulate(1, tiered -> {
            Recovered copy = new Recovered(tiered.world, "copy", tiered.settings).open(tiered.bucket.awaitPoint());
            String prefix = copy.prefix();
            tiered.world.sleep(3_000);
            tiered.bucket.age(prefix);
            tiered.world.sleep(3_000);
            assertThat(copy.run("delete", prefix, "--yes").exitCode()).isEqualTo(1);
            copy.node.kill();
            tiered.world.sleep(100);
            tiered.bucket.age(prefix);
            assertThat(copy.run("delete", prefix, "--yes").exitCode()).isZero();
            assertThat(tiered.bucket.keys()).noneMatch(SimBucket::isPin);
        });
    }

    @Test
    void anEmptiedBucketIsFilledFromTheSourceOnceThatIsConfirmed() {
        OffloadWorld.simulate(3, tiered -> {
            PointKey point = tiered.bucket.awaitPoint();
            SimBucket.Stored any = tiered.bucket.objects.get(point.path());
            tiered.bucket.objects.clear();
            tiered.world.sleep(20_000);
            assertThat(state(tiered).prefix()).isEqualTo(point.prefix());
            tiered.bucket.objects.put(tiered.world.image().clusterId() + ".emptied", any);
            tiered.assertReadable(tiered.mirror.applications);
            assertThat(tiered.mirror.ledger()).isEmpty();
        });
    }

    @Test
    void pinnedSalvagesKeepTheUrlAfterTheDownload() {
        OffloadWorld.simulate(1, tiered -> {
            String name = Points.keptPinName("salvage");
            PointKey point = tiered.bucket.awaitPoint();
            tiered.bucket.objects.put(new Points.Pin(name, point, 0).path(), tiered.bucket.objects.get(point.path()));
            tiered.mirror.setTopicConfig(OffloadWorld.TOPIC, OffloadWorld.ENABLE, "false");
            tiered.mirror.await("the download", () -> !state(tiered).hasOffloaded());
            tiered.mirror.run(5_000);
            assertThat(OnlyCopy.refuses(tiered.world.image(), "")).isPresent();
            assertThat(run(tiered, "admin", "pin", name, "--off", "--accept-loss"))
                    .isZero();
            tiered.mirror.await(
                    "the release",
                    () -> OnlyCopy.refuses(tiered.world.image(), "").isEmpty());
        });
    }

    /** The original collects the index pages that it has rewritten. Its truncation begins another generation. */
    @Test
    void aRecoveredClusterWithoutItsPinFindsItsChunksInTheOriginalsPoints() {
        OffloadWorld.simulate(1, tiered -> {
            tiered.append(12);
            tiered.evictAll();
            long end = tiered.source.end;
            String page = tiered.head().chunks().pages().get(0).copies().get(0).path();
            Recovered copy = new Recovered(tiered.world, "copy", tiered.settings).open(tiered.bucket.awaitPoint());
            String pin =
                    Points.inheritedPinName(copy.node.cluster().image().bucket().prefix());
            assertThat(copy.run("pin", pin, "--off", "--accept-loss").exitCode())
                    .isZero();
            tiered.append(24);
            tiered.evictAll();
            tiered.mirror.allowTruncation(OffloadWorld.TOPIC);
            tiered.source.truncate(tiered.source.history.lastKey());
            tiered.mirror.source.elect(tiered.source);
            tiered.mirror.run(30_000);
            assertThat(tiered.bucket.keys()).doesNotContain(page);
            tiered.mirror.source.stopAll();
            Operator operator = tiered.mirror.operator;
            operator.via(copy.node, () -> {
                assertThat(operator.check(".*").findings())
                        .anyMatch(found -> found.notice().is(StatusCode.BUCKET_PIN_MISSING));
                assertThat(operator.cli("bucket", "take-over", "--yes").exitCode())
                        .isZero();
            });
            assertThat(read(copy.applications, end)).isEqualTo(read(tiered.mirror.applications, end));
        });
    }

    private static boolean missesPin(OffloadWorld tiered) {
        tiered.mirror.run(4_000);
        return tiered.mirror.operator.check(".*").findings().stream()
                .anyMatch(found -> found.notice().is(StatusCode.BUCKET_PIN_MISSING));
    }

    @Test
    void aMissingPinIsReportedUntilItsPointIsPinnedAgainOrTheRecordsAreCopied() {
        OffloadWorld.simulate(1, Map.of("bucket.history.ms", "600000"), tiered -> {
            PointKey older = tiered.bucket.awaitPoint();
            tiered.append(12);
            tiered.evictAll();
            PointKey point = tiered.bucket.awaitPoint();
            Recovered copy = new Recovered(tiered.world, "copy", tiered.settings).open(point);
            String prefix = copy.node.cluster().image().bucket().prefix();
            String pin = Points.inheritedPinName(prefix);
            tiered.mirror.operator.via(copy.node, () -> {
                List<String> listed = new ArrayList<>();
                tiered.bucket.faults = call -> {
                    if (call.machine().equals(copy.node.machine()) && call.operation() == SimBucket.Operation.LIST) {
                        listed.add(call.key());
                    }
                    return SimBucket.Result.SUCCESS;
                };
                assertThat(missesPin(tiered)).isFalse();
                assertThat(listed).contains("pins/" + pin + "/").doesNotContain("pins/");
                for (PointKey chosen : List.of(older, point)) {
                    assertThat(copy.run("pin", pin, "--off", "--accept-loss").exitCode())
                            .isZero();
                    assertThat(copy.run("pin", pin, "--at", chosen.path()).exitCode())
                            .isZero();
                    assertThat(missesPin(tiered)).isEqualTo(chosen.equals(older));
                }
                tiered.bucket.faults = call -> call.operation() == SimBucket.Operation.PUT
                                && call.key().startsWith(prefix)
                        ? SimBucket.Result.DENIED
                        : SimBucket.Result.SUCCESS;
                assertThat(tiered.mirror
                                .operator
                                .cli("bucket", "take-over", "--yes")
                                .exitCode())
                        .isZero();
                assertThat(copy.run("pin", pin, "--off", "--accept-loss").exitCode())
                        .isZero();
                assertThat(missesPin(tiered)).isTrue();
                tiered.bucket.faults = call -> SimBucket.Result.SUCCESS;
                tiered.mirror.run(30_000);
                assertThat(missesPin(tiered)).isFalse();
            });
        });
    }

    /** Whether {@code bucket list} suspects each point, oldest first. */
    private static List<Object> suspects(Recovered admin) {
        Map<?, ?> json = (Map<?, ?>) JsonText.read(admin.run("list", "--json").out());
        Map<?, ?> cluster = (Map<?, ?>) ((List<?>) json.get("clusters")).get(0);
        return ((List<?>) cluster.get("points"))
                .stream()
                        .<Object>map(point -> ((Map<?, ?>) point).get("suspect"))
                        .toList();
    }

    @Test
    @Tag("full")
    void theListMarksThePointsThatMayNeedALostObject() {
        OffloadWorld.simulate(1, Map.of("bucket.history.ms", "600000"), tiered -> {
            Recovered admin = new Recovered(tiered.world, "admin", tiered.settings);
            assertThat(suspects(admin)).containsOnly(false);
            tiered.bucket.keys().stream()
                    .filter(key -> ObjectKey.parse(key).isPresent())
                    .forEach(tiered.bucket::lose);
            tiered.assertReadable(tiered.mirror.applications);
            tiered.mirror.run(40_000);
            assertThat(suspects(admin)).startsWith(true).endsWith(false);
            PointKey newest = tiered.bucket.awaitPoint();
            tiered.bucket.faults = call ->
                    call.operation() == SimBucket.Operation.PUT ? SimBucket.Result.DENIED : SimBucket.Result.SUCCESS;
            tiered.bucket.corrupt(newest.path());
            assertThat(suspects(admin)).startsWith(true).endsWith(false, true);
        });
    }

    private static List<?> read(Applications reader, long end) {
        return reader.client.retry(60_000, () -> reader.records.consume(OffloadWorld.PARTITION, 0, end));
    }
}
