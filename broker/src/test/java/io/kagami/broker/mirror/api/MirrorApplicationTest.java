package io.kagami.broker.mirror.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorsApplied;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.api.Admissions;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.ConfigDiff.Kind;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirrorApplicationTest {
    private static final String JAAS = "sasl.jaas.config";
    private static final short DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED.code();

    @TempDir
    Path directory;

    private RaftCluster cluster;
    private Access access = Access.UNRESTRICTED;

    private record AllBut(AclOperation denied) implements Access {
        @Override
        public boolean allows(AclOperation operation, AclResource type, String name) {
            return operation != denied;
        }

        @Override
        public boolean check(AclOperation operation, AclResource type, String name) {
            return allows(operation, type, name);
        }

        @Override
        public boolean allowsWriteToAnyTopic() {
            return false;
        }
    }

    @BeforeEach
    void start() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {});
        propose(registration(Registration.VERSION));
        assertThat(apply(false, mirror("m", "canary")).errorCode()).isZero();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static ClusterRecord registration(int version) {
        return new BrokerRegistered(new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, version), -1);
    }

    private void propose(ClusterRecord record) {
        cluster.propose(record).toCompletableFuture().join();
    }

    /** A null password keeps the stored one. */
    private static MirrorDefinition mirror(String name, String password, String... pairs) {
        Map<String, String> configs = new HashMap<>(Map.of(
                "bootstrap.servers", "a:1,b:1", "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN"));
        configs.put(
                JAAS,
                password == null
                        ? null
                        : "org.apache.kafka.common.security.plain.PlainLoginModule required username=u password="
                                + password + ";");
        for (int i = 0; i < pairs.length; i += 2) {
            configs.put(pairs[i], pairs[i + 1]);
        }
        return new MirrorDefinition(name, configs);
    }

    private MirrorApplication application(boolean dryRun, MirrorDefinition... mirrors) {
        return new MirrorApplication(
                cluster, Admissions.in(directory), new ApplyClusterMirrorsRequest(List.of(mirrors), dryRun), access);
    }

    private ApplyClusterMirrorsResponse apply(boolean dryRun, MirrorDefinition... mirrors) {
        long before = cluster.image().index();
        ApplyClusterMirrorsResponse response =
                application(dryRun, mirrors).run().toCompletableFuture().join();
        boolean stores = !dryRun
                && response.mirrors().stream().anyMatch(diff -> !diff.changes().isEmpty());
        assertThat(cluster.image().index() - before).as("metadata records").isEqualTo(stores ? 1 : 0);
        assertThat(response + " " + cluster.image().mirrors()).doesNotContain("canary");
        return response;
    }

    private List<ConfigDiff> changes(MirrorDefinition mirror) {
        ApplyClusterMirrorsResponse preview = apply(true, mirror);
        assertThat(preview.errorCode()).as("%s", preview).isZero();
        assertThat(apply(false, mirror)).isEqualTo(preview);
        return preview.mirrors().get(0).changes();
    }

    @Test
    void aPatternThatLooksLikeAGlobIsAWarningWithAndWithoutADryRun() {
        for (String name : List.of("m", "new")) {
            MirrorDefinition globbed = mirror(name, "canary", "topics.include", "orders*,payments.*");
            for (boolean dryRun : List.of(true, false)) {
                assertThat(apply(dryRun, globbed).mirrors().get(0).warnings())
                        .contains(StatusCode.PATTERN_GLOB
                                .of("config", "topics.include", "pattern", "orders*", "regex", "orders.*")
                                .text())
                        .noneMatch(warning -> warning.contains("payments"));
            }
        }
    }

    private Map<String, String> stored() {
        return cluster.image().mirrors().get("m").configs();
    }

    @Test
    void onlyARotatedSecretIsStoredAgain() {
        assertThat(changes(mirror("m", "canary", "bootstrap.servers", "a:1, b:1", "group.id", "ignored")))
                .isEmpty();
        assertThat(changes(mirror("m", null))).isEmpty();
        assertThat(changes(mirror("m", "canary2")))
                .containsExactly(new ConfigDiff(JAAS, Kind.CHANGED, true, null, null));
        assertThat(changes(mirror("m", "canary2"))).isEmpty();
    }

    @Test
    void withoutAlterOnTheClusterARightAndAWrongSecretLookTheSame() {
        access = new AllBut(AclOperation.ALTER);
        Map<String, String> before = stored();
        List<ConfigDiff> right = changes(mirror("m", "canary"));
        assertThat(stored()).isEqualTo(before);
        assertThat(changes(mirror("m", "other"))).isEqualTo(right);
        assertThat(stored()).isNotEqualTo(before);
    }

    @Test
    void aKeptSecretMustExistAndGoesToNoOtherAddress() {
        assertThat(apply(false, mirror("new", null), mirror("m", null, "bootstrap.servers", "c:1"))
                        .mirrors())
                .extracting(MirrorDiff::errorCode)
                .containsExactly(Errors.INVALID_CONFIG.code(), Errors.INVALID_CONFIG.code());
        assertThat(changes(mirror("m", "canary", "bootstrap.servers", "c:1")))
                .containsExactly(new ConfigDiff("bootstrap.servers", Kind.CHANGED, false, "a:1,b:1", "c:1"));
    }

    @Test
    void anOmittedKeyIsDeletedButThePinAndAnOmittedMirrorStay() {
        changes(mirror("m", null, "throttle.rate", "5", "source.cluster.id", "id"));
        propose(new MirrorRecord.SourcePinned("m", "id"));
        assertThat(changes(mirror("m", null)))
                .containsExactly(new ConfigDiff("throttle.rate", Kind.REMOVED, false, "5", null));
        assertThat(apply(false, mirror("m", null, "source.cluster.id", "other")).errorCode())
                .isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(apply(false).unlisted()).containsExactly("m");
        assertThat(stored()).doesNotContainKey("throttle.rate");
        assertThat(cluster.image().mirrors().get("m").sourceClusterId()).isEqualTo("id");
        access = new AllBut(AclOperation.DESCRIBE);
        assertThat(apply(false).unlisted()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"CREATE,new", "ALTER,new", "ALTER_CONFIGS,m", "DESCRIBE_CONFIGS,m"})
    void oneMissingRightRefusesEverything(AclOperation denied, String refused) {
        access = new AllBut(denied);
        for (boolean dryRun : List.of(true, false)) {
            ApplyClusterMirrorsResponse response = apply(dryRun, mirror("m", "other"), mirror("new", "p"));
            assertThat(response.errorCode()).isEqualTo(DENIED);
            assertThat(response.mirrors()).extracting(MirrorDiff::mirror).containsExactly(refused);
        }
    }

    @Test
    void onlyAnAclSyncNeedsAlterOnTheCluster() {
        access = new AllBut(AclOperation.ALTER);
        assertThat(apply(false, mirror("new", "p", "acls.exclude", "*")).errorCode())
                .isZero();
        assertThat(apply(false, mirror("new", "p")).errorCode()).isEqualTo(DENIED);
    }

    @Test
    void aNewQuotaSyncNeedsTheRightToAlterQuotas() {
        access = new AllBut(AclOperation.ALTER_CONFIGS);

        assertThat(apply(true, mirror("new", "p")).errorCode()).isZero();
        assertThat(apply(true, mirror("new", "p", "quotas.sync", "true")).errorCode())
                .isEqualTo(DENIED);
    }

    @Test
    void aConcurrentChangeRefusesEverything() {
        MirrorApplication stale = application(false, mirror("new", "p"), mirror("m", "other"));
        propose(new MirrorRecord.MirrorConfigChanged("m", Map.of("salvage", "false")));
        assertThat(stale.run()
                        .handle((response, failure) -> Refused.codeOf(Causes.of(failure)))
                        .toCompletableFuture()
                        .join())
                .isEqualTo(Errors.INVALID_UPDATE_VERSION.code());
        assertThat(cluster.image().mirrors()).containsOnlyKeys("m");
    }

    @Test
    void theRecordWaitsForTheUpgradeOfAllNodes() {
        ClusterState previous = ClusterState.EMPTY.apply(1, registration(4)).state();
        assertThat(ClusterRules.check(previous, new MirrorsApplied(List.of())).map(Refusal::errorCode))
                .contains(Errors.UNSUPPORTED_VERSION.code());
    }
}
