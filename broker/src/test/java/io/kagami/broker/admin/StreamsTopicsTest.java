package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.api.HostPort;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StreamsTopicsTest {
    @TempDir
    Path directory;

    private RaftCluster cluster;
    private StreamsTopics topics;

    @BeforeEach
    void start() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        topics = new StreamsTopics(
                cluster,
                new MetadataOptions(
                        listener -> new HostPort("localhost", 9092),
                        false,
                        true,
                        1,
                        (short) 1,
                        Map.of(),
                        Map.of(),
                        (wanted, together) -> Optional.empty(),
                        Map.of()));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Optional<String> create(int replicationFactor, String... names) {
        return topics.create(
                        Stream.of(names)
                                .map(name -> new CreatableTopic()
                                        .setName(name)
                                        .setNumPartitions(2)
                                        .setReplicationFactor((short) replicationFactor))
                                .toList(),
                        Access.UNRESTRICTED)
                .toCompletableFuture()
                .join();
    }

    @Test
    void aRefusalIsReportedButAnExistingTopicIsNot() {
        assertThat(create(3, "app-log")).isPresent();
        assertThat(create(-1, "app-log")).isEmpty();
        assertThat(create(-1, "app-log")).isEmpty();
        assertThat(cluster.image().topics().get("app-log").partitions()).isEqualTo(2);
    }

    @Test
    void nothingIsCreatedWhileAMirrorWouldCopyOneOfTheTopics() {
        cluster.propose(new MirrorCreated(
                        "m",
                        Map.of("bootstrap.servers", "a:1", "topics.include", "app-.*", "topics.exclude", "app-local")))
                .toCompletableFuture()
                .join();
        assertThat(create(-1, "other", "app-log")).isPresent();
        assertThat(create(-1, "app-local")).isEmpty();
        assertThat(cluster.image().topics()).containsOnlyKeys("app-local");
    }
}
