package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.ReceiptText;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Stops: which topics may, one record for all topics of the command, and the wait until all of them are writable and have
 * their receipt. Loop only.
 */
final class StopCommands {
    /** A stop that takes longer is answered with what is left; it goes on all the same. */
    private static final long ANSWER_MS = 30_000;

    /** A dry run waits this long for the source; a stop does not need it. */
    private static final long DRY_RUN_MS = 3_000;

    private final MirrorContext mirror;
    private final Mirror running;
    private final List<Stop> stops = new ArrayList<>();
    private final IdentityHashMap<CompletableFuture<List<TopicResult>>, DrainRun> drains = new IdentityHashMap<>();

    /**
     * @param already those that were stopped before the command
     * @param left those that were not writable or had no receipt when last looked at
     */
    private record Stop(
            List<TopicResult> results,
            Set<String> topics,
            Set<String> already,
            NavigableSet<String> left,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {}

    StopCommands(MirrorContext mirror, Mirror running) {
        this.mirror = mirror;
        this.running = running;
    }

    /**
     * @param selection the mirror's topics that the request covers at the time of the call
     * @param refused results of words that are no topic of this mirror
     */
    void stop(
            StopRequest request,
            Supplier<List<LocalTopic>> selection,
            List<TopicResult> refused,
            List<String> warnings,
            CompletableFuture<List<TopicResult>> answer) {
        Stop stop = new Stop(
                new ArrayList<>(refused), new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), request.permits(), answer);
        if (request.permits().contains(Permit.DRY_RUN)) {
            running.syncs().compareGroups(() -> dryRun(stop, request, selection.get(), warnings));
        } else if (request.permits().contains(Permit.DRAIN)) {
            drain(stop, request, selection, warnings);
        } else {
            record(
                    stop,
                    selection.get().stream()
                            .filter(topic -> admit(stop, topic))
                            .map(LocalTopic::name)
                            .toList());
        }
    }

