package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.SubscriptionChanged;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SettingsRoomTest {
    private static final int REPLICAS_OF_256_MIB = 16_384;
    private static final Uuid PLAIN = new Uuid(1, 1);
    private static final Uuid MIRRORED = new Uuid(1, 2);
    private static final Map<String, String> VALUES = Map.of("key", "1");
    private static final Map<String, String> DELETION = Collections.singletonMap("key", null);
    private static final Map<String, String> MEBIBYTE = Map.of("key", "x".repeat(1 << 19));
    private static final List<ClusterRecord> ADDITIONS = List.of(
            addAcl(AclOwners.MANUAL, "a"),
            new MirrorCreated("second", VALUES),
            new CredentialsChanged("user", VALUES, "seed"),
            new QuotasChanged(new QuotaEntity(null, "client"), VALUES),
            new BrokerConfigChanged("1", VALUES),
            new GroupConfigChanged("group", VALUES),
            new SubscriptionChanged("metrics", VALUES),
            new TopicConfigChanged(PLAIN, VALUES),
            new TopicConfigChanged(MIRRORED, MEBIBYTE),
            topic("new", new Uuid(1, 3), VALUES, null));

    private ClusterState state = ClusterState.EMPTY;
    private final SettingsRoom room = new SettingsRoom(() -> state, REPLICAS_OF_256_MIB);

    private static ClusterRecord topic(String name, Uuid id, Map<String, String> configs, String mirror) {
        return new TopicCreated(name, id, List.of(0), configs, mirror, Uuid.ZERO_UUID);
    }

    private static ClusterRecord addAcl(String owner, String topic) {
        return new AclsChanged(owner, List.of(AclOwners.lockOf(topic)), List.of());
    }

    private CompletableFuture<Void> store(ClusterRecord record) {
        ClusterState.Applied applied = state.apply(state.index() + 1, record);
        assertThat(applied.refusal()).isEmpty();
        state = applied.state();
        return CompletableFuture.completedFuture(null);
    }

    private boolean admits(ClusterRecord record) {
        Throwable failure = room.admit(record, () -> store(record))
                .handle((done, thrown) -> thrown)
                .toCompletableFuture()
                .join();
        if (failure != null) {
            assertThat(((Refused) failure).errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
        }
        return failure == null;
    }

    private void fill(int mebibytes) {
        for (int i = 0; i < mebibytes; i++) {
            store(new GroupConfigChanged("filler-" + i, MEBIBYTE)).join();
        }
    }

    @BeforeEach
    void createTopics() {
        assertThat(List.of(
                        new ClusterRecord.ClusterIdSet("cluster"),
                        new MirrorCreated("m", Map.of()),
                        topic("plain", PLAIN, Map.of(), null),
                        topic("mirrored", MIRRORED, Map.of(), "m")))
                .allMatch(this::admits);
    }

    @Test
    void everyKindCountsAlsoAfterASnapshot() {
        for (ClusterRecord record : ADDITIONS) {
            long before = state.settingsBytes();
            assertThat(admits(record)).isTrue();
            assertThat(state.settingsBytes()).isGreaterThan(before);
        }
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(state)).settingsBytes())
                .isEqualTo(state.settingsBytes());
    }

    @Test
    void growthIsRefusedUntilDeletionsMakeRoom() {
        fill(32);
        assertThat(ADDITIONS).noneMatch(this::admits);

        assertThat(List.of("filler-0", "filler-1")).allMatch(group -> admits(new GroupConfigChanged(group, DELETION)));
        assertThat(ADDITIONS).allMatch(this::admits);
    }

    @Test
    void replacementsDeletionsAndHoldsWorkFarAboveTheLimit() {
        assertThat(ADDITIONS).allMatch(this::admits);
        fill(70);

        assertThat(List.of(
                        new TopicConfigChanged(PLAIN, Map.of("key", Long.toString(Long.MAX_VALUE))),
                        addAcl(AclOwners.MANUAL, "a"),
                        new AclsChanged(AclOwners.MANUAL, List.of(), List.of(AclOwners.lockOf("a"))),
                        new CredentialsChanged("user", DELETION, "seed"),
                        new TopicDeleted(PLAIN),
                        new TopicConfigChanged(
                                MIRRORED, Map.of(RetentionRules.START_HELD, "true", "retention.ms", "-1")),
                        topic("copy", new Uuid(2, 1), VALUES, "m"),
                        topic("bare", new Uuid(2, 2), Map.of(), null),
                        topic(OwnTopics.MIRROR_STATE, new Uuid(2, 3), VALUES, null)))
                .allMatch(this::admits);
        assertThat(room.admit(addAcl(AclOwners.LOCK, "copy"), () -> CompletableFuture.completedFuture(true)))
                .isCompletedWithValue(true);
    }

    @Test
    void aSyncHasTwiceTheLimit() {
        fill(63);
        assertThat(admits(addAcl("m", "a"))).isTrue();
        fill(64);
        assertThat(admits(addAcl("m", "b"))).isFalse();
    }

    @Test
    void anOpenProposalCountsUntilItFails() {
        fill(30);
        CompletableFuture<Void> open = new CompletableFuture<>();
        assertThat(room.admit(new GroupConfigChanged("first", MEBIBYTE), () -> open))
                .isNotDone();
        assertThat(admits(new GroupConfigChanged("second", MEBIBYTE))).isFalse();

        open.cancel(false);
        assertThat(admits(new GroupConfigChanged("second", MEBIBYTE))).isTrue();
    }

    @Test
    void aSmallHeapHoldsFiftyThousandAcls() {
        List<Acl> acls = IntStream.range(0, 50_000)
                .mapToObj(i -> AclOwners.lockOf("orders-of-tenant-" + i))
                .toList();

        assertThat(admits(new AclsChanged(AclOwners.MANUAL, acls, List.of()))).isTrue();
        assertThat(ADDITIONS).allMatch(this::admits);
    }

    @Test
    void aMirrorCanBeReconfiguredUpToTwiceTheLimit() {
        fill(62);
        assertThat(admits(new MirrorConfigChanged("m", VALUES))).isTrue();
        assertThat(admits(new MirrorConfigChanged("m", MEBIBYTE))).isFalse();
        fill(70);
        assertThat(admits(new MirrorConfigChanged("m", DELETION))).isTrue();
    }
}
