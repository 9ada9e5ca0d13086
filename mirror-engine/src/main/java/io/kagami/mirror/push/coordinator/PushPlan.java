package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.SeenOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.push.core.ConfigDiff;
import io.kagami.mirror.source.TargetClient;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/**
 * What the push of one topic would do, and why it cannot. It does no I/O: {@link PushPlanner} reads each fact, and calls the {@code after} methods in
 * their order here. After a refusal, it skips to {@link #afterOrigin}.
 *
 * @param outlook what the push is expected to leave in each partition
 */
record PushPlan(TopicChoice choice, Surveys surveys, PushOutlook outlook, Readers readers, PlanFindings findings) {
    static PushPlan of(TopicChoice choice) {
        Surveys surveys =
                choice.contents() instanceof TargetContents.Present present ? present.surveys() : Surveys.NONE;
        return new PushPlan(choice, surveys, PushOutlook.NONE, Readers.NONE, choice.findings());
    }

    private PushPlan with(PlanFindings changed) {
        return new PushPlan(choice, surveys, outlook, readers, changed);
    }

    PushPlan refuse(Notice cause) {
        return with(findings.refuse(cause));
    }

    PushPlan note(List<Notice> notices) {
        return with(findings.note(notices.stream()));
    }

    /** The leaders have surveyed their logs for a topic that is yet to be created. A recreated one gets another plan, which judges those. */
    PushPlan afterNewSurveys(Surveys found) {
        return new PushPlan(
                choice,
                found,
                outlook,
                readers,
                choice.recreates() ? findings : findings.refuse(found.obstacles().stream()));
    }

    /** Says how long the push takes. A bounded log may not show its gaps yet. */
    PushPlan afterRoundTrip(long roundTripMs) {
        PushCost cost = surveys.cost();
        PlanFindings next = findings.note(cost.notices(facts().local().partitions()).stream());
        boolean mayHaveGaps = facts().policy().copy().boundsLogs()
                || !surveys.where(survey -> survey.cost().holes() > 1).isEmpty();
        if (!surveys.allowFillers() && facts().compacted() && mayHaveGaps) {
            next = next.note(
                    StatusCode.PUSH_NO_FILLERS.of("reason", surveys.noFillers().reason()));
        }
        next = next.note(cost.overload(roundTripMs).stream());
        return with(cost.leading() > 0 ? next.need(AclOperation.DELETE) : next);
    }

    /** Refuses a topic that Kafka would harm once it is pushed. */
    PushPlan afterOutlook(PushOutlook outlook) {
        FinalConfigs last = finalConfigs();
        PlanFindings next =
                findings.note(Traces.notices(outlook.traces()).stream()).refuse(outlook.oversize(last).stream());
        Optional<Notice> gaps = outlook.unfilledGaps(last, surveys.noFillers());
        if (gaps.isPresent() && needsFillers()) {
            next = next.refuse(gaps.get());
        } else {
            Stream<Notice> excess = outlook.excess(last).stream();
            next = facts().options().acceptsConfigs() ? next.note(excess) : next.refuse(excess);
            if (!TargetCleaner.KAGAMI.equals(surveys.noFillers())) {
                next = next.refuse(outlook.overflow(last).stream());
            }
        }
        return new PushPlan(choice, surveys, outlook, readers, next);
    }

    /** A push that continues a log begins with the marker of a stop anyway. An undo has checked this before it has stopped the topic. */
    private boolean needsFillers() {
        return !facts().options().acceptsMarkers() && !facts().options().undo() && choice.startsEmpty();
    }

    /** The target accepts the configs of the push and of its handover. */
    PushPlan afterTrial(ConfigTrial.Passed passed) {
        PlanFindings next = passed.ofPush().isEmpty()
                ? findings
                : findings.note(StatusCode.PUSH_CONFIGS.of("configs", TargetConfigs.describe(passed.ofPush())));
        // A topic that returns takes whatever configs its applications have by then.
        boolean returns = facts().policy().push().continuesLiveTopics() && !choice.startsEmpty();
        return with(next.note(new ConfigDiff(finalConfigs(), passed.after())
                .notice(facts().target().exists() && !returns).stream()));
    }

