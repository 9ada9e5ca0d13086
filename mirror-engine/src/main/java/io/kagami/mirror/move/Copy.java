package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.MoveState.Copied;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Begins the copy of the topics, and follows it. One that has failed holds back no other. */
final class Copy {
    /** A failure counts once it has outlasted a retry by this long. */
    private static final long RETRY_MS = 2_000;

    private final MoveContext move;
    private final StoredMove stored;
    private final SourceReader source;
    private final LateRecords late;
    private final Admission admission;
    private final Progress progress = new Progress();
    private final Set<String> everCaughtUp = new HashSet<>();
    private final Map<String, Long> retriedAtMs = new HashMap<>();

    /** Why topics could not start over. */
    private final List<Finding> lasting = new ArrayList<>();

    /** Those of the last round. */
    private List<Finding> failures = List.of();

    private boolean caughtUp;

    Copy(MoveContext move, SourceReader source, LateRecords late) {
        this.move = move;
        this.stored = move.stored();
        this.source = source;
        this.late = late;
        this.admission = new Admission(move);
    }

    void prepare() {
        move.throttle();
        move.plan().ifPresentOrElse(this::begin, this::readBeforeTheNode);
        lasting.addAll(new StartOver(move).complete());
        move.createAcls(List.of());
        if (move.request().has(Option.FOLLOW)) {
            move.process().follow();
            move.view().tell(Event.FOLLOWING, List.of());
        }
    }

    private void begin(Plan plan) {
        move.view().tell(Event.PREPARING, plan.admitted());
        admission.begin(plan, move.request().has(Option.ACCEPT_MARKERS));
    }

    /** The source's idle time then overlaps the start of the node. A failure shows again in the first round. */
    private void readBeforeTheNode() {
        try {
            source.observe(move.source().existing(stored.topicsIn(Stage.COPYING)));
        } catch (Refused e) {
            move.view().retrying(e.getMessage());
        }
    }

    /**
     * Empty if a reopened topic has failed and is finished again, which outdates the reading.
     *
     * @param topicsOfGroups for the topics of the command, those that its groups read
     * @param hasGroups for the same, whether any group moves by itself
     * @param eagerly whether a finish waits for the source's silence
     */
    Optional<Copied> read(
            boolean eagerly, Function<List<String>, Set<String>> topicsOfGroups, Predicate<List<String>> hasGroups) {
        Predicate<String> selected = move.joins();
        source.refresh(selected.or(stored::knows), eagerly);
        new Continuation(move).prepare();
        move.relay().configure(stored);
        Set<String> open = new TreeSet<>(stored.topicsIn(Stage.COPYING));
        source.topics().stream()
                .filter(name -> selected.test(name) && !stored.knows(name))
                .forEach(open::add);
        Map<String, Relay.Topic> topics = admit(open);
        List<Finding> stopped = late.continueUnconfirmed(topics);
        Backlog backlog =
                progress.update(topics, source.watch().stableEnds(open), this::bytesPerOffset, Pauses.nowMs());
        retryOnce(topics);
        failures = Stream.concat(failures(topics).stream(), stopped.stream()).toList();
        if (late.giveUp(failures)) {
            return Optional.empty();
        }
        Set<String> failed = failures.stream().map(Finding::topic).collect(Collectors.toSet());
        boolean follows = move.request().has(Option.FOLLOW);
        if (follows || !move.process().isFollowed()) {
            prefer(open, failed);
        }
        // Another team's topic is no concern of a command that runs beside the one that follows.
        List<String> wanted = open.stream().filter(move::isInScope).toList();
        Predicate<String> needed = topicsOfGroups.apply(wanted)::contains;
        Predicate<String> concerns = needed.or(move::isInScope);
        if (!follows) {
            move.report(failures.stream()
                    .filter(failure -> !move.process().isFollowed() || concerns.test(failure.topic()))
                    .toList());
        }

        List<String> awaited = open.stream()
                .filter(name -> concerns.test(name)
                        && !failed.contains(name)
                        && !topics.get(name).isHandedOver())
                .toList();
        List<String> active = awaited.stream().filter(move::isInScope).toList();
        caughtUp = awaited.stream().allMatch(progress::hasCaughtUp);
        List<Finding> delays = delays(topics, awaited);
        if (!caughtUp) {
            move.view().copying(open.size(), backlog, delays.stream().limit(3).toList());
        }
        return Optional.of(new Copied(
                wanted,
                active,
                hasGroups.test(wanted),
                caughtUp,
                failures.stream()
                        .filter(failure -> concerns.test(failure.topic()))
                        .toList(),
                delays,
                progress.advancedAtMs(),
                backlog.remainingMs()));
    }

