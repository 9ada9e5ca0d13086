package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.Companions;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.protocol.Printable;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami bucket pin}: keeps a point beyond the history, or releases it. */
final class PinCommand implements BucketCommand.Subcommand {
    @Parameters(paramLabel = "NAME")
    private String name;

    @Option(names = "--at")
    private String at;

    @Option(names = "--off")
    private boolean off;

    @Option(names = "--accept-loss")
    private boolean acceptLoss;

    @Mixin
    private Report report;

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
        PrintStream out = report.open(session);
        List<Points.Pin> existing = session.points().pinsNamed(name);
        PointKey point = off ? release(session, existing) : pin(session, existing);
        report.print(
                out,
                Report.object("name", name, "pinned", !off, "point", Report.json(point)),
                List.of(
                        off
                                ? "Removed the pin " + name + " from the point of " + Times.format(point.timeMs()) + "."
                                : "Pinned as " + name + ". The point stays until you remove the pin with --off."));
        return StorageTool.OK;
    }

    private PointKey release(BucketSession session, List<Points.Pin> existing) throws BucketException {
        String cluster = Objects.requireNonNullElse(session.options().cluster, "");
        List<Points.Pin> pins = existing.stream()
                .filter(pin -> pin.point().prefix().startsWith(cluster))
                .toList();
        if (pins.isEmpty()) {
            throw new CommandRefused("There is no pin " + name + (existing.isEmpty() ? "" : " in that cluster")
                    + ". The list command shows the pins.");
        }
        if (Points.isReserved(name) && !acceptLoss) {
            throw new CommandRefused("The pin " + name
                    + " may keep the only copy of records that a cluster serves or has salvaged. A running cluster releases a used-by pin by itself."
                    + " If nobody needs those records any more, add --accept-loss.");
        }
        session.store().delete(pins.stream().map(Points.Pin::path).toList());
        return pins.get(0).point();
    }

    private PointKey pin(BucketSession session, List<Points.Pin> existing) throws BucketException {
        if (name.equalsIgnoreCase("latest")) {
            throw CommandRefused.usage("latest means the newest point. Choose another name.");
        }
        if (Points.isKept(name)) {
            throw CommandRefused.usage("clusters use that name's prefix for their own pins. Choose another name.");
        }
        Point point = PointChoice.of(session, at, each -> each.key().complete()).point();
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
}
