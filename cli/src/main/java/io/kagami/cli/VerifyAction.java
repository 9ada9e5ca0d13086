package io.kagami.cli;

import io.kagami.cli.verify.Verification;
import io.kagami.cli.verify.VerifyReport;
import io.kagami.cli.verify.VerifyScope;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code kagami mirrors --verify}: its options, its progress bar and its output. */
final class VerifyAction {
    private static final int BAR_WIDTH = 30;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            split = ",",
            description = "With --verify: only these partitions, comma-separated.")
    private Set<Integer> partitions;

    @Option(names = "--from-offset", paramLabel = "OFFSET", description = "With --verify: the first offset to compare.")
    private Long fromOffset;

    @Option(
            names = "--to-offset",
            paramLabel = "OFFSET",
            description = "With --verify: the offset after the last one to compare.")
    private Long toOffset;

    @Option(
            names = "--rate",
            paramLabel = "BYTES",
            converter = RateConverter.class,
            description = "With --verify: read at most this much per second from the source, such as 500K or 20M.")
    private Long rate;

    @Option(
            names = "--compacted",
            description = "With --verify: compare as compacted topics, for those that were compacted earlier.")
    private boolean compacted;

    /** Reads bytes per second, with an optional decimal suffix. */
    static final class RateConverter implements ITypeConverter<Long> {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,8})(?:([KMG])(?:B(?:/S)?)?)?");

        @Override
        public Long convert(String text) {
            Matcher form = FORM.matcher(text.toUpperCase(Locale.ROOT));
            if (!form.matches()) {
                throw new TypeConversionException(
                        "expected bytes per second above 0, such as 1000000, 500K, 20M or 1G");
            }
            int power = form.group(2) == null ? 0 : "KMG".indexOf(form.group(2)) + 1;
            return Long.parseLong(form.group(1)) * (long) Math.pow(1000, power);
        }
    }

    /** What is wrong with the options. */
    Optional<String> usageError(boolean verifying) {
        if (!verifying
                && (compacted
                        || Stream.of(partitions, fromOffset, toOffset, rate).anyMatch(Objects::nonNull))) {
            return Optional.of("--partitions, --from-offset, --to-offset, --rate and --compacted require --verify");
        }
        if (from() < 0 || (partitions != null && partitions.stream().anyMatch(number -> number < 0))) {
            return Optional.of("--partitions and --from-offset must not be negative");
        }
        return to() > from()
                ? Optional.empty()
                : Optional.of("--to-offset is exclusive and must be above --from-offset");
    }

    private long from() {
        return fromOffset == null ? 0 : fromOffset;
    }

    private long to() {
        return toOffset == null ? Long.MAX_VALUE : toOffset;
    }

    /** Returns the exit code. */
    int run(Wire wire, Screen screen, MirrorTopicsRequest request, boolean json) {
        VerifyScope scope = new VerifyScope(
                request.mirror(),
                request.topics(),
                request.exclude(),
                partitions == null ? Set.of() : partitions,
                from(),
                to(),
                rate == null ? 0 : rate,
                compacted);
        LivePanel panel = new LivePanel(screen);
        VerifyReport report;
        try {
            panel.draw(List.of("Comparing group offsets, configs and ACLs"));
            report = new Verification(
                            wire,
                            scope,
                            progress -> panel.draw(List.of(Bar.of(progress.fraction(), BAR_WIDTH, screen.unicode())
                                    + "  " + Numbers.bytes(progress.bytes()) + "  "
                                    + Numbers.rate(1000.0 * progress.bytes() / Math.max(1, progress.elapsedMs())))))
                    .run();
        } finally {
            panel.erase();
        }
        List<String> lines = new ArrayList<>();
        if (json) {
            lines.add(Json.write(report.json()));
        } else {
            lines.addAll(report.table().lines());
            lines.addAll(FindingLines.section("Differences", report.findings(), Severity.ERROR));
            lines.addAll(FindingLines.section("Could not be compared", report.findings(), Severity.UNKNOWN));
            lines.addAll(FindingLines.section(
                    "Not compared, or different as expected", report.findings(), Severity.WARNING));
            lines.addAll(List.of("", report.summary()));
        }
        lines.forEach(screen.out()::println);
        return report.isEqual() ? Shell.DONE : Shell.FAILED;
    }
}