    List<Finding> failures() {
        return failures;
    }

    boolean hasCaughtUp() {
        return caughtUp;
    }

    List<String> behind() {
        return stored.topicsIn(Stage.COPYING).stream()
                .filter(name -> !progress.hasCaughtUp(name))
                .toList();
    }

    /** See {@link Progress#lagMs}. */
    long lagMs(String topic) {
        return progress.lagMs(topic, Pauses.nowMs());
    }

    /** Returns the state of each open topic. */
    private Map<String, Relay.Topic> admit(Set<String> open) {
        Map<String, Relay.Topic> all = move.relay().topics();
        List<String> due = admission.due(open.stream()
                .filter(name -> !all.getOrDefault(name, Relay.Topic.ABSENT).isPushed())
                .toList());
        due.stream()
                .collect(Collectors.groupingBy(stored.resumed()::containsKey))
                .forEach((resumed, names) -> admission.join(
                        names,
                        move.source().existing(names),
                        source.readGroups(),
                        resumed || move.request().has(Option.ACCEPT_MARKERS)));
        Map<String, Relay.Topic> topics = new TreeMap<>();
        open.forEach(name -> topics.put(name, all.getOrDefault(name, Relay.Topic.ABSENT)));
        return topics;
    }

    private double bytesPerOffset(String topic) {
        return stored.topics().containsKey(topic)
                ? stored.topics().get(topic).bytesPerOffset()
                : StoredMove.BYTES_PER_OFFSET;
    }

    /** The operator may have fixed the cause since an earlier command. */
    private void retryOnce(Map<String, Relay.Topic> topics) {
        List<String> failed = topics.keySet().stream()
                .filter(name -> topics.get(name).isPushed()
                        && !topics.get(name).failures().isEmpty()
                        && !retriedAtMs.containsKey(name))
                .toList();
        move.relay()
                .retry(failed.stream()
                        .filter(name -> topics.get(name).failures().stream().noneMatch(Copy::isFinal))
                        .toList());
        failed.forEach(name -> retriedAtMs.put(name, Pauses.nowMs()));
    }

    /** A retry would only repeat the wait that has confirmed these. */
    private static boolean isFinal(Notice failure) {
        return failure.is(StatusCode.PUSH_TARGET_REPLACED) || failure.is(StatusCode.PUSH_DIFFERS);
    }

    private List<Finding> failures(Map<String, Relay.Topic> topics) {
        lasting.removeIf(failure -> stored.topics().get(failure.topic()).stage() != Stage.STARTING_OVER);
        List<Finding> failures = new ArrayList<>(lasting);
        topics.forEach((name, topic) -> {
            failures.addAll(admission.refusal(name));
            if (retriedAtMs.containsKey(name)
                    && Pauses.nowMs() - retriedAtMs.get(name) >= RETRY_MS
                    && !topic.isHandedOver()) {
                topic.failures().stream().limit(1).forEach(failure -> failures.add(Findings.of(name, failure)));
            }
            for (Notice note : topic.delays()) {
                if (note.is(StatusCode.COMPACTION_GAP)) {
                    failures.add(Findings.of(name, note));
                } else if (note.is(StatusCode.RETENTION_GAP)) {
                    move.lose(Findings.of(name, note));
                }
            }
            topic.delays().stream()
                    .filter(note -> note.is(StatusCode.DAMAGE_LOST))
                    .findFirst()
                    .ifPresent(note -> {
                        // From here on, the stored loss holds the finish instead of the copy.
                        move.lose(Findings.of(name, note));
                        move.relay().acknowledgeDamage(name);
                    });
        });
        return failures.stream().distinct().toList();
    }

    private List<Finding> delays(Map<String, Relay.Topic> topics, List<String> names) {
        return names.stream()
                .filter(name -> !progress.hasCaughtUp(name))
                .flatMap(name -> progress.delay(name, topics.get(name), Pauses.nowMs()).stream()
                        .map(note -> Findings.of(name, note)))
                .toList();
    }

    /** A threatened topic goes first until it has caught up once. A failed one must not hold back the others. */
    private void prefer(Set<String> open, Set<String> failed) {
        open.stream().filter(progress::hasCaughtUp).forEach(everCaughtUp::add);
        List<String> lagging = open.stream()
                .filter(name -> !failed.contains(name) && !everCaughtUp.contains(name))
                .toList();
        List<String> urgent = lagging.stream()
                .filter(name -> stored.topics().containsKey(name)
                        && stored.topics().get(name).urgent())
                .toList();
        move.relay().prefer(urgent.size() == lagging.size() ? List.of() : urgent);
    }
}
