package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.Companions;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketState.Target;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Times;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;

/** {@code kagami bucket pin}: keeps a point beyond the history, or releases it. */
final class PinCommand extends BucketOptions.Pin implements BucketCommand.Subcommand {
    @Override
    public int run(BucketSession session) throws IOException {
        if (!Points.PIN_NAME.matcher(name).matches()) {
            throw CommandRefused.usage(
                    "a pin's name has up to 100 letters, digits, dots, dashes and underscores, and begins with a letter or a digit");
        }
        if (off && at != null) {
            throw CommandRefused.usage("--off takes only the pin's name, and no --at");
        }
        session.requireWritable();
        PrintStream out = new Report(json).open(session);
        List<Points.Pin> existing = session.points().pinsNamed(name);
        Points.Pin pin = off ? release(session, existing) : new Points.Pin(name, pin(session, existing), 0);
        String point = "the point of " + Times.format(pin.point().timeMs()) + " of the cluster "
                + Printable.of(pin.point().prefix());
        new Report(json)
                .print(
                        out,
                        new PinJson(name, pin.owner(), !off, Report.json(pin.point())),
                        List.of(
                                off
                                        ? "Removed the pin " + name + " from " + point + "."
                                        : "Pinned " + point + " as " + name
                                                + ". It stays until you remove the pin with --off."));
        return StorageTool.OK;
    }

    private Points.Pin release(BucketSession session, List<Points.Pin> existing) throws BucketException {
        List<Points.Pin> pins = select(existing, Objects.requireNonNullElse(session.options().cluster, ""));
        Points.Pin pin = pins.get(0);
        if (session.options().cluster == null && !Points.isReserved(name)) {
            requireOwn(session, pin.owner());
        }
        if (Points.isKept(name) && !acceptLoss) {
            throw new CommandRefused(
                    "The pin " + name + " may keep the only copy of " + records(session, pin) + " that the cluster "
                            + Printable.of(pin.owner())
                            + " has salvaged or handed over. If nobody needs those records any more, add --accept-loss.");
        }
        if (pin.heir().isPresent() && !acceptLoss) {
            requireDiscarded(session, pin.owner());
        }
        session.store()
                .delete(
                        pin.heir().isPresent()
                                ? session.points().inheritedPinKeys(pin.owner())
                                : pins.stream().map(Points.Pin::path).toList());
        return pin;
    }

    /** Clusters that share a bucket may choose the same name, so the name alone does not show whose pin is meant. A reserved one has an ID. */
    private void requireOwn(BucketSession session, String owner) throws BucketException {
        Optional<String> named = new NamedBucket(session.options()).clusterId();
        boolean own = named.isPresent()
                ? Target.clusterIdOf(owner).equals(named.get())
                : session.points().clusters().stream()
                        .allMatch(other -> Target.clusterIdOf(other).equals(Target.clusterIdOf(owner)));
        if (!own) {
            throw new CommandRefused("The pin " + name + " belongs to the cluster " + Printable.of(owner)
                    + named.map(id -> ", but the server file has cluster.id=" + Printable.of(id))
                            .orElse(", and the bucket has other clusters")
                    + ". To remove it, add --cluster " + Printable.of(owner));
        }
    }

    private static String records(BucketSession session, Points.Pin pin) throws BucketException {
        try {
            return "up to "
                    + Report.count(
                            session.points().read(pin.point()).heads().values().stream()
                                    .mapToLong(head -> head.endOffset() - head.startOffset())
                                    .sum(),
                            "record");
        } catch (BucketException e) {
            e.requireLoss();
            return "an unknown number of records";
        }
    }

    /** The copies of one cluster's pin. That of a recovered cluster is also found under the cluster of its point, where the list command shows it. */
    private List<Points.Pin> select(List<Points.Pin> existing, String cluster) {
        boolean whole = existing.stream().anyMatch(pin -> pin.owner().equals(cluster));
        List<Points.Pin> pins = existing.stream()
                .filter(pin -> whole
                        ? pin.owner().equals(cluster)
                        : pin.owner().startsWith(cluster)
                                || pin.point().prefix().startsWith(cluster))
                .toList();
        List<String> owners = pins.stream().map(Points.Pin::owner).distinct().toList();
        if (owners.isEmpty()) {
            throw new CommandRefused("There is no pin " + name + (existing.isEmpty() ? "" : " in that cluster")
                    + ". The list command shows the pins.");
        }
        if (owners.size() > 1) {
            throw new CommandRefused("Several clusters have a pin " + name + ". Choose one with --cluster: "
                    + Texts.named(owners, Printable::of));
        }
        return pins;
    }

    private void requireDiscarded(BucketSession session, String heir) throws BucketException {
        if (!session.points().list(heir).isEmpty()
                || !session.points().userPins(heir).isEmpty()) {
            throw new CommandRefused("The pin " + name + " keeps records of the cluster " + Printable.of(heir)
                    + ", which has points or pins of its own. That cluster removes the pin when they no longer need it."
                    + " If the cluster is gone, the delete command removes its backup and its pin.");
        }
        DiscardChecks checks = new DiscardChecks(session, heir, List.of(), new LongSummaryStatistics());
        checks.requireQuiet();
        checks.requireOtherCopy();
    }

    private PointKey pin(BucketSession session, List<Points.Pin> existing) throws BucketException {
        if (name.equalsIgnoreCase("latest")) {
            throw CommandRefused.usage("latest means the newest point. Choose another name.");
        }
        if (Points.isKept(name)) {
            throw CommandRefused.usage("clusters use that name's prefix for their own pins. Choose another name.");
        }
        Point point = PointChoice.of(session, at, each -> each.key().complete()).point();
        String owner = new Points.Pin(name, point.key(), 0).owner();
        for (Points.Pin pin : existing) {
            if (!pin.owner().equals(owner)) {
                throw new CommandRefused("The cluster " + Printable.of(pin.owner()) + " has a pin " + name
                        + " in this bucket. Choose another name.");
            }
        }
        if (existing.stream().anyMatch(pin -> !pin.point().equals(point.key()))) {
            throw new CommandRefused("The pin " + name + " already keeps the point of "
                    + Times.format(existing.get(0).point().timeMs())
                    + ". Choose another name, or first remove it with --off.");
        }
        try {
            session.points().pin(name, point);
        } catch (BucketException e) {
            if (e.kind() == BucketException.Kind.MISSING) {
                throw new CommandRefused("The point has just expired. Choose a later one.");
            }
            throw e;
        }
        for (Points.Pin pin : session.points().pinsNamed(name)) {
            Optional<BucketException> loss = Companions.firstLoss(session.store(), pin);
            if (loss.isPresent()) {
                throw new CommandRefused("The pin " + name + " is stored, but "
                        + Printable.of(loss.get().key()) + " is missing or damaged. Check the point with"
                        + " verify --at pins/" + name + ", and pin a newer one too.");
            }
        }
        if (!point.key().complete()) {
            session.err()
                    .println("The point is incomplete. Behind: "
                            + Report.count(point.behind().size(), "partition") + ".");
        }
        return point.key();
    }

    private record PinJson(String name, String cluster, boolean pinned, Report.PointJson point) {}
}