    /** Whether the topic is still to be stopped. If not, its result is settled. */
    private boolean admit(Stop stop, LocalTopic topic) {
        if (topic.desired() == Desired.STOPPED) {
            stop.already().add(topic.name());
            stop.topics().add(topic.name());
            return false;
        }
        String refusal = stop.permits().contains(Permit.DRAIN)
                ? neverDrained(topic)
                : stop.permits().contains(Permit.FORCE) ? null : unsure(topic);
        if (refusal != null) {
            stop.results()
                    .add(TopicStarter.result(topic.name(), MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), refusal));
        }
        return refusal == null;
    }

    /** Null, or what is missing to a stop that need not be forced. A drain itself waits until everything is here. */
    private String unsure(LocalTopic topic) {
        boolean anew =
                topic.permits().contains(Permit.RECOPY) || topic.permits().contains(Permit.FROM_SCRATCH);
        if (anew && running.of(topic.name()).stream().anyMatch(part -> part.hadAllAtMs < 0)) {
            return "it is being copied anew, and it is not known that everything is here again; kagami ledger --mirror "
                    + mirror.name()
                    + " says in which files lies what was here before. --force stops the topic all the same";
        }
        List<String> which = running.of(topic.name()).stream()
                .filter(part -> part.state != null && part.state.unsettled())
                .sorted(Comparator.comparingInt(part -> part.id.partition()))
                .map(part -> part.id.partition() + " ("
                        + part.phase()
                        + (part.state.errorMessage() == null ? "" : ": " + part.state.errorMessage()) + ")")
                .toList();
        return which.isEmpty()
                ? null
                : "it is not known how the log stands to the source's in partition " + some(which)
                        + "; --force stops the topic all the same";
    }

    /** Null, or why no wait would drain the topic. */
    private String neverDrained(LocalTopic topic) {
        if (topic.desired() == Desired.PAUSED) {
            return "it cannot be drained: it is paused. Resume it first, or stop it without --drain";
        }
        List<String> failed = running.of(topic.name()).stream()
                .filter(part -> part.phase() == Phase.FAILED && part.state.retryAttempt() < 0)
                .sorted(Comparator.comparingInt(part -> part.id.partition()))
                .map(part -> part.id.partition() + " (" + part.state.errorMessage() + ")")
                .toList();
        return failed.isEmpty()
                ? null
                : "it cannot be drained: nothing is copied any more to partition " + some(failed)
                        + ". Recover it first, or stop it without --drain";
    }

    /** The first few, and how many more. */
    static String some(List<String> all) {
        int shown = Math.min(5, all.size());
        String text = String.join(", ", all.subList(0, shown));
        return all.size() == shown ? text : text + " and " + (all.size() - shown) + " more";
    }

    /** A topic that is paused, stopped or fails permanently meanwhile leaves the drain. */
    private void drain(Stop stop, StopRequest request, Supplier<List<LocalTopic>> selection, List<String> warnings) {
        Set<String> settled =
                stop.results().stream().map(TopicResult::topic).collect(Collectors.toCollection(HashSet::new));
        selection.get().stream()
                .filter(topic ->
                        topic.desired() == Desired.STOPPED && !topic.permits().contains(Permit.DRAIN))
                .forEach(topic -> warnings.add("topic " + topic.name()
                        + " was stopped earlier without a drain, so it may lack records; see its receipt"));
        Set<String> draining = new HashSet<>();
        Supplier<List<LocalTopic>> open = () -> {
            List<LocalTopic> topics = new ArrayList<>();
            for (LocalTopic topic : selection.get()) {
                if (topic.desired() == Desired.STOPPED
                        && !topic.permits().contains(Permit.DRAIN)
                        && draining.contains(topic.name())
                        && settled.add(topic.name())) {
                    stop.results()
                            .add(TopicStarter.result(
                                    topic.name(),
                                    MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(),
                                    "it was not drained: another command stopped it meanwhile; see its receipt"));
                }
                if (!settled.contains(topic.name()) && admit(stop, topic)) {
                    draining.add(topic.name());
                    topics.add(topic);
                } else {
                    settled.add(topic.name());
                }
            }
            return topics;
        };
        if (open.get().isEmpty() && !request.hasPatterns()) {
            await(stop);
            return;
        }
        DrainRun run = new DrainRun(mirror, running, open, request.hasPatterns(), request.timeoutMs(), result -> {
            drains.remove(stop.answer());
            result.refused().forEach((topic, reason) -> stop.results()
                    .add(TopicStarter.result(
                            topic,
                            Errors.REQUEST_TIMED_OUT.code(),
                            "it was not drained in " + request.timeoutMs() / 1000 + " s and is still mirrored: "
                                    + reason)));
            warnings.addAll(unmirrored(request, result.sourceTopics()));
            result.drained().forEach(topic -> deletedEarlier(topic).ifPresent(warnings::add));
            if (!result.drained().isEmpty()
                    && !mirror.ledger().count(mirror.name()).isEmpty()) {
                warnings.add("a drain does not undo earlier losses, and this mirror's ledger has "
                        + mirror.ledger().count(mirror.name()) + "; see kagami ledger --mirror " + mirror.name());
            }
            record(stop, result.drained());
        });
        drains.put(stop.answer(), run);
        run.start();
    }

    /** A warning if the destination's retention has deleted records that the source still had at the last fetch. */
    private Optional<String> deletedEarlier(String topic) {
        List<String> ranges = new ArrayList<>();
        for (MirrorPart part : running.of(topic)) {
            mirror.local()
                    .position(part.id)
                    .filter(at -> part.sourceStart >= 0 && at.startOffset() > part.sourceStart)
                    .ifPresent(at -> ranges.add("[" + part.sourceStart + ", " + at.startOffset() + ") of partition "
                            + part.id.partition()));
        }
        return ranges.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "topic " + topic + " starts later than on the source; it lacks the offsets " + some(ranges));
    }

    List<MirrorSync> drains() {
        return drains.values().stream().map(DrainRun::progress).toList();
    }

    /** A warning for each source topic that the request covers and this mirror does not have. */
    private List<String> unmirrored(StopRequest request, Collection<String> sourceTopics) {
        List<String> warnings = new ArrayList<>();
        for (String name : request.covered(sourceTopics)) {
            Optional<LocalTopic> local = mirror.cluster().topic(name);
            String rule = mirror.config().exclude().excludedBy(name);
            if (local.isEmpty() || !mirror.name().equals(local.get().mirror())) {
                warnings.add("source topic " + name + " is not mirrored: "
                        + (rule != null
                                ? "topics.exclude has " + rule
                                : local.isPresent()
                                        ? "a destination topic outside this mirror has its name"
                                        : "it was not started"));
            }
        }
        return warnings;
    }

    private void dryRun(Stop stop, StopRequest request, List<LocalTopic> selected, List<String> warnings) {
        List<LocalTopic> topics =
                selected.stream().filter(topic -> admit(stop, topic)).toList();
        stop.already().forEach(topic -> stop.results().add(new TopicResult(topic, (short) 0, "it is stopped already")));
        BiConsumer<Map<MirrorPart, EndOffsets.End>, Set<String>> report = (ends, sourceTopics) -> {
            if (!stop.answer().isDone()) {
                Set<String> others = new TreeSet<>(request.covered(sourceTopics));
                for (String name : List.copyOf(others)) {
                    if (stop.permits().contains(Permit.DRAIN)
                            && mirror.cluster().topic(name).isEmpty()
                            && mirror.covers(name)) {
                        others.remove(name);
                        stop.results()
                                .add(new TopicResult(
                                        name,
                                        (short) 0,
                                        "is new on the source; would be mirrored first, then drained"));
                    }
                }
                warnings.addAll(unmirrored(request, others));
                topics.forEach(topic -> stop.results()
                        .add(new TopicResult(
                                topic.name(),
                                (short) 0,
                                forecast(topic, ends, stop.permits().contains(Permit.DRAIN)))));
                stop.answer().complete(stop.results());
            }
        };
        Runnable unreachable = () -> {
            if (!stop.answer().isDone()) {
                warnings.add("the source did not respond; a stop works without it, a drain does not");
                report.accept(Map.of(), Set.of());
            }
        };
        mirror.turns().after(DRY_RUN_MS, unreachable);
        running.source()
                .metadata(
                        request.hasPatterns()
                                ? null
                                : topics.stream().map(LocalTopic::name).toList(),
                        metadata -> EndOffsets.read(
                                running.source(),
                                topics.stream()
                                        .flatMap(topic -> running.of(topic.name()).stream())
                                        .toList(),
                                ends -> report.accept(ends, SourceCluster.userTopics(metadata))),
                        failure -> unreachable.run());
    }

    private String forecast(LocalTopic topic, Map<MirrorPart, EndOffsets.End> ends, boolean drain) {
        List<MirrorPart> parts = running.of(topic.name());
        LongSummaryStatistics lags = parts.stream()
                .mapToLong(part -> !ends.containsKey(part)
                        ? -1
                        : mirror.local()
                                .position(part.id)
                                .map(at -> ends.get(part).offset() - at.endOffset())
                                .orElse(-1L))
                .summaryStatistics();
        List<String> facts = new ArrayList<>();
        facts.add((drain ? "would become writable once it is drained; " : "would become writable; ")
                + (lags.getMin() < 0 ? "its lag is not known" : "its lag is " + lags.getSum()));
        if (parts.stream().anyMatch(part -> mirror.local().openTransaction(part.id) >= 0)) {
            facts.add(drain ? "open transactions must end first" : "open transactions would be aborted");
        }
        List<String> failed = parts.stream()
                .filter(part -> part.phase() == Phase.FAILED)
                .map(part -> String.valueOf(part.id.partition()))
                .toList();
        if (!failed.isEmpty()) {
            facts.add("partition " + some(failed) + " is FAILED");
        }
        List<String> differences = running.receipts().differences(topic);
        if (!differences.isEmpty()) {
            facts.add("as of the last sync" + (drain ? " (a drain syncs again)" : "") + ": "
                    + String.join("; ", differences));
        }
        return String.join("; ", facts);
    }

    /** One record for all. */
    private void record(Stop stop, List<String> toStop) {
        stop.topics().addAll(toStop);
        if (toStop.isEmpty()) {
            await(stop);
            return;
        }
        running.source()
                .onLoop(
                        mirror.cluster().setDesired(mirror.name(), toStop, Desired.STOPPED, stop.permits()),
                        done -> await(stop),
                        failure -> {
                            toStop.forEach(topic -> running.of(topic).forEach(part -> part.drainedAt = null));
                            stop.answer().completeExceptionally(failure);
                        });
    }

    private void await(Stop stop) {
        stops.add(stop);
        stop.left().addAll(stop.topics());
        running.reconcile();
        answerComplete();
        mirror.turns().after(ANSWER_MS, () -> answerLate(stop));
    }

    /** A partition of the topic became writable or its receipt was written: answers the stops that waited for nothing else. */
    void released(String topic) {
        if (stops.stream().anyMatch(stop -> stop.left().contains(topic)) && complete(topic)) {
            stops.forEach(stop -> stop.left().remove(topic));
            answerComplete();
        }
    }

    /** Looks no further than the first topic that is left: with thousands of them this is asked for each. */
    private void answerComplete() {
        for (Stop stop : List.copyOf(stops)) {
            while (!stop.left().isEmpty() && complete(stop.left().first())) {
                stop.left().pollFirst();
            }
            if (stop.left().isEmpty()) {
                answer(stop);
            }
        }
    }

    private void answerLate(Stop stop) {
        if (stops.contains(stop)) {
            answer(stop);
        }
    }

    private void answer(Stop stop) {
        stops.remove(stop);
        stop.topics().forEach(topic -> stop.results()
                .add(result(topic, stop.already().contains(topic))));
        stop.answer().complete(stop.results());
    }

    private TopicResult result(String name, boolean already) {
        Optional<LocalTopic> topic = mirror.cluster().topic(name);
        Receipt receipt = topic.map(running.receipts()::of).orElse(null);
        if (receipt != null) {
            String line = ReceiptText.line(receipt);
            String before = "it was stopped already, at "
                    + Instant.ofEpochMilli(receipt.stoppedAtMs()).truncatedTo(ChronoUnit.SECONDS) + ": ";
            return new TopicResult(name, (short) 0, already ? before + line : line);
        }
        if (topic.isEmpty()) {
            return TopicStarter.ok(name);
        }
        String notes = some(running.of(name).stream()
                .filter(part -> part.note != null)
                .map(part -> "partition " + part.id.partition() + ": " + part.note)
                .toList());
        String missing = writable(name)
                ? "all partitions are writable, but the receipt is not written yet"
                : "the stop is recorded and goes on; not all partitions are writable yet"
                        + (notes.isEmpty() ? "" : " (" + notes + ")");
        return TopicStarter.result(name, Errors.REQUEST_TIMED_OUT.code(), missing);
    }

    private boolean complete(String name) {
        Optional<LocalTopic> topic = mirror.cluster().topic(name);
        return topic.isEmpty() || (writable(name) && running.receipts().of(topic.get()) != null);
    }

    private boolean writable(String topic) {
        return running.of(topic).stream().allMatch(part -> part.phase() == Phase.STOPPED && part.released);
    }

    void close(Refused why) {
        stops.forEach(stop -> stop.answer().completeExceptionally(why));
        stops.clear();
        drains.forEach((answer, run) -> {
            run.cancel();
            answer.completeExceptionally(why);
        });
    }
}
