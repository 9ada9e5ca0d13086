package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.round.LostCluster;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** {@code kagami bucket list}: each cluster with the periods that its complete points cover, and its pins. */
final class ListCommand extends BucketOptions.Listing implements BucketCommand.Subcommand {
    private static final int PERIODS_SHOWN = 10;
    private static final int NAMES_SHOWN = 5;
    private static final int POINTS_READ_MAX = 10;
    private static final String SUSPECT = "  may be DAMAGED";

    private final List<String> lines = new ArrayList<>();

    @Override
    public int run(BucketSession session) throws IOException {
        PrintStream out = new Report(json).open(session);
        List<List<PointKey>> histories = new ArrayList<>(session.clusters().values());
        if (histories.isEmpty() && session.options().cluster != null) {
            throw new CommandRefused(session.config().url() + " has no point of the cluster "
                    + Printable.of(session.options().cluster) + ". Omit --cluster to see all.");
        }
        histories.sort(Comparator.comparingLong(
                points -> -points.get(points.size() - 1).timeMs()));
        List<ClusterJson> clusters = new ArrayList<>();
        for (List<PointKey> points : histories) {
            clusters.add(describe(session, points));
        }
        lines.add(
                histories.isEmpty()
                        ? session.config().url()
                                + " has no point. If you expect one, check the URL, including its prefix."
                        : "To check that the points can be recovered, run kagami bucket verify with the same bucket options.");
        new Report(json).print(out, new BucketJson(session.config().url(), clusters), lines);
        return StorageTool.OK;
    }

    private ClusterJson describe(BucketSession session, List<PointKey> points) throws BucketException {
        PointKey newest = points.get(points.size() - 1);

        lines.add("Cluster " + Printable.of(newest.prefix()));
        Inspection inspection = inspect(session, points);
        Set<PointKey> suspects = inspection.suspects();
        Function<PointKey, String> mark = point -> suspects.contains(point) ? SUSPECT : "";
        List<PointKey> complete = points.stream().filter(PointKey::complete).toList();
        if (all) {
            points.forEach(point -> lines.add(
                    "  " + Times.format(point.timeMs()) + "  " + Printable.of(point.path()) + mark.apply(point)));
        } else {
            addPeriods(complete, Report.gapless(points, session.config().intervalMs()), suspects);
        }
        lines.add(
                complete.isEmpty()
                        ? "  No point is complete."
                        : "  Newest complete point: " + age(complete.get(complete.size() - 1))
                                + mark.apply(complete.get(complete.size() - 1)));
        if (complete.size() < points.size()) {
            lines.add("  Incomplete: " + Report.count(points.size() - complete.size(), "point")
                    + (newest.complete() ? "" : ", the newest " + age(newest)));
        }
        List<Points.Pin> pins = session.points().userPins(newest.prefix());
        pins.forEach(pin -> lines.add("  Pin " + Printable.of(pin.name()) + ": "
                + Times.format(pin.point().timeMs()) + mark.apply(pin.point())));
        lines.add("");
        return new ClusterJson(
                newest.prefix(),
                inspection.content(),
                inspection.losses(),
                pins.stream()
                        .map(pin -> new PinJson(pin.name(), pin.createdMs(), Report.json(pin.point())))
                        .toList(),
                points.stream()
                        .map(point -> new ListedJson(Report.json(point), suspects.contains(point)))
                        .toList());
    }

    /** Describes the newest readable point. The suspects are the later ones, and those that may need an object whose loss it records. */
    private Inspection inspect(BucketSession session, List<PointKey> points) throws BucketException {
        ContentJson content = new ContentJson(null, null);
        LossesJson losses = new LossesJson(null, null);
        Set<PointKey> suspects = new HashSet<>();
        for (int i = points.size() - 1; i >= Math.max(0, points.size() - POINTS_READ_MAX); i--) {
            try {
                Point point = session.points().read(points.get(i));
                ClusterState image = PointState.withoutSecrets(point);
                content = addContent(image);
                losses = addLosses(session, point, image);
                image.bucket().loss().ifPresent(loss -> {
                    lines.add(
                            "  Lost objects, such as " + Printable.of(loss.key().path()));
                    // A point has the metadata from before its round, so the loss may have lasted into the next one.
                    long affected = points.stream()
                            .filter(key -> key.round() <= loss.round())
                            .count();
                    points.stream().limit(affected + 1).forEach(suspects::add);
                });
                break;
            } catch (BucketException e) {
                lines.add("  A point is unreadable: " + Printable.text(e.getMessage()));
                if (e.kind() == BucketException.Kind.UNSUPPORTED) {
                    break;
                }
                e.requireLoss();
                suspects.add(points.get(i));
            }
        }
        return new Inspection(suspects, content, losses);
    }

