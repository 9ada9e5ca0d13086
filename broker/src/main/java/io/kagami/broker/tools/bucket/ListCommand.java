package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami bucket list}: each cluster with the periods that its complete points cover, and its pins. */
final class ListCommand implements BucketCommand.Subcommand {
    private static final int PERIODS_SHOWN = 10;
    private static final int NAMES_SHOWN = 5;

    @Option(names = "--all")
    private boolean all;

    @Mixin
    private Report report;

    private final List<String> lines = new ArrayList<>();

    @Override
    public int run(BucketSession session) throws IOException {
        PrintStream out = report.open(session);
        List<List<PointKey>> histories = new ArrayList<>(session.clusters().values());
        if (histories.isEmpty() && session.options().cluster != null) {
            throw new CommandRefused(session.config().url() + " has no point of the cluster "
                    + Printable.of(session.options().cluster) + ". Omit --cluster to see all.");
        }
        histories.sort(Comparator.comparingLong(
                points -> -points.get(points.size() - 1).timeMs()));
        List<Map<String, Object>> clusters = new ArrayList<>();
        for (List<PointKey> points : histories) {
            clusters.add(describe(session, points));
        }
        lines.add(
                histories.isEmpty()
                        ? session.config().url()
                                + " has no point. If you expect one, check the URL, including its prefix."
                        : "To check that the points can be recovered, run kagami bucket verify with the same bucket options.");
        report.print(out, Report.object("url", session.config().url(), "clusters", clusters), lines);
        return StorageTool.OK;
    }

    private Map<String, Object> describe(BucketSession session, List<PointKey> points) throws BucketException {
        PointKey newest = points.get(points.size() - 1);
        Map<String, Object> json = Report.object("cluster", newest.prefix(), "mirrors", null, "topics", null);
        lines.add("Cluster " + Printable.of(newest.prefix()));
        addContent(session, newest, json);
        List<PointKey> complete = points.stream().filter(PointKey::complete).toList();
        if (all) {
            points.forEach(point -> lines.add("  " + Times.format(point.timeMs()) + "  " + Printable.of(point.path())));
        } else {
            addPeriods(complete, Report.gapless(points, session.config().intervalMs()));
        }
        lines.add(
                complete.isEmpty()
                        ? "  No point is complete."
                        : "  Newest complete point: " + age(complete.get(complete.size() - 1)));
        if (complete.size() < points.size()) {
            lines.add("  Incomplete: " + Report.count(points.size() - complete.size(), "point")
                    + (newest.complete() ? "" : ", the newest " + age(newest)));
        }
        List<Points.Pin> pins = session.points().userPins(newest.prefix());
        pins.forEach(pin -> lines.add("  Pin " + Printable.of(pin.name()) + ": "
                + Times.format(pin.point().timeMs())));
        lines.add("");
        json.put(
                "pins",
                pins.stream()
                        .map(pin -> Report.object(
                                "name", pin.name(), "createdMs", pin.createdMs(), "point", Report.json(pin.point())))
                        .toList());
        json.put("points", points.stream().map(Report::json).toList());
        return json;
    }

    /** People know a cluster by its mirrors and topics. */
    private void addContent(BucketSession session, PointKey key, Map<String, Object> json) throws BucketException {
        try {
            ClusterImage image = PointState.withoutSecrets(session.points().read(key));
            List<String> mirrors = image.mirrors().keySet().stream().sorted().toList();
            List<String> topics = image.topics().values().stream()
                    .map(TopicImage::name)
                    .filter(name -> !OwnTopics.contains(name))
                    .sorted()
                    .toList();
            json.putAll(Map.of("mirrors", mirrors, "topics", topics));
            lines.add(
                    "  Mirrors: " + (mirrors.isEmpty() ? "none" : Printable.list(mirrors, Printable::of, NAMES_SHOWN)));
            lines.add("  Topics: " + (topics.isEmpty() ? "none" : Printable.list(topics, Printable::of, NAMES_SHOWN)));
        } catch (BucketException e) {
            if (!e.isLoss() && e.kind() != BucketException.Kind.UNSUPPORTED) {
                throw e;
            }
            lines.add("  The newest point is unreadable: " + Printable.text(e.getMessage()));
        }
    }

    private void addPeriods(List<PointKey> complete, BiPredicate<PointKey, PointKey> gapless) {
        List<List<PointKey>> periods = Report.runs(complete, gapless);
        int merged = periods.size() > PERIODS_SHOWN ? periods.size() - PERIODS_SHOWN + 1 : 0;
        if (merged > 0) {
            lines.add(Report.span(
                            periods.stream().limit(merged).flatMap(List::stream).toList()) + ", with "
                    + Report.count(merged - 1, "gap") + " (see --all)");
        }
        periods.stream().skip(merged).map(Report::span).forEach(lines::add);
    }

    private static String age(PointKey point) {
        long ageMs = Platform.current().wallClock().millis() - point.timeMs();
        return Times.duration(Math.abs(ageMs)) + (ageMs < 0 ? " ahead of this machine's clock" : " ago");
    }
}
