package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.Verification;
import io.kagami.broker.bucket.collect.Verification.Damage;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Times;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.apache.kafka.common.Uuid;

/** {@code kagami bucket verify}: reads everything that a cluster's points need, and tells which of them can be recovered. */
final class VerifyCommand extends BucketOptions.Verify implements BucketCommand.Subcommand {
    private static final int LINES_MAX = 20;
    private static final int OBJECTS_MAX = 1_000;

    /** The names appear in the JSON output. */
    private enum State {
        INTACT("intact"),
        SUBSTITUTED("recoverable: other objects have the lost offsets"),
        DAMAGED("DAMAGED");

        private final String text;

        State(String text) {
            this.text = text;
        }
    }

    private record LostObject(LostJson json, String line, boolean substituted) {}

    private record VerifyJson(
            String cluster,
            boolean passed,
            Report.PointJson newestRecoverable,
            List<PinJson> pins,
            List<LostJson> lostObjects,
            List<StateJson> points) {}

    private record PinJson(String name, State state) {}

    private record LostJson(
            String key,
            String fault,
            boolean substituted,
            @Inline RangeJson range) {}

    private record RangeJson(String topic, int partition, long startOffset, long endOffset) {}

    private record StateJson(@Inline Report.PointJson point, State state, boolean recoverable) {}

    private final Map<PointKey, State> states = new LinkedHashMap<>();
    /** By name, those that keep only records. */
    private final Map<String, State> pins = new LinkedHashMap<>();

    private final Map<String, LostObject> lost = new LinkedHashMap<>();
    private final Map<Uuid, String> topicNames = new HashMap<>();

    @Override
    public int run(BucketSession session) throws IOException {
        PrintStream out = new Report(json).open(session);
        Optional<Point> chosen = at == null
                ? Optional.empty()
                : Optional.of(PointChoice.of(session, at, point -> point.key().complete())
                        .point());
        List<PointKey> keys = chosen.isPresent() ? List.of(chosen.get().key()) : session.history();
        String prefix = keys.get(0).prefix();
        long bytes = chosen.isPresent()
                ? chosen.get().heads().values().stream()
                        .mapToLong(head -> head.chunks().sizeInBytes())
                        .sum()
                : size(session.store(), prefix);
        try (Progress progress = session.progress("Verified", bytes);
                Verification verification = new Verification(session.store(), progress::add)) {
            for (PointKey key : keys) {
                verify(session, verification, key).ifPresent(state -> states.put(key, state));
            }
            if (chosen.isEmpty()) {
                verifyPins(session, prefix, progress);
            }
        }
        Optional<PointKey> newest =
                states.keySet().stream().filter(this::isRecoverable).reduce((older, newer) -> newer);
        boolean passed =
                newest.isPresent() && !states.containsValue(State.DAMAGED) && !pins.containsValue(State.DAMAGED);
        new Report(json)
                .print(
                        out,
                        new VerifyJson(
                                prefix,
                                passed,
                                newest.map(Report::json).orElse(null),
                                pins.keySet().stream()
                                        .map(name -> new PinJson(name, pins.get(name)))
                                        .toList(),
                                lost.values().stream().map(LostObject::json).toList(),
                                states.keySet().stream()
                                        .map(key ->
                                                new StateJson(Report.json(key), states.get(key), isRecoverable(key)))
                                        .toList()),
                        lines(
                                prefix,
                                newest,
                                Report.gapless(keys, session.config().intervalMs())));
        return passed ? StorageTool.OK : StorageTool.FAILED;
    }

    private static long size(ObjectStore store, String prefix) throws BucketException {
        AtomicLong bytes = new AtomicLong();
        store.list(ObjectKey.directory(prefix), "", entry -> {
            bytes.addAndGet(entry.sizeInBytes());
            return true;
        });
        return bytes.get();
    }

    private void verifyPins(BucketSession session, String prefix, Progress progress) throws IOException {
        for (Points.Pin pin : session.points().userPins(prefix)) {
            if (!pin.hasMetadata()) {
                try (Verification verification = new Verification(session.store(), progress::add)) {
                    List<BucketException> lostCopies = lostCopies(session.store(), pin);
                    verify(session, verification, pin.point()).ifPresent(state -> {
                        lostCopies.forEach(loss ->
                                add(loss, lostCopies.size() < pin.copies().size()));
                        pins.put(
                                pin.name(), state == State.INTACT && !lostCopies.isEmpty() ? State.SUBSTITUTED : state);
                    });
                }
            }
        }
    }

    private static List<BucketException> lostCopies(ObjectStore store, Points.Pin pin) throws BucketException {
        List<BucketException> losses = new ArrayList<>();
        for (String path : pin.copies()) {
            try {
                Point.load(store, path);
            } catch (BucketException e) {
                losses.add(e.requireLoss());
            }
        }
        return losses;
    }

