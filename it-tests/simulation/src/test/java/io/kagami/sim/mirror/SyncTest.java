package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The periodic syncs of group offsets and topic configs. */
class SyncTest {
    private static final long ROUND_MS = 3_000;

    private static SourceLog create(MirrorWorld world) {
        world.configs.put("groups.sync.interval.ms", "2000");
        world.source.create("t0", 2);
        world.source.produce(world.source.log("t0", 0), 20);
        return world.source.log("t0", 0);
    }

    private static void start(MirrorWorld world) {
        world.startMirror();
        world.awaitEqual();
        world.run(ROUND_MS);
    }

    /** One request at a time to each broker would take 20 seconds. */
    @ParameterizedTest
    @ValueSource(ints = {10, 17})
    @Tag("full")
    void theOffsetsOfManySelectedGroupsAreSyncedConcurrently(int fetchVersion) {
        simulate(world -> {
            world.source.fetchVersion = fetchVersion;
            world.source.links().forEach(link -> link.delay(50, 0));
            world.configs.put("groups.exclude", "no.*");
            long half = create(world).end / 2;
            start(world);
            List<String> groups = IntStream.range(0, 600).mapToObj(i -> "g" + i).toList();
            groups.forEach(group -> world.source.groups.commit(group, "t0", 0, half, 0));
            world.source.groups.commit("not-me", "t0", 0, half, 0);
            world.source.groups.commit("g0", "elsewhere", 3, 5, 0);
            world.source.groups.commit("g0", "t0", 1, 0, -1);
            world.source.groups.commit("g1", "t0", 1, -1, -1);
            world.run(6_000);
            Stores stores = world.auditor.stores();
            assertThat(stores.offsets("t0", 0).keySet()).isEqualTo(Set.copyOf(groups));
            stores.offsets("t0", 0)
                    .forEach((group, commit) -> assertThat(
                                    List.of(commit.offset(), commit.leaderEpoch(), commit.metadata()))
                            .isEqualTo(List.of(half, 0, "of " + group)));
            assertThat(stores.offsets("t0", 1)).containsOnlyKeys("g0");
            assertThat(world.committed("g0", "t0", 1)).isZero();
            assertThat(stores.offsets("elsewhere", 3)).isEmpty();
            MirrorSync sync = world.operator.sync("groups");
            assertThat(sync.state()).isEqualTo("OK");
            assertThat(sync.lastSuccessAgoMs()).isBetween(0L, 6000L);
        });
    }

    @Test
    void m44_aClockThatIsSetBackByADayStopsNothing() {
        simulate(world -> {
            world.configs.put("throttle.rate", "10000");
            SourceLog log = create(world);
            start(world);
            world.world.node(1).machine().setClock(-86_400_000);
            world.source.produce(log, 20);
            world.source.groups.commit("g", "t0", 0, log.end, 0);
            world.await("the offset", 20_000, () -> world.committed("g", "t0", 0) == log.end);
            assertThat(world.operator.sync("groups").lastSuccessAgoMs()).isBetween(0L, ROUND_MS);
        });
    }

    @Test
    void aFailedConfigSyncIsReportedAndStopsNeitherRecordsNorOffsets() {
        simulate(world -> {
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            create(world);
            world.source.groups.commit("g", "t0", 0, 1, 0);
            start(world);
            MirrorSync configs = world.operator.sync("configs");
            assertThat(configs.state()).isEqualTo("FAILED");
            assertThat(configs.errorMessage())
                    .contains("TOPIC_AUTHORIZATION_FAILED", "the local topic keeps its current configs");
            assertThat(configs.lastSuccessAgoMs()).isEqualTo(-1);
            assertThat(world.operator.sync("groups").state()).isEqualTo("OK");
            assertThat(world.committed("g", "t0", 0)).isEqualTo(1);
            world.source.configsError = Errors.NONE;
            world.run(10_000);
            assertThat(world.operator.sync("configs").state()).isEqualTo("OK");
        });
    }

    @Test
    void configsAreFollowedButAShorterRetentionWaitsForTheOperator() {
        simulate(world -> {
            create(world);
            world.source.configs.put("t0", Map.of("retention.ms", "900000", "segment.bytes", "5000000"));
            start(world);
            assertThat(world.topic("t0").configs()).isEqualTo(world.source.configs.get("t0"));
            world.source.configs.put("t0", Map.of("retention.ms", "600000", "max.message.bytes", "7700"));
            world.run(ROUND_MS);
            assertThat(world.topic("t0").configs())
                    .isEqualTo(Map.of(
                            "retention.ms", "900000", "max.message.bytes", "7700", RetentionRules.START_HELD, "true"));
            MirrorSync held = world.operator.sync("configs");
            assertThat(held.state()).isEqualTo("CONFIG_HELD");
            assertThat(held.details().differences())
                    .anyMatch(notice(StatusCode.CONFIG_HELD, "topic", "t0")
                            .and(notice(StatusCode.CONFIG_HELD, "change", "from 900000 to 600000")));
            ok(world.operator.recover("t0", Permit.ACCEPT_CONFIG));
            world.run(1_000);
            assertThat(world.topic("t0").configs()).isEqualTo(world.source.configs.get("t0"));
            assertThat(world.operator.sync("configs").state()).isEqualTo("OK");
        });
    }

