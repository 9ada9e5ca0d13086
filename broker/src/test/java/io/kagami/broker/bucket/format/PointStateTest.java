package io.kagami.broker.bucket.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.config.MirrorSecurityConfig;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.SecurityChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.mirror.credentials.MirrorCredentials;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PointStateTest {
    private static final String SECRET = "s3cret";
    private static final String OF_MIRROR = "ssl.key.password of the mirror m";
    private static final List<String> OTHERS = List.of("the SCRAM user alice", "the broker config vendor.token");

    @TempDir
    Path directory;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 1, 1, 2);

    @BeforeEach
    void setSecrets() {
        cluster.apply(new MirrorRecord.MirrorCreated(
                "m", keys("right", false).encrypt("m", Map.of("ssl.key.password", SECRET))));
        cluster.apply(
                new SecurityChange.CredentialsChanged("alice", Map.of("SCRAM-SHA-256", SECRET), SECRET + "-seed"));
        cluster.apply(
                new ConfigRecord.BrokerConfigChanged("", Map.of("vendor.token", SECRET, "log.retention.ms", "5")));
    }

    private MirrorCredentials keys(String file, boolean inCluster) {
        return new MirrorSecurityConfig(directory.resolve(file), List.of(), List.of(), List.of(), List.of(), List.of())
                .credentials(() -> inCluster ? OptionalInt.of(1) : OptionalInt.empty());
    }

    private static Point stored(PointState.Sealed state) throws BucketException {
        MemoryStore store = new MemoryStore();
        PointKey key = new PointKey("p", 1, 2, 3, true);
        new Point(key, 0, Map.of(), Map.of(), state.metadata(), state.secrets(), Map.of()).store(store, key.path());
        Point point = Point.load(store, key.path());
        for (ByteBuffer part : List.of(point.metadata(), point.secrets())) {
            assertThat(StandardCharsets.ISO_8859_1.decode(part.duplicate()).toString())
                    .doesNotContain(SECRET);
        }
        return point;
    }

    @Test
    void theKeyFileOpensTheWholeState() throws BucketException {
        PointState opened = PointState.open(
                stored(PointState.seal(cluster.state(), keys("right", true))), Optional.of(keys("right", false)));

        assertThat(opened.missing()).isEmpty();
        assertThat(ClusterSnapshot.encode(opened.state())).isEqualTo(ClusterSnapshot.encode(cluster.state()));
    }

    @Test
    void withoutTheKeyTheSecretsAreNamed() throws BucketException {
        Point point = stored(PointState.seal(cluster.state(), keys("right", true)));
        keys("wrong", false).seal("");

        for (String file : Arrays.asList(null, "wrong", "absent")) {
            PointState opened = PointState.open(point, Optional.ofNullable(file).map(name -> keys(name, false)));
            assertThat(opened.missing()).hasSize(3).contains(OF_MIRROR).containsAll(OTHERS);
            assertThat(opened.state().security().credentials()).isEmpty();
            assertThat(opened.state().brokerConfigs()).isEqualTo(Map.of("", Map.of("log.retention.ms", "5")));
        }
        assertThat(directory.resolve("absent")).doesNotExist();
    }

    @Test
    void aClusterWithoutAKeyFileStoresOnlyTheNames() throws BucketException {
        PointState.Sealed state = PointState.seal(cluster.state(), keys("absent", true));

        assertThat(state.problem()).isPresent();
        assertThat(PointState.open(stored(state), Optional.of(keys("right", false)))
                        .missing())
                .isEqualTo(OTHERS);
    }
}