    /** A point that expires meanwhile is left out, because its objects are being collected. */
    private Optional<State> verify(BucketSession session, Verification verification, PointKey key) throws IOException {
        try {
            List<Damage> found = verification.check(session.points().read(key));
            Point retained = found.isEmpty() ? null : session.points().read(key);
            for (Damage damage : found) {
                add(damage, retained);
            }
            return Optional.of(
                    found.isEmpty()
                            ? State.INTACT
                            : found.stream().allMatch(Damage::substituted) ? State.SUBSTITUTED : State.DAMAGED);
        } catch (BucketException e) {
            e.requireLoss();
            if (e.kind() == BucketException.Kind.DAMAGED) {
                add(e, false);
                return Optional.of(State.DAMAGED);
            }
            return Optional.empty();
        }
    }

    private void add(BucketException loss, boolean substituted) {
        add(
                loss.key(),
                new LostObject(
                        new LostJson(loss.key(), loss.kind().name(), substituted, null),
                        Printable.text(loss.getMessage()),
                        substituted));
    }

    private void add(Damage damage, Point point) throws BucketException {
        Uuid id = damage.partition().topicId();
        if (!topicNames.containsKey(id) && point.metadata().hasRemaining()) {
            PointState.withoutSecrets(point)
                    .topics()
                    .values()
                    .forEach(topic -> topicNames.put(topic.id(), topic.name()));
        }
        String topic = topicNames.computeIfAbsent(id, Uuid::toString);
        int partition = damage.partition().partition();
        add(
                damage.key() + damage.partition(),
                new LostObject(
                        new LostJson(
                                damage.key(),
                                damage.kind().name(),
                                damage.substituted(),
                                new RangeJson(topic, partition, damage.startOffset(), damage.endOffset())),
                        Printable.of(damage.key()) + " is "
                                + damage.kind().name().toLowerCase(Locale.ROOT) + ": " + Printable.of(topic) + "-"
                                + partition + ", offsets " + damage.startOffset() + " to " + (damage.endOffset() - 1)
                                + (damage.substituted() ? ", which other objects have" : ""),
                        damage.substituted()));
    }

    private void add(String name, LostObject object) {
        if (lost.size() < OBJECTS_MAX) {
            lost.merge(name, object, (first, next) -> first.substituted ? next : first);
        }
    }

    private boolean isRecoverable(PointKey key) {
        return key.complete() && states.get(key) != State.DAMAGED;
    }

    private List<String> lines(String prefix, Optional<PointKey> newest, BiPredicate<PointKey, PointKey> gapless) {
        List<String> lines = new ArrayList<>(List.of("Cluster " + Printable.of(prefix)));
        addSome(
                lines,
                Report.runs(states.keySet(), gapless.and((older, newer) -> states.get(older) == states.get(newer)))
                        .stream()
                        .map(this::line)
                        .toList());
        addSome(
                lines,
                pins.keySet().stream()
                        .sorted(Comparator.<String, State>comparing(pins::get).reversed())
                        .map(name -> "  Pin " + Printable.of(name) + "  " + pins.get(name).text)
                        .toList());
        if (!lost.isEmpty()) {
            lines.add("Lost objects");
            addSome(
                    lines,
                    lost.values().stream()
                            .sorted(Comparator.comparing(LostObject::substituted))
                            .map(object -> "  " + object.line)
                            .toList());
        }
        lines.add(newest.map(key -> "The newest of these points that can be recovered whole is of "
                        + Times.format(key.timeMs()) + ".")
                .orElse(
                        states.isEmpty()
                                ? "The points have expired meanwhile. Pin one, and verify that."
                                : "None of these points can be recovered whole."));
        if (states.containsValue(State.DAMAGED)) {
            lines.add("A damaged point can be recovered in part, with --topics or --accept-loss.");
        }
        if (states.values().stream().reduce((older, newer) -> newer).orElse(State.INTACT) != State.INTACT) {
            lines.add(
                    "If the newest point has lost objects, kagami storage scrub makes a running cluster upload them again.");
        }
        return lines;
    }

    private String line(List<PointKey> run) {
        long incomplete = run.stream().filter(key -> !key.complete()).count();
        return Report.span(run) + (incomplete == 0 ? "" : " (" + incomplete + " incomplete)") + "  "
                + states.get(run.get(0)).text;
    }

    private static void addSome(List<String> lines, List<String> added) {
        added.stream().limit(LINES_MAX).forEach(lines::add);
        if (added.size() > LINES_MAX) {
            lines.add("  --json shows " + (added.size() - LINES_MAX) + " more.");
        }
    }
}
