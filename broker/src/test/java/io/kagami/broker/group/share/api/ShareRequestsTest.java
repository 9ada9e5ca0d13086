package io.kagami.broker.group.share.api;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareRequestsTest {
    @Test
    void aSessionTakesEachEpochOnce() {
        ShareSession session = new ShareSession(new ShareSession.Key("g", "a"), null, null, null);

        assertThat(Stream.of(2, 1, 1, 3, 2).map(session::advance)).containsExactly(false, true, false, false, true);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 0, true, NONE",
        "true, 0, true, NOT_LEADER_OR_FOLLOWER",
        "false, -1, true, NOT_LEADER_OR_FOLLOWER",
        "false, 0, false, KAFKA_STORAGE_ERROR"
    })
    void onlyAReadableLeaderThatIsNotFencedIsFound(boolean fenced, int tenure, boolean readable, Errors error) {
        Partition partition = fake(Partition.class, Map.of("tenure", tenure, "readable", readable));
        Partitions partitions = fake(
                Partitions.class,
                Map.of(
                        "image",
                        TestCluster.of(1).withTopic("t", 1, 1).state(),
                        "get",
                        Optional.of(partition),
                        "isFenced",
                        fenced));

        ShareLookup.Found found =
                new ShareLookup(partitions, new Session(new InetSocketAddress(0), "TEST")).find(PARTITION);

        assertThat(found.error()).isEqualTo(error);
        assertThat(found.partition() != null).isEqualTo(error == Errors.NONE);
    }
}
