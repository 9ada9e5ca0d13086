package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorError;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ClusterStateTest {
    private static final Uuid A = new Uuid(1, 1);
    private static final Uuid B = new Uuid(2, 2);
    private static final Uuid NONE = Uuid.ZERO_UUID;

    private ClusterState state = ClusterState.EMPTY;

    private static ClusterRecord topic(String name, Uuid id, String mirror, Uuid source) {
        return new TopicRecord.TopicCreated(name, id, List.of(3, 4), Map.of(), mirror, source);
    }

    private void apply(ClusterRecord... records) {
        for (ClusterRecord record : records) {
            ClusterState.Applied applied = state.apply(state.index() + 1, record);
            assertThat(applied.refusal()).as("%s", record).isEmpty();
            state = applied.state();
        }
    }

    private void refused(short code, ClusterRecord record) {
        ClusterState.Applied applied = state.apply(state.index() + 1, record);
        assertThat(applied.refusal().map(Refusal::errorCode)).as("%s", record).contains(code);
        assertThat(applied.state().topics()).isEqualTo(state.topics());
        assertThat(applied.state().mirrors()).isEqualTo(state.mirrors());
        assertThat(applied.state().nextProducerId()).isEqualTo(state.nextProducerId());
    }

    @Test
    void topicNamesFollowKafkasRules() {
        apply(topic("a.b", A, null, NONE));
        for (String bad : Arrays.asList("", ".", "..", "a b", "ü", "x/y", "x".repeat(250))) {
            refused(Errors.INVALID_TOPIC_EXCEPTION.code(), topic(bad, B, null, NONE));
        }
        refused(Errors.TOPIC_ALREADY_EXISTS.code(), topic("a.b", B, null, NONE));
        refused(Errors.INVALID_TOPIC_EXCEPTION.code(), topic("a_b", B, null, NONE));
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), topic("c", A, null, NONE));
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), topic("c", NONE, null, NONE));
        refused(
                Errors.INVALID_PARTITIONS.code(),
                new TopicRecord.TopicCreated("c", B, List.of(), Map.of(), null, NONE));
        apply(topic("x".repeat(249), B, null, NONE), new TopicRecord.TopicDeleted(A));
        apply(topic("a_b", A, null, NONE));
    }

    @Test
    void theTopicsOfTheCoordinatorsAreCompactedWhoeverMadeThem() {
        ClusterRecord byHand = new TopicRecord.TopicCreated(
                "__consumer_offsets",
                A,
                List.of(0),
                Map.of("cleanup.policy", "delete", "retention.ms", "1"),
                null,
                NONE);
        apply(byHand, topic("__transaction_state", B, null, NONE), topic("t", new Uuid(9, 9), null, NONE));
        assertThat(state.topics().get("__consumer_offsets").configs())
                .isEqualTo(Map.of("cleanup.policy", "compact", "retention.ms", "1"));
        assertThat(state.topics().get("__transaction_state").configs()).containsEntry("cleanup.policy", "compact");
        assertThat(state.topics().get("t").configs()).isEmpty();
        for (String policy : new String[] {"delete", "compact,delete", "", null}) {
            Map<String, String> change = new HashMap<>();
            change.put("cleanup.policy", policy);
            apply(new ConfigRecord.TopicConfigChanged(A, change));
            assertThat(state.topics().get("__consumer_offsets").configs())
                    .as("after %s", policy)
                    .containsEntry("cleanup.policy", "compact");
        }
    }

    @Test
    void aTopicOfASimilarNameDoesNotKeepTheBrokerFromMakingItsOwn() {
        apply(topic("__consumer.offsets", A, null, NONE), topic("__consumer_offsets", B, null, NONE));
        apply(new TopicRecord.TopicDeleted(A));
        refused(Errors.INVALID_TOPIC_EXCEPTION.code(), topic("__consumer.offsets", A, null, NONE));
    }

    @Test
    void aTopicCanBeAdoptedOnlyWhenItIsKnownToBeTheSourcesTopic() {
        apply(
                new MirrorRecord.MirrorCreated("m", Map.of()),
                new MirrorRecord.MirrorCreated("n", Map.of()),
                topic("t", A, null, NONE));
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), new MirrorRecord.TopicAdopted(A, "m", B, Set.of()));
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), new MirrorRecord.TopicAdopted(A, "m", NONE, Set.of()));
        refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), new MirrorRecord.TopicAdopted(A, "x", A, Set.of()));
        apply(new MirrorRecord.TopicAdopted(A, "m", A, Set.of()));
        assertThat(state.topics().get("t").mirrored()).isTrue();
        refused(MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR.code(), new MirrorRecord.TopicAdopted(A, "n", A, Set.of()));
        apply(
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()),
                new MirrorRecord.TopicAdopted(A, "n", A, Set.of()));
    }

    @Test
    void aTopicOfASourceWithoutIdsIsTakenUpAgainByItsOwnMirrorOnly() {
        apply(
                new MirrorRecord.MirrorCreated("m", Map.of()),
                topic("t", A, "m", NONE),
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()),
                new MirrorRecord.TopicAdopted(A, "m", NONE, Set.of()),
                new MirrorRecord.TopicAdopted(A, "m", B, Set.of()));
        assertThat(state.topics().get("t").sourceTopicId()).isEqualTo(B);
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), new MirrorRecord.TopicAdopted(A, "m", new Uuid(9, 9), Set.of()));
        refused(Errors.INCONSISTENT_TOPIC_ID.code(), new MirrorRecord.TopicAdopted(A, "m", NONE, Set.of()));
    }

    @Test
    void anIdThatTheSourceGivesLaterIsKeptAndChangesNothingElse() {
        apply(
                new MirrorRecord.MirrorCreated("m", Map.of()),
                topic("t", A, "m", NONE),
                topic("other", B, null, NONE),
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.PAUSED, Set.of(Permit.RECOPY)));
        TopicImage before = state.topics().get("t");
        Uuid there = new Uuid(9, 9);
        ClusterRecord learned = new MirrorRecord.SourceIdsLearned(
                "m",
                List.of(
                        new MirrorRecord.SourceId(A, there),
                        new MirrorRecord.SourceId(B, there),
                        new MirrorRecord.SourceId(new Uuid(3, 3), there)));
        apply(learned);
        TopicImage after = state.topics().get("t");
        assertThat(after.sourceTopicId()).isEqualTo(there);
        assertThat(List.of(after.desired(), after.desiredIndex(), after.permits()))
                .isEqualTo(List.of(before.desired(), before.desiredIndex(), before.permits()));
        assertThat(state.topics().get("other").sourceTopicId()).isEqualTo(NONE);
        apply(new MirrorRecord.SourceIdsLearned("m", List.of(new MirrorRecord.SourceId(A, B))));
        assertThat(state.topics().get("t").sourceTopicId())
                .as("the first one stays")
                .isEqualTo(there);
        refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), new MirrorRecord.SourceIdsLearned("x", List.of()));
    }

    @Test
    void aSourceIsPinnedOnceAndDesiredStatesNeedTheTopicInTheMirror() {
        apply(new MirrorRecord.MirrorCreated("m", Map.of("k", "v")), new MirrorRecord.SourcePinned("m", "s1"));
        apply(new MirrorRecord.SourcePinned("m", "s1"));
        refused(Errors.INCONSISTENT_CLUSTER_ID.code(), new MirrorRecord.SourcePinned("m", "s2"));
        assertThat(state.mirrors().get("m").configs()).containsEntry("k", "v");
        refused(MirrorError.CLUSTER_MIRROR_ALREADY_EXISTS.code(), new MirrorRecord.MirrorCreated("m", Map.of()));
        refused(MirrorError.INVALID_CLUSTER_MIRROR_NAME.code(), new MirrorRecord.MirrorCreated("a b", Map.of()));
        apply(topic("t", A, null, NONE));
        refused(
                MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.PAUSED, Set.of()));
        apply(new MirrorRecord.TopicAdopted(A, "m", A, Set.of()));
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        refused(
                MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(),
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.MIRRORING, Set.of()));
    }

    @Test
    void growthsThatRaceDoNotAddUpAndEpochsOnlyRise() {
        apply(topic("t", A, null, NONE), new TopicRecord.TopicGrown(A, 2, List.of(9), false));
        refused(Errors.INVALID_REQUEST.code(), new TopicRecord.TopicGrown(A, 2, List.of(9), false));
        apply(new TopicRecord.LeaderEpochRaised(A, 0, 7), new TopicRecord.LeaderEpochRaised(A, 0, 5));
        assertThat(state.topics().get("t").leaderEpochs()).containsExactly(7, 4, 9);
        refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), new TopicRecord.LeaderEpochRaised(A, 3, 5));
        refused(Errors.UNKNOWN_TOPIC_ID.code(), new TopicRecord.LeaderEpochRaised(B, 0, 5));
        apply(new TopicRecord.LeaderEpochsRaised(List.of(
                new TopicRecord.LeaderEpochRaised(A, 0, 6),
                new TopicRecord.LeaderEpochRaised(A, 2, 12),
                new TopicRecord.LeaderEpochRaised(A, 9, 12),
                new TopicRecord.LeaderEpochRaised(B, 0, 12))));
        assertThat(state.topics().get("t").leaderEpochs()).containsExactly(7, 4, 12);
        refused(
                Errors.INVALID_REQUEST.code(),
                new TopicRecord.LeaderEpochsRaised(List.of(new TopicRecord.LeaderEpochRaised(A, 0, -1))));
        refused(
                Errors.INVALID_REQUEST.code(),
                new TopicRecord.LeaderEpochsRaised(
                        Collections.nCopies(ClusterRules.RAISES_MAX + 1, new TopicRecord.LeaderEpochRaised(A, 0, 9))));
    }

    @Test
    void aMirrorTopicGrowsWithItsSourceOnlyUntilItIsStopped() {
        apply(new MirrorRecord.MirrorCreated("m", Map.of()), topic("t", A, "m", A));
        refused(Errors.INVALID_REQUEST.code(), new TopicRecord.TopicGrown(A, 2, List.of(0), false));
        apply(new TopicRecord.TopicGrown(A, 2, List.of(10), true));
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        apply(new TopicRecord.TopicGrown(A, 3, List.of(0), false));
        assertThat(state.topics().get("t").leaderEpochs()).hasSize(4);
    }

    @Test
    void aRecreatedTopicHasAnotherIncarnation() {
        apply(new MirrorRecord.MirrorCreated("m", Map.of()), topic("t", A, "m", A));
        long first = state.topics().get("t").incarnation();
        apply(
                new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()),
                new TopicRecord.TopicDeleted(A),
                topic("t", A, "m", A));
        assertThat(state.topics().get("t").incarnation()).isGreaterThan(first);
    }

    @Test
    void aTopicThatComesBackWithItsIdBeginsAboveTheLeaderEpochsThatClientsHaveSeen() {
        apply(topic("t", A, null, NONE), new TopicRecord.LeaderEpochRaised(A, 1, 40));
        apply(new TopicRecord.TopicDeleted(A));
        assertThat(state.retired()).containsOnlyKeys(A);
        state = ClusterSnapshot.decode(ClusterSnapshot.encode(state));
        apply(topic("t", A, null, NONE));
        assertThat(state.topics().get("t").leaderEpochs()).containsExactly(41, 41);
        assertThat(state.retired()).isEmpty();
        apply(new TopicRecord.TopicDeleted(A), topic("t", B, null, NONE));
        assertThat(state.topics().get("t").leaderEpochs()).containsExactly(3, 4);
    }

    @Test
    void theOldestDeletionsAreForgottenFirst() {
        for (int i = 0; i <= ClusterState.RETIRED_MAX; i++) {
            Uuid id = new Uuid(7, i);
            apply(topic("t" + i, id, null, NONE), new TopicRecord.TopicDeleted(id));
        }
        assertThat(state.retired())
                .hasSize(ClusterState.RETIRED_MAX)
                .doesNotContainKey(new Uuid(7, 0))
                .containsKeys(new Uuid(7, 1), new Uuid(7, ClusterState.RETIRED_MAX));

        // The oldest is deleted a second time, and so becomes the newest.
        for (Uuid id : List.of(new Uuid(7, 1), new Uuid(8, 0))) {
            apply(topic("t", id, null, NONE), new TopicRecord.TopicDeleted(id));
        }
        assertThat(state.retired())
                .hasSize(ClusterState.RETIRED_MAX)
                .doesNotContainKey(new Uuid(7, 2))
                .containsKeys(new Uuid(7, 1), new Uuid(7, 3));
    }

    @Test
    void producerIdsThatAMirrorHasPassedAreNotGivenFromBlocksEither() {
        apply(new ClusterRecord.ProducerIdsAllocated(1000), new ClusterRecord.ProducerIdsRaised(17));
        assertThat(state.nextProducerId()).isEqualTo(1000);
        assertThat(state.producerIdsPassed()).isEqualTo(17);
        apply(new ClusterRecord.ProducerIdsRaised(3), new ClusterRecord.ProducerIdsAllocated(1000));
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(state)).producerIdsPassed())
                .isEqualTo(17);
        apply(new ClusterRecord.ProducerIdsRaised(5000));
        assertThat(state.nextProducerId()).isEqualTo(5000);
    }

    @Test
    void anUnknownTypeOrVersionOrCutRecordStopsTheReaderByName() {
        assertThatThrownBy(() -> ClusterRecordCodec.decode(ByteBuffer.wrap(new byte[] {0, 99, 0, 0})))
                .hasMessageContaining("99");
        // states of mirror partitions were kept here once
        assertThatThrownBy(() -> ClusterRecordCodec.decode(ByteBuffer.wrap(new byte[] {0, 12, 0, 0})))
                .hasMessageContaining("unknown type of metadata record: 12");
        assertThatThrownBy(() -> ClusterRecordCodec.decode(ByteBuffer.wrap(new byte[] {0, 3, 0, 5})))
                .hasMessageContaining("version 5");
        byte[] whole = ClusterRecordCodec.encode(topic("t", A, "m", B));
        for (int length = 0; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> ClusterRecordCodec.decode(ByteBuffer.wrap(cut)))
                    .isInstanceOf(IllegalStateException.class);
        }
        assertThatThrownBy(() -> ClusterRecordCodec.decode(ByteBuffer.wrap(Arrays.copyOf(whole, whole.length + 1))))
                .hasMessageContaining("too many");
    }

    @Test
    void aSnapshotAtAnyPointAndTheRestOfTheLogGiveTheSameState() {
        long seed = Long.getLong("seed", 7);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        List<ClusterRecord> log = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            log.add(randomRecord(random));
        }
        ClusterState straight = replay(ClusterState.EMPTY, log);
        assertThat(straight.topics()).isNotEmpty();
        byte[] expected = ClusterSnapshot.encode(straight);
        for (int cut = 0; cut <= log.size(); cut += 60) {
            ClusterState half = replay(ClusterState.EMPTY, log.subList(0, cut));
            ClusterState restored = ClusterSnapshot.decode(ClusterSnapshot.encode(half));
            assertThat(ClusterSnapshot.encode(replay(restored, log.subList(cut, log.size()))))
                    .isEqualTo(expected);
        }
    }

    @Test
    void snapshotsOfEarlierVersionsAreStillRead() {
        apply(new MirrorRecord.MirrorCreated("m", Map.of("k", "v")), topic("t", A, "m", B));
        byte[] now = ClusterSnapshot.encode(state);
        TopicImage topic = state.topics().get("t");
        for (int version = 1; version <= 7; version++) {
            ByteWriter out = new ByteWriter()
                    .int16(version)
                    .int64(state.index())
                    .string(state.clusterId())
                    .int64(0);
            out.int32(1)
                    .string("t")
                    .uuid(A)
                    .int64(topic.incarnation())
                    .list(topic.leaderEpochs(), out::int32)
                    .strings(topic.configs());
            out.string("m").int8(0).uuid(B).int64(topic.desiredIndex()).int32(0);
            out.int32(1).string("m").string(null).strings(Map.of("k", "v"));
            // Each version added one field at the end, which is empty here.
            for (int added = 2; added <= version; added++) {
                switch (added) {
                    case 4 -> out.int64(0);
                    case 7 -> SecurityCodec.writeState(out, SecurityState.EMPTY);
                    default -> out.int32(0);
                }
            }
            byte[] before = out.toBytes();
            assertThat(ClusterSnapshot.encode(ClusterSnapshot.decode(before))).isEqualTo(now);
        }
    }

    private static ClusterState replay(ClusterState from, List<ClusterRecord> records) {
        ClusterState state = from;
        for (ClusterRecord record : records) {
            ClusterState.Applied applied = state.apply(state.index() + 1, record);
            state = applied.state();
        }
        return state;
    }

    private static ClusterRecord randomRecord(Random random) {
        String mirror = "m" + random.nextInt(2);
        int number = random.nextInt(6);
        String topic = "t" + number;
        Uuid id = new Uuid(1, 10 + number);
        return switch (random.nextInt(16)) {
            case 0 -> new MirrorRecord.MirrorCreated(mirror, Map.of("k", "v" + number));
            case 1, 2 -> topic(topic, id, random.nextBoolean() ? mirror : null, id);
            case 3 -> new TopicRecord.TopicDeleted(id);
            case 4 -> new TopicRecord.TopicGrown(id, 2, List.of(1), random.nextBoolean());
            case 5 -> new ConfigRecord.TopicConfigChanged(id, Map.of("k" + number, "v"));
            case 6 -> new TopicRecord.LeaderEpochRaised(id, random.nextInt(3), random.nextInt(50));
            case 7 -> new MirrorRecord.SourcePinned(mirror, "s" + random.nextInt(2));
            case 8 -> new MirrorRecord.TopicAdopted(id, mirror, id, Set.of());
            case 9 ->
                new MirrorRecord.DesiredSet(
                        mirror,
                        List.of(topic),
                        List.of(Desired.values()).get(random.nextInt(3)),
                        random.nextBoolean() ? Set.of() : Set.of(Permit.FORCE));
            case 10 ->
                new TopicRecord.LeaderEpochsRaised(List.of(
                        new TopicRecord.LeaderEpochRaised(id, random.nextInt(3), random.nextInt(50)),
                        new TopicRecord.LeaderEpochRaised(id, random.nextInt(3), random.nextInt(50)),
                        new TopicRecord.LeaderEpochRaised(new Uuid(1, 10 + random.nextInt(6)), 0, random.nextInt(50))));
            case 11 -> new MirrorRecord.MirrorConfigChanged(mirror, Map.of("k" + number, "w"));
            case 12 ->
                new ConfigRecord.BrokerConfigChanged(
                        random.nextBoolean() ? "" : "1", Map.of("mirror.num.replica.fetchers", "" + (1 + number)));
            case 13 -> new ConfigRecord.GroupConfigChanged("g" + number, Map.of("k", "" + number));
            case 14 -> new ConfigRecord.SubscriptionChanged("s" + number, Map.of("k", "" + number));
            default -> new ClusterRecord.ProducerIdsAllocated(10);
        };
    }

    @Test
    void theChunkedMapBehavesAsAHashMapAndOldVersionsStay() {
        Random random = new Random(3);
        Map<Integer, String> model = new HashMap<>();
        ChunkedMap<Integer, String> map = ChunkedMap.empty();
        ChunkedMap<Integer, String> before = map;
        Map<Integer, String> beforeModel = Map.of();
        for (int i = 0; i < 5000; i++) {
            int key = random.nextInt(700);
            ChunkedMap<Integer, String> last = map;
            if (random.nextInt(3) == 0) {
                map = map.without(key);
                model.remove(key);
            } else {
                map = map.with(key, "v" + i);
                model.put(key, "v" + i);
            }
            assertThat(changes(last, map))
                    .isEqualTo(
                            last.containsKey(key) || map.containsKey(key)
                                    ? List.of(last.get(key) + " to " + map.get(key))
                                    : List.of());
            if (i == 2500) {
                before = map;
                beforeModel = Map.copyOf(model);
            }
        }
        assertThat(map).isEqualTo(model).hasSameSizeAs(model);
        assertThat(before).isEqualTo(beforeModel);
        assertThat(map.get(null)).isNull();
        List<String> expected = new ArrayList<>();
        for (int key = 0; key < 700; key++) {
            if (!Objects.equals(beforeModel.get(key), model.get(key))) {
                expected.add(beforeModel.get(key) + " to " + model.get(key));
            }
        }
        assertThat(changes(before, map)).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(changes(ChunkedMap.empty(), map)).hasSize(model.size());
        assertThat(changes(map, ChunkedMap.empty())).hasSize(model.size());
    }

    private static List<String> changes(Map<Integer, String> before, Map<Integer, String> after) {
        List<String> changes = new ArrayList<>();
        ChunkedMap.forEachChange(before, after, (old, now) -> changes.add(old + " to " + now));
        return changes;
    }
}
