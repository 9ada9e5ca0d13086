package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The demo of the README: it starts a real Kafka, mirrors it and proves that all is identical. */
@ExtendWith(Sources.class)
class DemoIT {
    private static final long TIMEOUT_SECONDS = 300;

    @Test
    void theDemoMirrorsEverythingAndSaysThatItIsIdentical() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once"),
                Map.of(),
                TIMEOUT_SECONDS);
        assertIdentical(result);
    }

    @Test
    @FullTier
    void theDemoTakesTheUsersOwnSource(SourceKafka source) {
        Fill.create(source.bootstrap(), "demo-own", 2, Map.of());
        Fill.everyKindOfBatch(source.bootstrap(), "demo-own", 2, Seed.random("demo"));
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--source", source.bootstrap()),
                Map.of(),
                TIMEOUT_SECONDS);
        assertIdentical(result);
        assertThat(result.out()).contains("demo-own");
    }

    @Test
    @FullTier
    void onThreeNodesAGroupContinuesAfterANodeAndTheSourceAreKilled() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--nodes", "3"),
                Map.of(),
                2 * TIMEOUT_SECONDS);
        Announce.say(result.out());
        assertIdentical(result);
        assertThat(result.out())
                .containsSubsequence(
                        "3 Kagami nodes",
                        "Killed node",
                        "committed offset 10,300",
                        "Killed the source",
                        "Failed over 6 topics",
                        "continued at offset 10,300");
    }

    @Test
    @FullTier
    void theRoundTripEndsOnKafkaAtIdenticalOffsets() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--round-trip"),
                Map.of(),
                2 * TIMEOUT_SECONDS);
        Announce.say(result.out());
        assertIdentical(result);
        assertThat(result.out())
                .containsSubsequence(
                        "Drained 6 topics",
                        "Pushed 7 topics",
                        "committed offset 10,751",
                        "Handed over 7 topics",
                        "continued at offset 10,751",
                        "mirrored 500 new records",
                        "Exported payments");
    }

    @Test
    @FullTier
    void theSampleDataMovesToASecondKafka() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--move"),
                Map.of(),
                2 * TIMEOUT_SECONDS);
        Announce.say(result.out());

        assertThat(result.ok().out())
                .containsSubsequence(
                        "Move 6 topics",
                        "committed offset 10,250",
                        "continued at offset 10,250 on the target",
                        "Moved 6 topics",
                        "The target has the same",
                        "Rolled back 2 topics",
                        "The source has the same",
                        "continued at offset 10,750 on the source");
    }

    @Test
    @FullTier
    void aSpoiledTopicReturnsFromTheBucket() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--undo"),
                Map.of(),
                2 * TIMEOUT_SECONDS);
        Announce.say(result.out());
        assertIdentical(result);
        assertThat(result.out())
                .containsSubsequence(
                        "Spoiled orders", "earlier 30,000 records", "back at offset 9,000", "mirrors orders again");
    }

    @Test
    @FullTier
    void theBooksBalanceAfterTheSourceIsKilledUnderABank() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("demo", "--once", "--disaster"),
                Map.of(),
                2 * TIMEOUT_SECONDS);
        Announce.say(result.out());
        assertThat(result.exitCode()).as("%s", result).isZero();
        List<String> totals = result.out()
                .lines()
                .filter(line -> line.matches(" +(transfers|debits|credits) +[\\d,]+ +\\S+"))
                .map(line -> line.replaceAll("[a-z ]+", " "))
                .toList();
        assertThat(totals).as(result.out()).hasSize(3).containsOnly(totals.get(0));
    }

    private static void assertIdentical(Cli.Result result) {
        assertThat(result.exitCode()).as("%s", result).isZero();
        List<String> table = result.out()
                .lines()
                .filter(l -> l.strip().matches(".*\\s\\d[\\d,. ]*\\s.*\\b(yes|no)\\s*$"))
                .toList();
        assertThat(table)
                .as("the table in %s", result.out())
                .isNotEmpty()
                .allMatch(l -> l.strip().endsWith("yes"));
        assertThat(result.out()).contains("Every record batch is identical on source and destination");
    }
}
