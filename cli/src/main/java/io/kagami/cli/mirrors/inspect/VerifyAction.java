package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.verify.Verification;
import io.kagami.cli.verify.VerifyReport;
import io.kagami.cli.verify.VerifyScope;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code kagami mirrors verify}: its options, its progress bar and its output. */
@Command(
        name = "verify",
        customSynopsis = "kagami mirrors verify NAME [OPTIONS]",
        description = {
            "Compare records, offsets, configs and ACLs with the source.",
            "Reads every replica, or a pushed topic's leader. Exits with 1 on a difference."
        },
        footer = {
            "  kagami mirrors verify prod --rate 20M",
            "  kagami mirrors verify prod --topics orders --partitions 0 --from-offset 1000"
        })
public final class VerifyAction extends MirrorAction {
    private static final int BAR_WIDTH = 30;

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            split = ",",
            description = "Compare the records of these partitions only.")
    private Set<Integer> partitions;

    @Option(names = "--from-offset", paramLabel = "OFFSET", description = "The first offset to compare.")
    private Long fromOffset;

    @Option(names = "--to-offset", paramLabel = "OFFSET", description = "The offset after the last one to compare.")
    private Long toOffset;

    @Option(
            names = "--rate",
            paramLabel = "BYTES",
            converter = RateConverter.class,
            description =
                    "Read at most this much per second from the source, such as 500K or 20M (decimal; default: no limit).")
    private Long rate;

    @Option(names = "--compacted", description = "Compare as compacted topics, for those that were compacted earlier.")
    private boolean compacted;

    /** Reads bytes per second, with an optional decimal suffix. */
    public static final class RateConverter implements ITypeConverter<Long> {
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

    public VerifyAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        require(
                from() >= 0 && (partitions == null || partitions.stream().allMatch(number -> number >= 0)),
                "--partitions and --from-offset must not be negative");
        require(to() > from(), "--to-offset is exclusive and must be above --from-offset");
        try (Wire wire = connect(Verification.REQUEST_TIME)) {
            return verify(wire, selection.request(mirror, List.of()));
        }
    }

    private long from() {
        return fromOffset == null ? 0 : fromOffset;
    }

    private long to() {
        return toOffset == null ? Long.MAX_VALUE : toOffset;
    }

    private int verify(Wire wire, MirrorTopicsRequest request) {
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
                            warning -> {
                                panel.erase();
                                screen.printError(warning);
                            },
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
            lines.addAll(FindingLines.section("Differences", report.findings(), Severity.ERROR, context()));
            lines.addAll(FindingLines.section("Could not be compared", report.findings(), Severity.UNKNOWN, context()));
            lines.addAll(FindingLines.section(
                    "Not compared, or different as expected", report.findings(), Severity.WARNING, context()));
            lines.addAll(List.of("", report.summary()));
        }
        lines.forEach(screen.out()::println);
        return report.isEqual() ? ExitCode.DONE : ExitCode.FAILED;
    }
}
