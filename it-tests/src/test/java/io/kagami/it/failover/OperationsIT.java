package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.JsonText;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The CLI knows only the coordinator's address, and that node is killed while the command runs. */
@ExtendWith(Sources.class)
@FullTier
class OperationsIT {
    private static final int VICTIM = 3;

    @Test
    void aDrainEndsOnTheNextCoordinatorAndTheCliReportsIt(SourceKafka source) {
        String name = "operations";
        Fill.create(source.bootstrap(), name, 1, Map.of());
        try (MirroringCluster cluster = new MirroringCluster(name, KagamiCluster.SHORT_SESSIONS);
                KafkaProducer<byte[], byte[]> producer = Fill.producer(
                        source.bootstrap(),
                        Map.of(
                                ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                                name,
                                ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
                                300_000))) {
            // The open transaction keeps the drain waiting until the node is dead.
            producer.initTransactions();
            producer.beginTransaction();
            Fill.get(producer.send(new ProducerRecord<>(name, Fill.bytes("last"))));
            cluster.mirror(name, source, List.of(name));
            cluster.makeCoordinator(name, VICTIM);
            CompletableFuture<Object> drain = CompletableFuture.supplyAsync(
                    () -> mirrors(cluster, VICTIM, "--stop --drain --timeout 5m --topics all"));
            Eventually.succeeds(
                    KagamiCluster.SOON, () -> assertThat(states(cluster)).containsExactly("SUCCEEDED", "DRAINING"));
            cluster.node(VICTIM).kill9();
            producer.commitTransaction();

            Map<?, ?> result = (Map<?, ?>) drain.join();
            assertThat(mirrors(cluster, 1, "--wait " + result.get("operationId")))
                    .isEqualTo(result);
            assertThat(states(cluster)).containsExactly("SUCCEEDED", "SUCCEEDED");
            cluster.awaitState(1, name, name, "STOPPED");
            assertThat(Reading.values(cluster.node(1), name, "read_committed")).containsExactly("last");
        }
    }

    private static List<Object> states(MirroringCluster cluster) {
        return ((List<?>) mirrors(cluster, 1, "--operations"))
                .stream().<Object>map(each -> ((Map<?, ?>) each).get("state")).toList();
    }

    private static Object mirrors(MirroringCluster cluster, int via, String options) {
        String line = "mirrors --mirror operations --json " + options + " --bootstrap-server "
                + cluster.node(via).bootstrap();
        return JsonText.read(Cli.kagami(line.split(" ")).ok().out());
    }
}
