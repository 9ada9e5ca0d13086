package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.ChangeScreen;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code kagami mirrors failover}: an unplanned failover. */
@Command(
        name = "failover",
        customSynopsis = "kagami mirrors failover NAME --topics TOPICS [OPTIONS]",
        description = {
            "Stop mirroring now and make the topics writable.",
            "Needs no source, but loses what is not mirrored yet; a drain loses nothing.",
            "Flags override the mirror configs failover.mode and failover.offset.gap."
        },
        footer = {
            "  kagami mirrors failover prod --topics all",
            "  kagami mirrors failover prod --topics orders --dry-run"
        })
public final class FailoverAction extends StopAction {
    private static final long AUTO = -1;
    private static final long NONE = 0;

    @Option(
            names = "--force",
            description =
                    "Also fail over topics not checked against the source for divergence, and give up damaged offsets that block it.")
    private boolean force;

    @Option(names = "--consistent", description = "Go back to the cut, which keeps exactly-once results exact.")
    private boolean consistent;

    @Option(names = "--covered-offsets", description = "Set groups back to offsets whose output is mirrored.")
    private boolean coveredOffsets;

    @Option(names = "--latest-offsets", description = "Keep the latest synced offsets; groups may skip work.")
    private boolean latestOffsets;

    @Option(
            names = "--offset-gap",
            paramLabel = "N",
            converter = OffsetGapConverter.class,
            description =
                    "Skip at least N offsets above the source's end, for consumers that store their own, such as Flink. Also 'auto' or 'none'.")
    private Long offsetGap;

    /** Null until a preview has told. */
    private Boolean previewsCut;

    static final class OffsetGapConverter implements ITypeConverter<Long> {
        @Override
        public Long convert(String value) {
            if (value.equals("auto")) {
                return AUTO;
            } else if (value.equals("none")) {
                return NONE;
            }
            long offsets = value.matches("\\d{1,15}") ? Long.parseLong(value) : -1;
            if (offsets < 1 || offsets > MirrorTopicsRequest.OFFSET_GAP_MAX) {
                throw new TypeConversionException(
                        "expected none, auto, or a number from 1 to " + MirrorTopicsRequest.OFFSET_GAP_MAX);
            }
            return offsets;
        }
    }

    public FailoverAction(Screen screen, Clusters clusters) {
        super(screen, clusters, false);
    }

    @Override
    protected List<String> options() {
        List<String> options = new ArrayList<>();
        if (force) {
            options.add("force");
        }
        if (consistent) {
            options.add("consistent");
        }
        if (coveredOffsets) {
            options.add("covered-offsets");
        }
        if (latestOffsets) {
            options.add("latest-offsets");
        }
        if (offsetGap != null) {
            options.add(offsetGap == NONE ? "no-offset-gap" : "offset-gap");
        }
        return options;
    }

    private long modes() {
        return Stream.of(consistent, coveredOffsets, latestOffsets)
                .filter(given -> given)
                .count();
    }

    @Override
    protected int run() {
        require(modes() <= 1, "give only one of --consistent, --covered-offsets and --latest-offsets");
        return super.run();
    }

    @Override
    protected void onPreview(MirrorResponse preview) {
        if (preview.errorCode() == 0) {
            previewsCut = StoredFailover.isConsistent(StoredFailover.of(preview.notices()))
                    || !new ChangeScreen(preview)
                            .having(StatusCode.CUT_FORECAST)
                            .isEmpty();
        }
    }

    private boolean goesToCut() {
        return consistent || Boolean.TRUE.equals(previewsCut);
    }

    @Override
    protected String question() {
        return goesToCut() ? "Truncate to the cut and fail over" : super.question();
    }

    @Override
    protected MirrorTopicsRequest request(List<String> options) {
        return super.request(options)
                .withOffsetGap(offsetGap == null || offsetGap == AUTO || offsetGap == NONE ? null : offsetGap);
    }

    @Override
    protected Optional<String> consequence() {
        if (goesToCut()) {
            return Optional.of(
                    "Mirroring stops, the logs are truncated to the consistent cut, and the topics become writable. "
                            + "Records beyond the cut, also plain ones, and records that are not mirrored yet will be missing on the destination.");
        }
        return Optional.of(
                "Mirroring stops and the topics become writable. Records that are not mirrored yet will be missing on the destination. "
                        + "If a topic is forwarded, its producers on Kagami keep running, and their records no longer reach the source."
                        + (previewsCut == null && modes() == 0
                                ? " If the mirror has a consistent cut, the logs may also be truncated to it."
                                : ""));
    }
}
