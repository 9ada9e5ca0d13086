package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.Deletions;
import io.kagami.broker.bucket.collect.Dependents;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Sizes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.stream.Stream;

/** {@code kagami bucket delete}: deletes the backup and the pin of a stopped cluster. Like a collector, it deletes the points and then looks for {@link Dependents}. */
final class DeleteCommand extends BucketOptions.Delete implements BucketCommand.Subcommand {
    /** Of the cluster's own objects. */
    private record Usage(LongSummaryStatistics sizes, LongSummaryStatistics times) {}

    @Override
    public int run(BucketSession session) throws IOException {
        if (session.options().cluster != null) {
            throw CommandRefused.usage("name the cluster only as the argument, without --cluster");
        }
        session.requireWritable();
        PrintStream out = new Report(json).open(session);
        requireKnown(session);
        requireUnused(session, "");
        List<PointKey> points = session.points().list(prefix);
        Usage usage = usage(session.store());
        String pin = Points.inheritedPinName(prefix);
        boolean inherits = !session.points().pinsNamed(pin).isEmpty();
        if (usage.sizes.getCount() == 0 && !inherits) {
            throw new CommandRefused(Printable.of(prefix) + " has no backup. The list command shows the clusters.");
        }
        DiscardChecks checks = requireDiscardable(session, points, usage);
        String content = Report.count(points.size(), "point") + (inherits ? ", the pin " + Printable.of(pin) : "")
                + " and " + Sizes.format(usage.sizes.getSum()) + " of the cluster " + Printable.of(prefix);

        if (!yes) {
            confirm(session, "This deletes " + content + " for good." + checks.lastBackup());
            requireDiscardable(session, points, usage);
        }
        requireUnused(session, "");
        if (!Set.copyOf(points).containsAll(session.points().list(prefix))) {
            throw new CommandRefused("The cluster has just stored a new point. Stop it, or remove its bucket.url.");
        }
        Deletions deletions = new Deletions(session.store());
        deletions.delete(points.stream().map(PointKey::path).toList());
        deletions.requireAll();
        requireUnused(session, " Its other points are deleted.");
        deletions.delete(session.points().pins(prefix).stream()
                .filter(Points.Pin::isCompanion)
                .map(Points.Pin::path)
                .toList());
        deletions.requireAll();
        deletions.deleteData(prefix, Long.MAX_VALUE, any -> true);
        session.store().delete(session.points().inheritedPinKeys(prefix));
        new Report(json)
                .print(
                        out,
                        new DeletedJson(prefix, points.size(), deletions.requireAll(), usage.sizes.getSum()),
                        List.of("Deleted " + content + "."));
        return StorageTool.OK;
    }

    private DiscardChecks requireDiscardable(BucketSession session, List<PointKey> points, Usage usage)
            throws BucketException {
        DiscardChecks checks = new DiscardChecks(session, prefix, points, usage.times);
        checks.requireQuiet();
        if (!acceptLoss) {
            checks.requireOtherCopy();
        }
        return checks;
    }

    /** A frozen cluster has only its pin. */
    private void requireKnown(BucketSession session) throws BucketException {
        List<String> similar = Stream.concat(
                        session.points().clusters().stream(),
                        session.points().pins().stream().map(Points.Pin::owner))
                .filter(each -> each.startsWith(prefix))
                .distinct()
                .toList();
        if (!similar.contains(prefix)) {
            throw new CommandRefused(session.config().url() + " has no cluster " + Printable.of(prefix) + ". "
                    + (similar.isEmpty()
                            ? "The list command shows its clusters."
                            : "Give the whole name: " + Texts.named(similar, Printable::of)));
        }
    }

    /** No option overrides this, because the loss would be another cluster's or a pin's. */
    private void requireUnused(BucketSession session, String state) throws BucketException {
        Dependents.Found found = new Dependents(session.store(), prefix).find();
        String subject = "The backup of " + Printable.of(prefix);
        if (!found.clusters().isEmpty()) {
            throw new CommandRefused(subject + " has records that these clusters need: "
                    + Texts.named(found.clusters(), Printable::of) + "." + state
                    + " Try again when they have taken over, copied the records, and outlived bucket.history.ms."
                    + " A cluster that was itself replaced or discarded must be deleted before this one.");
        }
        if (!found.pins().isEmpty()) {
            throw new CommandRefused(subject + " is pinned by "
                    + Texts.named(found.pins(), pin -> Printable.of(pin.name()) + " of " + Printable.of(pin.owner()))
                    + "." + state
                    + " If nobody needs those pins, remove them with pin NAME --off, and try again.");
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

    private static void confirm(BucketSession session, String warning) throws IOException {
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

    private record DeletedJson(String cluster, int points, long objects, long bytes) {}
}
