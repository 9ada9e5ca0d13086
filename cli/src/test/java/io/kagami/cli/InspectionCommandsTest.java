package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.mirrors.inspect.DiskForecast;
import io.kagami.cli.mirrors.inspect.VerifyAction;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InspectionCommandsTest {
    private static final long GIB = 1L << 30;

    private final ShellRun shell = new ShellRun();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --verify                                            | --mirror is missing
            --verify --mirror m --rate 0                        | expected bytes per second above 0
            --verify --mirror m --from-offset 5 --to-offset 5   | --to-offset is exclusive
            --verify --mirror m --partitions=-1                 | must not be negative
            --describe --rate 1M                                | --rate requires --verify
            --check --mirror m --max-lag=-1                     | --max-lag must be 0 to
            --list --max-lag 5                                  | --max-lag requires --check
            --start --mirror m --topics t --start-position latest | requires --create or --plan
            --plan --mirror m --start-position latest           | set topics.start.position with kagami configs
            --check --mirror m --source a:1                     | --source requires --create or --plan
            """)
    void wrongUsageSendsNothing(String arguments, String message) {
        assertThat(shell.run(("mirrors " + arguments).split(" "))).isEqualTo(2);
        assertThat(shell.err()).contains(message);
        assertThat(shell.cluster.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"7, 7", "500K, 500000", "20mb/s, 20000000", "3G, 3000000000"})
    void ratesAreDecimal(String text, long bytesPerSecond) {
        assertThat(new VerifyAction.RateConverter().convert(text)).isEqualTo(bytesPerSecond);
    }

    @ParameterizedTest
    @CsvSource({"WARNING, 0, true", "ERROR, 1, false"})
    void onlyErrorsFailACheckAndTextsStayText(Severity severity, int exitCode, boolean ready) {
        MirrorFinding finding = new MirrorFinding(severity, "SYNC", null, "group \u001b[2J", null);
        shell.cluster.answers.put(
                PrivateApi.CHECK_CLUSTER_MIRROR,
                new CheckClusterMirrorResponse(
                        (short) 0, null, 1, 2, -1, List.of(finding), null, null, null, null, null));

        assertThat(shell.run("mirrors", "--check", "--mirror", "m", "--max-lag", "5"))
                .isEqualTo(exitCode);
        assertThat(shell.out()).contains("lag unknown", "SYNC: group").doesNotContain("\u001b");
        assertThat(shell.cluster.asked).containsExactly(new MirrorTopicsRequest("m", List.of(), List.of(), List.of()));
        assertThat(shell.cluster.lastCommand.maxLagMs()).isEqualTo(5_000);
        assertThat(shell.run("mirrors", "--check", "--mirror", "m", "--json")).isEqualTo(exitCode);
        assertThat(shell.out()).contains("\"ready\": " + ready, "\"lagMs\": null");
    }

    @ParameterizedTest
    @CsvSource({"10, 1, false,", "12, 3, false, ERROR", "12, 3, true, WARNING", "12, 2, false,", "-1, 3, false,"})
    void theFullestBrokerDecidesWhetherACopyFits(
            long gibibytes, int replicationFactor, boolean upperBound, Severity severity) {
        DiskForecast disk = new DiskForecast(
                1000 * GIB,
                500 * GIB,
                gibibytes * GIB,
                replicationFactor,
                Map.of(1, 100 * GIB, 2, 10 * GIB, 3, 100 * GIB),
                upperBound);

        assertThat(disk.findings())
                .extracting(MirrorFinding::severity)
                .isEqualTo(Stream.ofNullable(severity).toList());
        assertThat(disk.findings())
                .allMatch(finding -> finding.notice().is(StatusCode.DISK_TOO_SMALL)
                        && finding.notice().values().get("broker").equals("2")
                        && finding.notice().values().get("free").equals("10.0 GiB"));
    }
}