    /** @param found the groups that read the target's topic */
    PushPlan afterGroups(Readers found) {
        PlanFindings next = findings.note(PushResults.naming(StatusCode.PUSH_ACTIVE_CONSUMERS, found.active()));
        return new PushPlan(choice, surveys, outlook, found, next);
    }

    /** The refusal of an unrelated topic replaces all other findings, whose remedies would prepare its deletion. */
    PushPlan afterOrigin(Optional<Notice> origin) {
        return with(origin.map(notice -> notice.is(StatusCode.PUSH_OTHER_TOPIC)
                        ? new PlanFindings(List.of(notice), List.of(), Set.of())
                        : findings.noteFirst(notice))
                .orElse(findings));
    }

    PushPlan afterRights(boolean mayWriteMarkers) {
        List<AclOperation> missing = findings.needed().stream()
                .filter(operation -> !facts().target().allows(operation))
                .sorted()
                .toList();
        PushPlan next = missing.isEmpty()
                ? this
                : refuse(TargetClient.denied(missing, facts().local().name()));
        return mayWriteMarkers ? next : next.with(next.findings.refuse(markerRefusal().stream()));
    }

    /** Empty if records, fillers and empty records cover all offsets, as far as the leaders have read. */
    private Optional<Notice> markerRefusal() {
        TopicRole role = facts().local().role();
        if (role.isMirrored() && facts().policy().drain().stopsTopics()) {
            // The stop that precedes a relay's handover is yet to come.
            return Optional.of(MarkerNeed.STOP.notice());
        }
        return outlook.markerNeed()
                .or(() -> Optional.of(MarkerNeed.HOLES)
                        .filter(any -> surveys.cost().holes() > 0))
                .map(need -> (role.isStopped() ? MarkerNeed.STOP : need).notice());
    }

    TopicFacts facts() {
        return choice.facts();
    }

    boolean isRefused() {
        return findings.isRefused();
    }

    /** Whether there can still be a push. */
    boolean isOpen() {
        return !isRefused() && choice.action() != TopicChoice.Action.NONE;
    }

    TopicResult result() {
        return findings.result(facts().local().name());
    }

    FinalConfigs finalConfigs() {
        return facts().finalConfigs(choice.template());
    }

    PushConfigs configs() {
        return (surveys.allowFillers()
                        ? facts().sweepingConfigs(choice.template(), choice.recreates())
                        : new PushConfigs(finalConfigs(), 0))
                .after(outlook.traces());
    }

    long firstOffset(MirrorPartition id) {
        PushProgress.Origin origin =
                surveys.partitions().get(id.partition()).start().origin();
        return Math.max(origin.startOffset(), origin.fillOffset());
    }

    /** @param index that of the topic's last push, or 0 */
    Push push(String mirror, long index, long producerId, long producerExpiryMs) {
        PushConfigs configs = configs();
        Push.Target target = new Push.Target(
                facts().target().id(),
                producerId,
                producerExpiryMs,
                configs.mergedBytesMax(),
                choice.template().configs().original(),
                configs.sealBytes());
        List<PushProgress> starts = IntStream.range(0, surveys.partitions().size())
                .mapToObj(this::start)
                .toList();
        return new Push(mirror, 0, index, Push.Stage.PREPARING, false, target, starts);
    }

    /** The push's configs depend on the transactions that the plan has found. */
    private PushProgress start(int partition) {
        PushProgress start = surveys.partitions().get(partition).start();
        List<Traces> traces = outlook.traces();
        boolean transactions = !traces.isEmpty() && traces.get(partition).transactions();
        return start.with(start.traces().plus(new Traces(false, false, transactions, false, 0)));
    }

    /** The target's group offsets. A push that continues an earlier one keeps what that has seen, so that a change since then still wins. */
    Map<GroupPartition, SeenOffset> seenOffsets() {
        Map<GroupPartition, SeenOffset> before =
                facts().earlier().map(push -> push.memory().offsets()).orElse(Map.of());
        Map<GroupPartition, SeenOffset> seen = new HashMap<>();
        readers.offsets().forEach((key, found) -> {
            long endOffset = choice.logs().get(key.partition()).endOffset();
            seen.put(key, before.getOrDefault(key, SeenOffset.beforePush(found.offset(), endOffset)));
        });
        return seen;
    }
}