    @Test
    void aLongerDefaultRetentionOfTheSourceIsCopiedAndKept() {
        simulate(world -> {
            create(world);
            world.source.defaults.putAll(Map.of("retention.ms", "-1", "segment.bytes", "5000000"));
            start(world);
            assertThat(world.topic("t0").configs())
                    .isEqualTo(Map.of("retention.ms", "-1", RetentionRules.SOURCE_CONFIGS, "segment.bytes=5000000"));
            world.source.defaults.remove("segment.bytes");
            world.source.defaults.put("retention.ms", "604800000"); // The destination has the same default.
            world.run(ROUND_MS);
            assertThat(world.topic("t0").configs())
                    .isEqualTo(Map.of("retention.ms", "-1", RetentionRules.START_HELD, "true"));
        });
    }

    @Test
    void aDrainDoesNotWaitForTheNextInterval() {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "3600000"), world -> {
            create(world);
            world.configs.put("groups.sync.interval.ms", "3600000");
            start(world);
            world.source.groups.commit("g", "t0", 0, 2, 0);
            world.source.configs.put("t0", Map.of("max.message.bytes", "7700"));
            ok(world.operator.drain("t0", 10_000));
            assertThat(world.committed("g", "t0", 0)).isEqualTo(2);
            assertThat(world.topic("t0").configs()).containsEntry("max.message.bytes", "7700");
        });
    }

    /** The auditor checks that no offset is ever beyond the log or its leader epoch. */
    @Test
    @Tag("full")
    void afterRandomEventsTheOffsetsEqualThoseOfTheSource() {
        simulate(3, world -> {
            world.source.fetchVersion = world.random.nextBoolean() ? 10 : 17;
            create(world);
            world.startMirror();
            for (int i = 0; i < 40; i++) {
                world.run(world.random.nextInt(800));
                randomEvent(world);
            }
            world.awaitEqual();
            world.run(10_000);
            world.source.groups.committed.forEach((group, offsets) ->
                    offsets.forEach((at, there) -> assertThat(world.committed(group, "t0", at.partition()))
                            .as("%s at %s", group, at)
                            .isEqualTo(there.offset())));
        });
    }

    private static void randomEvent(MirrorWorld world) {
        Source source = world.source;
        Random random = world.random;
        int partition = random.nextInt(source.logs("t0").size());
        SourceLog log = source.log("t0", partition);
        String group = "g" + random.nextInt(3);
        switch (random.nextInt(9)) {
            case 0, 1 -> source.produce(log, 1 + random.nextInt(10));
            case 2, 3 -> source.groups.commit(group, "t0", partition, random.nextInt((int) log.end + 1), log.epoch);
            case 4 -> source.elect(log);
            case 5 -> source.nodes.get(1 + random.nextInt(3)).disconnect();
            case 6 -> world.crash();
            case 7 -> {
                // The offset exists before the destination has the partition.
                int added = source.logs("t0").size();
                source.addPartition("t0", source.topics.get("t0"));
                SourceLog newest = source.log("t0", added);
                source.produce(newest, 5);
                source.groups.commit(group, "t0", added, newest.end, newest.epoch);
            }
            default -> source.groups.movedTo.put(group, 1 + random.nextInt(3));
        }
    }

    @Test
    @Tag("full")
    void groupsBeyondTheLimitOnLongIdsAreReportedAndNotStored() {
        simulate(world -> {
            create(world);
            world.configs.put("groups.sync.interval.ms", "3600000");
            int fitting = (int) (LongNames.CHARACTERS_MAX / Short.MAX_VALUE);
            for (int number = 0; number < fitting + 2; number++) {
                world.source.groups.committed.put(
                        "%04d".formatted(number) + "g".repeat(Short.MAX_VALUE - 4),
                        Map.of(new PartitionName("t0", 0), GroupPosition.consumer(3, 0, "")));
            }
            world.source.groups.commit("ordinary", "t0", 0, 3, 0);
            start(world);
            world.crash(false);
            world.run(ROUND_MS);
            assertThat(world.committed("ordinary", "t0", 0)).isEqualTo(3);
            assertThat(world.auditor.stores().offsets("t0", 0).size()).isEqualTo(fitting + 1);
            // Each group has a row for its synced offset, and one for its covered offsets.
            assertThat(longStateKeys(world)).isEqualTo(2L * fitting);
            assertThat(world.operator.sync("groups").errorMessage()).contains("gggg...", "limit on long group IDs");
        });
    }

    private static long longStateKeys(MirrorWorld world) {
        TopicImage states = world.topic(OwnTopics.MIRROR_STATE);
        return IntStream.range(0, states.partitions())
                .mapToObj(partition -> world.auditor.log(1, states, partition))
                .flatMap(log -> log.batches().values().stream())
                .flatMap(batch -> StreamSupport.stream(batch.header().spliterator(), false))
                .filter(row -> row.keySize() > Short.MAX_VALUE)
                .map(row -> row.key())
                .distinct()
                .count();
    }
}
