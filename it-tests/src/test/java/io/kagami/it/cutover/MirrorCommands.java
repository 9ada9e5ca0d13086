package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Runs the guides' {@code kagami mirrors} commands on {@link Clusters}, and waits for what the guides say to wait for. */
final class MirrorCommands {
    private final Clusters clusters;
    private final Path config;

    MirrorCommands(Clusters clusters) throws IOException {
        this.clusters = clusters;
        config = clusters.kagamiAdministrator().write(clusters.kafka().dir());
    }

    Cli.Result attempt(String command, List<String> topics, String... options) {
        List<String> arguments =
                new ArrayList<>(List.of("mirrors", command, MIRROR, "--topics", String.join(",", topics)));
        arguments.addAll(List.of(options));
        return execute(arguments);
    }

    void alter(String config) {
        execute(new ArrayList<>(List.of(
                        "configs",
                        "alter",
                        "--entity-type",
                        "cluster-mirrors",
                        "--entity-name",
                        MIRROR,
                        "--add-config",
                        config)))
                .ok();
    }

    private Cli.Result execute(List<String> arguments) {
        Announce.say(LocalTime.now(ZoneId.systemDefault()) + " kagami " + String.join(" ", arguments));
        arguments.addAll(List.of("--json", "--command-config", config.toString()));
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                arguments,
                Map.of(),
                Duration.ofMinutes(7).toSeconds());
        Announce.say(result.out().replaceAll("\\s+", " ") + result.err());
        return result;
    }

    Cli.Result run(String command, List<String> topics, String... options) {
        return attempt(command, topics, options).ok();
    }

    /** The items in one value of the topic's causes with that code. */
    static List<String> named(Cli.Result result, String topic, StatusCode code, String value) {
        return objects((Map<?, ?>) JsonText.read(result.out()), "topics")
                .filter(each -> topic.equals(each.get("topic")))
                .flatMap(each -> objects(each, "causes"))
                .filter(cause -> code.name().equals(cause.get("code")))
                .flatMap(cause -> Stream.of(
                        ((Map<?, ?>) cause.get("values")).get(value).toString().split(",? ")))
                .toList();
    }

    private static Stream<Map<?, ?>> objects(Map<?, ?> parent, String key) {
        return parent.get(key) instanceof List<?> list ? list.stream().map(each -> (Map<?, ?>) each) : Stream.empty();
    }

    void await(Consumer<MirrorDescription> assertion) {
        try (Operator operator = clusters.operator()) {
            Eventually.within(PATIENCE.multipliedBy(2))
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreExceptions()
                    .untilAsserted(() -> assertion.accept(operator.describe(MIRROR)));
        }
    }

    /** Waits until Kagami has what Kafka has now. */
    void awaitMirrored(List<String> topics) {
        Map<TopicPartition, Long> ends = clusters.ends(Side.KAFKA, topics);
        await(mirror -> ends.forEach((partition, end) -> assertThat(find(mirror.topics(), partition))
                .as("%s, to %d", partition, end)
                .matches(status -> "MIRRORING".equals(status.state()) && status.destinationOffset() >= end)));
    }

    /** Waits until Kafka has what Kagami has now. */
    void awaitPushed(List<String> topics) {
        Map<TopicPartition, Long> ends = clusters.ends(Side.KAGAMI, topics);
        await(mirror -> ends.forEach((partition, end) -> assertThat(find(mirror.pushes(), partition))
                .as("%s, to %d", partition, end)
                .matches(status -> "PUSHING".equals(status.state()) && status.sourceOffset() >= end)));
    }

    void awaitWaiting(String group) {
        await(mirror -> assertThat(mirror.syncs())
                .flatMap(sync -> sync.details().warnings())
                .anyMatch(note -> note.is(StatusCode.GROUPS_WAITING)
                        && note.values().get("groups").contains(group)));
    }

    static MirrorPartitionDescription find(List<MirrorTopicDescription> topics, TopicPartition partition) {
        return topics.stream()
                .filter(each -> each.topic().equals(partition.topic()))
                .flatMap(each -> each.partitions().stream())
                .filter(each -> each.partition() == partition.partition())
                .findFirst()
                .orElseThrow(() -> new AssertionError(partition + " is not described"));
    }

    void awaitCut() {
        await(mirror -> assertThat(mirror.health().cut())
                .matches(cut -> cut.isProven() && cut.notes().isEmpty()));
    }
}
