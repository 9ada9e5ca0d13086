package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Three clusters that mirror from each other, in rows, back again, and in circles that must not be. */
@FullTier
class FailbackIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    private static final Map<String, KagamiProcess> CLUSTERS = new HashMap<>();
    private static final Map<String, Operator> OPERATORS = new HashMap<>();

    /** Mirrors between all of them, named like {@code a-to-b} at b; none has a topic by itself. */
    @BeforeAll
    static void start() {
        for (String name : List.of("a", "b", "c")) {
            CLUSTERS.put(
                    name,
                    KagamiProcess.start("failback-" + name, Map.of("mirror.metadata.refresh.interval.ms", "500")));
            OPERATORS.put(name, new Operator(CLUSTERS.get(name)));
        }
        CLUSTERS.keySet().forEach(from -> CLUSTERS.keySet().stream()
                .filter(to -> !to.equals(from))
                .forEach(to -> OPERATORS.get(to).create(from + "-to-" + to, bootstrap(from))));
    }

    @AfterAll
    static void stop() {
        OPERATORS.values().forEach(Operator::close);
        CLUSTERS.values().forEach(KagamiProcess::close);
    }

    private static String bootstrap(String cluster) {
        return CLUSTERS.get(cluster).bootstrap();
    }

    private static String mirror(String from, String to) {
        return from + "-to-" + to;
    }

    private static void produce(String at, String topic, int records, String text) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap(at), Map.of())) {
            for (int i = 0; i < records; i++) {
                Fill.get(producer.send(new ProducerRecord<>(topic, 0, null, Fill.bytes(text + i))));
            }
        }
    }

    private static TopicResult tell(PrivateApi command, String from, String to, String topic, String... options) {
        List<TopicResult> results = OPERATORS.get(to).tell(command, mirror(from, to), topic, options);
        assertThat(results).hasSize(1);
        return results.get(0);
    }

    private static void copy(String from, String to, String topic, String... options) {
        OPERATORS.get(to).done(PrivateApi.START_MIRROR_TOPICS, mirror(from, to), topic, options);
        same(from, to, topic);
    }

    private static void same(String from, String to, String topic) {
        Eventually.mirrored(SOON, bootstrap(from), bootstrap(to), List.of(topic));
        RawComparer.assertIdentical(bootstrap(from), bootstrap(to), topic);
    }

    private static void promote(String from, String to, String topic) {
        OPERATORS.get(to).done(PrivateApi.STOP_MIRROR_TOPICS, mirror(from, to), topic);
    }

    private static List<String> records(String at, String topic) {
        return Reading.all(bootstrap(at), topic, "read_uncommitted");
    }

    @Test
    void aChainWorksAThreeHopLoopIsRefusedAndTheMiddleCanBePromoted() {
        String topic = "chained";
        Fill.create(bootstrap("a"), topic, 2, Map.of());
        produce("a", topic, 100, "written at A ");
        copy("a", "b", topic);
        copy("b", "c", topic);
        RawComparer.assertIdentical(bootstrap("a"), bootstrap("c"), topic);

        Eventually.succeeds(SOON, () -> assertThat(
                        tell(PrivateApi.START_MIRROR_TOPICS, "c", "a", topic).errorMessage())
                .contains("would create a loop", " -> ", "nothing was truncated"));
        assertThat(tell(PrivateApi.START_MIRROR_TOPICS, "b", "a", topic).errorMessage())
                .contains("the reverse mirror is not stopped", "mirror a-to-b on the source");

        promote("a", "b", topic);
        produce("b", topic, 100, "written at B ");
        same("b", "c", topic);
        assertThat(OPERATORS.get("c").partitions("b-to-c", topic)).hasSize(2).allMatch(OnScriptedSource::isMirroring);
    }

    @Test
    void m43_failbackAfterTheForwardMirrorWasDeletedCutsOnlyWhatTheOtherNeverGot() {
        String topic = "there-and-back";
        Fill.create(bootstrap("a"), topic, 1, Map.of());
        produce("a", topic, 10, "common ");
        Operator b = OPERATORS.get("b");
        b.create("forward", bootstrap("a"));
        b.done(PrivateApi.START_MIRROR_TOPICS, "forward", topic);
        same("a", "b", topic);
        b.done(PrivateApi.STOP_MIRROR_TOPICS, "forward", topic);
        b.delete("forward");
        produce("a", topic, 4, "never copied ");
        produce("b", topic, 20, "after the failover ");

        List<String> before = records("a", topic);
        assertThat(tell(PrivateApi.START_MIRROR_TOPICS, "b", "a", topic).errorMessage())
                .contains("4 destination offsets, [10, 14)", "last mirrored position 10");
        assertThat(records("a", topic)).isEqualTo(before);
        copy("b", "a", topic, "truncate-local");
        assertThat(OPERATORS.get("a").ledger(topic)).singleElement().satisfies(entry -> assertThat(entry)
                .containsEntry("kind", "FAILBACK_CUT")
                .hasEntrySatisfying("salvaged", file -> assertThat(file).isNotNull()));
    }

    /** Nobody writes where it is copied to, so no start may want to cut anything, whichever side the newest position is at. */
    @Test
    void changesOfDirectionWantNothingCutThatBothHave() {
        String topic = "to-and-fro";
        Fill.create(bootstrap("a"), topic, 1, Map.of());
        for (String way : List.of("ab", "ba", "ba", "ab")) {
            String from = way.substring(0, 1);
            String to = way.substring(1);
            produce(from, topic, 5, "written at " + from + " ");
            copy(from, to, topic);
            promote(from, to, topic);
        }
        assertThat(records("b", topic))
                .filteredOn(line -> line.contains("written at"))
                .hasSize(20);
    }

    /**
     * B and C are promoted copies of A, and what they write afterwards has the same offsets and epochs. A copies the one, then the other; B may
     * not take the position where its mirror at A ended for common any more.
     */
    @Test
    void theWrongLineageOfTwoOldMirrorsIsNoAlignmentPosition() {
        String topic = "two-lines";
        Fill.create(bootstrap("a"), topic, 1, Map.of());
        produce("a", topic, 5, "common ");
        for (String copy : List.of("b", "c")) {
            copy("a", copy, topic);
            promote("a", copy, topic);
            produce(copy, topic, 10, "written at " + copy + " ");
        }
        copy("b", "a", topic);
        promote("b", "a", topic);
        copy("c", "a", topic, "truncate-local");
        promote("c", "a", topic);

        List<String> before = records("b", topic);
        assertThat(tell(PrivateApi.START_MIRROR_TOPICS, "a", "b", topic).errorMessage())
                .contains("11 destination offsets, [5, 16)");
        assertThat(records("b", topic)).isEqualTo(before);
        copy("a", "b", topic, "truncate-local");
        assertThat(records("b", topic)).noneMatch(line -> line.contains("written at b"));
    }

    @Test
    void bothSidesStartedAtOnceFailAndWhatBothHaveToThemselvesIsNotLost() {
        String topic = "both-ways";
        Fill.create(bootstrap("a"), topic, 1, Map.of());
        produce("a", topic, 5, "common ");
        copy("a", "b", topic);
        promote("a", "b", topic);
        produce("a", topic, 5, "written at A ");
        produce("b", topic, 5, "written at B ");
        List<String> atA = records("a", topic);
        List<String> atB = records("b", topic);

        List<TopicResult> results = Stream.of(List.of("a", "b"), List.of("b", "a"))
                .map(way -> CompletableFuture.supplyAsync(
                        () -> tell(PrivateApi.START_MIRROR_TOPICS, way.get(0), way.get(1), topic, "truncate-local")))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        Announce.say("both sides: " + results);
        boolean both = results.stream().allMatch(result -> result.errorCode() == 0);
        if (both) {
            for (List<String> way : List.of(List.of("a", "b"), List.of("b", "a"))) {
                MirrorPartitionDescription failed = OPERATORS
                        .get(way.get(1))
                        .becomes(mirror(way.get(0), way.get(1)), topic, 0, OnScriptedSource::failedForGood);
                assertThat(failed.error().code())
                        .isIn(
                                "REVERSE_MIRROR",
                                "MIRROR_LOOP",
                                "LOCAL_RECORDS",
                                "NO_ALIGNMENT_POSITION",
                                "LOGS_DIVERGE");
            }
            // nothing is cut by two that see each other; one that was a moment faster may have cut what it was allowed
            // to
            boolean keptA = records("a", topic).equals(atA);
            boolean keptB = records("b", topic).equals(atB);
            assertThat(keptA || keptB).as("the records of one side").isTrue();
            // a cut that was called off in the last moment is taken back a moment later
            Eventually.succeeds(Duration.ofSeconds(30), () -> {
                assertThat(cuts("a", topic) == 0).isEqualTo(keptA);
                assertThat(cuts("b", topic) == 0).isEqualTo(keptB);
            });
        } else {
            // one was faster: the other's is refused, and it copies what that one keeps
            boolean toB = results.get(0).errorCode() == 0;
            same(toB ? "a" : "b", toB ? "b" : "a", topic);
            assertThat(toB ? records("a", topic) : records("b", topic)).isEqualTo(toB ? atA : atB);
        }
    }

    /** How many cuts the loss ledger tells of and has not taken back. */
    private static long cuts(String broker, String topic) {
        return OPERATORS.get(broker).ledger(topic).stream()
                .mapToLong(entry -> "CUT_CALLED_OFF".equals(entry.get("kind")) ? -1 : 1)
                .sum();
    }
}
