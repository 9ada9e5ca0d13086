package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * A broker of an earlier release and one of this build mirror each other, and each is operated with the other's CLI. Like {@link RollingUpgrade},
 * it belongs to no tier: run it with {@code it-tests/upgrade}.
 */
class MixedReleases {
    private static final int PARTITIONS = 2;
    private static final String TOPIC = "orders";
    private static final String MIRROR = "dr";

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));

    @AutoClose
    private final KagamiProcess older = KagamiProcess.stopped("older", Map.of());

    @AutoClose
    private final KagamiProcess newer = KagamiProcess.stopped("newer", Map.of());

    @Test
    void aTopicFailsOverAndBackInBothDirections() throws IOException {
        assertThat(previous.resolve("bin/kagami"))
                .as("the earlier release; run it-tests/upgrade DISTRIBUTION")
                .isExecutable();
        older.distribution(previous);
        older.start();
        newer.start();
        Fill.create(older.bootstrap(), TOPIC, PARTITIONS, Map.of());
        Fill.batches(older.bootstrap(), TOPIC, PARTITIONS, 10);

        create(older, newer);
        mirror(older, newer);
        runTheOtherCommands(newer);
        failOver(newer, "--drain", "--timeout", "60s");

        create(newer, older);
        mirror(newer, older);
        runTheOtherCommands(older);
        failOver(older, "--drain", "--timeout", "60s");

        mirror(older, newer);
        failOver(newer);

        for (KagamiProcess broker : List.of(older, newer)) {
            assertThat(json(run(broker, "ledger", List.of("--json")))).isEmpty();
            mirrors(broker, "--delete");
        }
    }

    private void create(KagamiProcess source, KagamiProcess destination) throws IOException {
        String config = Files.writeString(
                        destination.dir().resolve("mirror.properties"), "bootstrap.servers=" + source.bootstrap())
                .toString();
        mirrors(destination, "--create", "--mirror-config", config);
        assertThat(mirrors(destination, "--plan", "--topics", TOPIC)).contains(TOPIC);
    }

    private void mirror(KagamiProcess source, KagamiProcess destination) {
        mirrors(destination, "--start", "--topics", TOPIC);
        awaitState(destination, "MIRRORING");
        Eventually.succeeds(
                SOON, () -> RawComparer.assertIdentical(source.bootstrap(), destination.bootstrap(), TOPIC));
    }

    private void runTheOtherCommands(KagamiProcess broker) {
        assertThat(run(broker, "mirrors", List.of("--list"))).contains(MIRROR);
        mirrors(broker, "--pause", "--topics", TOPIC);
        awaitState(broker, "PAUSED");
        mirrors(broker, "--resume", "--topics", TOPIC);
        awaitState(broker, "MIRRORING");
        mirrors(broker, "--recover", "--topics", TOPIC);
        assertThat(mirrors(broker, "--describe")).contains(TOPIC);
        Eventually.succeeds(SOON, () -> mirrors(broker, "--check"));
        mirrors(broker, "--verify");
    }

    private void failOver(KagamiProcess broker, String... options) {
        List<String> before = records(broker);
        List<String> stop = new ArrayList<>(List.of("--stop", "--topics", TOPIC));
        stop.addAll(List.of(options));
        mirrors(broker, stop.toArray(String[]::new));
        awaitState(broker, "STOPPED");
        Fill.batches(broker.bootstrap(), TOPIC, PARTITIONS, 3);
        assertThat(records(broker)).containsAll(before).hasSizeGreaterThan(before.size());
    }

    /** Without the lines that give each partition's offset range. */
    private static List<String> records(KagamiProcess broker) {
        return Reading.all(broker.bootstrap(), TOPIC, "read_committed").stream()
                .filter(line -> !line.contains(" from "))
                .toList();
    }

    private void awaitState(KagamiProcess broker, String state) {
        Eventually.succeeds(SOON, () -> assertThat((List<?>) ((Map<?, ?>)
                                json(mirrors(broker, "--describe", "--json")).get(0))
                        .get("partitions"))
                .hasSize(PARTITIONS)
                .allSatisfy(partition ->
                        assertThat(((Map<?, ?>) partition).get("state")).isEqualTo(state)));
    }

    private static List<?> json(String text) {
        return (List<?>) JsonText.read(text);
    }

    private String mirrors(KagamiProcess broker, String... arguments) {
        List<String> all = new ArrayList<>(List.of("--mirror", MIRROR));
        all.addAll(List.of(arguments));
        return run(broker, "mirrors", all);
    }

    /** Runs the CLI of the other release, which must succeed. */
    private String run(KagamiProcess broker, String command, List<String> arguments) {
        Path cli = broker.equals(older) ? Checkout.distribution() : previous;
        List<String> all = new ArrayList<>(List.of(command, "--bootstrap-server", broker.bootstrap()));
        all.addAll(arguments);
        return Cli.run(cli.resolve("bin/kagami").toString(), all).ok().out();
    }
}