    /** People know a cluster by its mirrors and topics. */
    private ContentJson addContent(ClusterImage image) {
        List<String> mirrors = image.mirrors().keySet().stream().sorted().toList();
        List<String> topics = image.topics().values().stream()
                .map(TopicImage::name)
                .filter(name -> !OwnTopics.contains(name))
                .sorted()
                .toList();

        lines.add("  Mirrors: " + (mirrors.isEmpty() ? "none" : Printable.list(mirrors, Printable::of, NAMES_SHOWN)));
        lines.add("  Topics: " + (topics.isEmpty() ? "none" : Printable.list(topics, Printable::of, NAMES_SHOWN)));
        return new ContentJson(mirrors, topics);
    }

    private LossesJson addLosses(BucketSession session, Point newest, ClusterState state) throws BucketException {
        Optional<PointKey> lost = LostCluster.of(session.points(), state);
        lost.ifPresent(last -> lines.add("  Warning: it " + BucketSession.lacksDataOf(last)));
        List<PointLosses.Loss> losses = PointLosses.before(session, newest, state);
        losses.forEach(loss ->
                lines.add((loss.lacking().isEmpty() ? "  Note: " : "  Warning: ") + loss.describe("The newest point")));
        return new LossesJson(
                lost.map(PointKey::prefix).orElse(null),
                losses.stream()
                        .map(loss -> new LossJson(Report.json(loss.before()), Report.json(loss.after()), loss.names()))
                        .toList());
    }

    private void addPeriods(List<PointKey> complete, BiPredicate<PointKey, PointKey> gapless, Set<PointKey> suspects) {
        Function<List<PointKey>, String> mark = run -> run.stream().anyMatch(suspects::contains) ? SUSPECT : "";
        List<List<PointKey>> periods = Report.runs(
                complete, gapless.and((older, newer) -> suspects.contains(older) == suspects.contains(newer)));
        int merged = periods.size() > PERIODS_SHOWN ? periods.size() - PERIODS_SHOWN + 1 : 0;
        if (merged > 0) {
            List<PointKey> oldest =
                    periods.stream().limit(merged).flatMap(List::stream).toList();
            lines.add(Report.span(oldest) + ", with "
                    + Report.count(Report.runs(oldest, gapless).size() - 1, "gap") + " (see --all)"
                    + mark.apply(oldest));
        }
        periods.stream()
                .skip(merged)
                .map(run -> Report.span(run) + mark.apply(run))
                .forEach(lines::add);
    }

    private static String age(PointKey point) {
        long ageMs = Platform.current().wallClock().millis() - point.timeMs();
        return Times.duration(Math.abs(ageMs)) + (ageMs < 0 ? " ahead of this machine's clock" : " ago");
    }

    private record Inspection(Set<PointKey> suspects, ContentJson content, LossesJson losses) {}

    private record BucketJson(String url, List<ClusterJson> clusters) {}

    private record ClusterJson(
            String cluster,
            @Inline ContentJson content,
            @Inline LossesJson losses,
            List<PinJson> pins,
            List<ListedJson> points) {}

    private record ContentJson(List<String> mirrors, List<String> topics) {}

    private record LossesJson(String lacksDataOf, List<LossJson> losses) {}

    private record LossJson(Report.PointJson before, Report.PointJson after, List<String> lacking) {}

    private record PinJson(String name, long createdMs, Report.PointJson point) {}

    private record ListedJson(@Inline Report.PointJson point, boolean suspect) {}
}
