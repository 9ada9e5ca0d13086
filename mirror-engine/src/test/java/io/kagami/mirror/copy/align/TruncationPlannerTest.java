package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.kagami.log.StorageFault;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** How a truncation fails. The tests of the alignment check what it removes. */
class TruncationPlannerTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final TruncationPlanner planner = new TruncationPlanner(
            fixture.node.mirror,
            fixture.node.source,
            new LogTruncator(fixture.node.mirror),
            new TruncationGuard(fixture.node.loop, fixture.node.source));

    /** An unproven divergence writes a retention gap to the ledger before the truncation begins. */
    static Stream<Arguments> ledgerFailures() {
        Refused upgrade = new Refused(Errors.UNSUPPORTED_VERSION.code(), "");
        return Stream.of(
                arguments(false, new StorageFault("", null), "TRUNCATION_FAILED", true),
                arguments(false, upgrade, "TRUNCATION_FAILED", true),
                arguments(false, new IllegalStateException(), "TRUNCATION_FAILED", false),
                arguments(true, upgrade, "LEDGER_WRITE_FAILED", true),
                arguments(true, new IllegalStateException(), "LEDGER_WRITE_FAILED", false));
    }

    @ParameterizedTest
    @MethodSource("ledgerFailures")
    void aLedgerFailureKeepsTheLogAndOnlyADiskFaultOrAnUpgradeIsRetriedWithoutLimit(
            boolean unproven, Throwable failure, String code, boolean endless) {
        fixture.node.ledger.put("add", any -> failedFuture(failure));
        planner.truncateTail(
                fixture.part,
                () -> true,
                fixture.position.orElseThrow(),
                new DivergenceFinder.Found.Point(3, 3, 3, unproven),
                false,
                () -> fixture.results.add("truncated"));

        fixture.assertEnds(code, 0, 5, "");
        assertThat(fixture.failures).extracting(Failure::endless).containsExactly(endless);
    }
}
