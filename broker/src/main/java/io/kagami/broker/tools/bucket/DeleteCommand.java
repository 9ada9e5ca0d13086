package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.Deletions;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.round.OnlyCopy;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami bucket delete}: deletes the backup of a cluster that has stopped writing. Like a collector, it deletes the points and then looks for pins. */
final class DeleteCommand implements BucketCommand.Subcommand {
    private static final int QUIET_INTERVALS = 4;
    private static final long QUIET_MS_MIN = 60_000;

    @Parameters(paramLabel = "CLUSTER")
    private String prefix;

    @Option(names = "--yes")
    private boolean yes;

    @Option(names = "--accept-loss")
    private boolean acceptLoss;

    @Mixin
    private Report report;

    /** Of the cluster's own objects. */
    private record Usage(LongSummaryStatistics sizes, LongSummaryStatistics times) {}

    @Override
    public int run(BucketSession session) throws IOException {
        if (session.options().cluster != null) {
            throw CommandRefused.usage("name the cluster only as the argument, without --cluster");
        }
        session.requireWritable();
        PrintStream out = report.open(session);
        requireKnown(session);
        requireUnpinned(session, "");
        List<PointKey> points = session.points().list(prefix);
        Usage usage = usage(session.store());
        if (usage.sizes.getCount() == 0) {
            throw new CommandRefused(Printable.of(prefix) + " has no backup. The list command shows the clusters.");
        }
        requireQuiet(session, points, usage.times.getMax());
        requireOtherCopy(session, points);
        String content = Report.count(points.size(), "point") + " and " + Progress.size(usage.sizes.getSum())
                + " of the cluster " + Printable.of(prefix);
        confirm(session, content);
        requireUnpinned(session, "");
        if (!Set.copyOf(points).containsAll(session.points().list(prefix))) {
            throw new CommandRefused("The cluster has just stored a new point. Stop it, or remove its bucket.url.");
        }
        Deletions deletions = new Deletions(session.store());
        deletions.delete(points.stream().map(PointKey::path).toList());
        deletions.delete(session.points().pins(prefix).stream()
                .filter(Points.Pin::isCompanion)
                .map(Points.Pin::path)
                .toList());
        deletions.requireAll();
        requireUnpinned(session, " Its other points are deleted.");
        deletions.deleteData(prefix, Long.MAX_VALUE, any -> true);
        session.points().unpin(Points.inheritedPinName(prefix));
        report.print(
                out,
                Report.object(
                        "cluster",
                        prefix,
                        "points",
                        points.size(),
                        "objects",
                        deletions.requireAll(),
                        "bytes",
                        usage.sizes.getSum()),
                List.of("Deleted " + content + "."));
        return StorageTool.OK;
    }

    private void requireKnown(BucketSession session) throws BucketException {
        List<String> similar = session.points().clusters().stream()
                .filter(each -> each.startsWith(prefix))
                .toList();
        if (!similar.contains(prefix)) {
            throw new CommandRefused(session.config().url() + " has no cluster " + Printable.of(prefix) + ". "
                    + (similar.isEmpty()
                            ? "The list command shows its clusters."
                            : "Give the whole name: " + Texts.named(similar, Printable::of)));
        }
    }

    private void requireUnpinned(BucketSession session, String state) throws BucketException {
        List<Points.Pin> pins = session.points().userPins(prefix);
        if (!pins.isEmpty()) {
            throw new CommandRefused(
                    "The cluster is pinned by " + Texts.named(pins, pin -> Printable.of(pin.name())) + "." + state
                            + " Unless a recovery needs them, remove the pins with pin NAME --off, and try again.");
        }
    }

    /** A cluster that has stopped writing may only be down for now. */
    private void requireOtherCopy(BucketSession session, List<PointKey> points) throws BucketException {
        if (acceptLoss || points.isEmpty()) {
            return;
        }
        String remedy = " If that cluster will never run again under this name, add --accept-loss.";
        try {
            Point newest = session.points().read(points.get(points.size() - 1));
            if (newest.heads().values().stream().anyMatch(BucketHead::isOffloaded)) {
                throw new CommandRefused("The bucket may have the only copy of the offloaded records of "
                        + OnlyCopy.topics(PointState.withoutSecrets(newest), newest.heads()) + "." + remedy);
            }
        } catch (BucketException e) {
            throw new CommandRefused("The newest point is unreadable, so the cluster may have offloaded records: "
                    + e.getMessage() + "." + remedy);
        }
    }

    private Usage usage(ObjectStore store) throws BucketException {
        Usage usage = new Usage(new LongSummaryStatistics(), new LongSummaryStatistics());
        store.list(prefix + "/", "", entry -> {
            if (ObjectKey.parse(entry.key()).isPresent()
                    || PointKey.parse(entry.key()).isPresent()) {
                usage.sizes.accept(entry.sizeInBytes());
                usage.times.accept(entry.modifiedMs());
            }
            return true;
        });
        return usage;
    }

    private void requireQuiet(BucketSession session, List<PointKey> points, long writtenMs) throws BucketException {
        long quietMs = Math.max(
                QUIET_MS_MIN,
                QUIET_INTERVALS * Report.intervalMs(points, session.config().intervalMs()));
        long silentMs = Math.max(0, storeTimeMs(session.store()) - writtenMs);
        if (silentMs < quietMs) {
            throw new CommandRefused("The cluster is still writing: its last object is " + Times.duration(silentMs)
                    + " old. Stop it or remove its bucket.url," + " and try again when it has written nothing for "
                    + Times.duration(quietMs) + ".");
        }
    }

    /** Reads the store's clock from a new object, because this machine's may be wrong. Returns 0 if the cluster has collected that object. */
    private long storeTimeMs(ObjectStore store) throws BucketException {
        String probe = new ObjectKey(prefix, 0, 0).path();
        AtomicLong timeMs = new AtomicLong();
        store.put(probe, List.of(ByteBuffer.allocate(1)));
        store.list(ObjectKey.directory(prefix), "", entry -> {
            timeMs.set(entry.key().equals(probe) ? entry.modifiedMs() : 0);
            return entry.key().compareTo(probe) < 0;
        });
        store.delete(List.of(probe));
        return timeMs.get();
    }

    private void confirm(BucketSession session, String content) throws IOException {
        if (yes) {
            return;
        }
        String warning = "This deletes " + content + " for good.";
        if (!Boolean.getBoolean("kagami.interactive")) {
            throw new CommandRefused(warning + " Add --yes to confirm.");
        }
        session.err().print(warning + " Continue? [y/N] ");
        session.err().flush();
        String reply = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        if (reply == null || !reply.strip().matches("(?i)y|yes")) {
            throw new CommandRefused("Nothing was deleted.");
        }
    }
}
