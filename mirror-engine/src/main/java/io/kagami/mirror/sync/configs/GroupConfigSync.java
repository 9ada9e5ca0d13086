package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroupConfigs;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceGroupConfigs;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.UnsupportedGroups;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the configs of the groups whose offsets are synced. A group runs without them, so a failure is reported but fails no drain. Used on the
 * mirror's loop only.
 */
public final class GroupConfigSync {
    private static final Logger LOG = LoggerFactory.getLogger(GroupConfigSync.class);
    private static final int WRITES_IN_FLIGHT = 50;
    private static final String SHARE_ISOLATION = "share.isolation.level";

    /** Denied groups are retried, and gone ones looked for, once in so many intervals. The source logs each denial. */
    private static final int INTERVALS_PER_SWEEP = 10;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private final Flow flow;
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();

    /** The groups that were requested in the current interval. */
    private final Set<String> requested = new HashSet<>();

    private final Set<String> denied = new TreeSet<>();
    private final Set<String> deniedShares = new TreeSet<>();
    private final Map<String, String> failures = new TreeMap<>();
    private final Map<String, String> sourceDefaults = new TreeMap<>();
    private long nextIntervalMs = Long.MIN_VALUE;
    private long nextSweepMs = Long.MIN_VALUE;
    private boolean running;

    public GroupConfigSync(MirrorContext mirror, SourceCluster source, SyncedGroups synced) {
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.flow = mirror.flow();
    }

    /** The sources of prefixed mirrors can disagree about a group. */
    private boolean isEnabled() {
        return source.hasGroupConfigs() && source.prefix().isEmpty();
    }

    /** Syncs new groups, and the others once per refresh interval. */
    public void onOffsetsSynced() {
        if (!running && isEnabled() && source.isReachable()) {
            round();
        }
    }

    /** Completes after all groups have been synced again. */
    public CompletableFuture<Void> now() {
        if (!isEnabled()) {
            return completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiting.add(done);
        if (!running) {
            round();
        }
        return done;
    }

    private void round() {
        running = true;
        List<CompletableFuture<Void>> callers = List.copyOf(waiting);
        waiting.clear();
        long nowMs = mirror.executor().elapsedMs();
        long intervalMs = mirror.options().refreshIntervalMs();
        boolean sweep = nowMs >= nextSweepMs && callers.isEmpty();
        if (sweep) {
            nextSweepMs = nowMs + intervalMs * INTERVALS_PER_SWEEP;
        }
        if (sweep || nowMs >= nextIntervalMs || !callers.isEmpty()) {
            nextIntervalMs = nowMs + intervalMs;
            requested.retainAll(sweep || !callers.isEmpty() ? Set.of() : denied);
        }
        Runnable end = () -> {
            running = false;
            if (!waiting.isEmpty()) {
                round();
            }
            callers.forEach(caller -> caller.complete(null));
        };
        mirror.onLoop(
                sync().thenCompose(stored -> sweep ? deleteGone() : CompletableFuture.completedFuture(null)),
                done -> end.run(),
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("The sync of group configs did not finish and will be retried");
                    end.run();
                });
    }

    private CompletableFuture<?> sync() {
        Set<String> groups = groupsOf(topics(topic -> topic.role().isFetched()), this::isSelected);
        denied.retainAll(groups);
        failures.keySet().retainAll(groups);
        groups.removeIf(group -> requested.contains(group) && !failures.containsKey(group));
        requested.addAll(groups);
        return SourceGroupConfigs.read(
                        source, flow, List.copyOf(groups), local().defaults().keySet())
                .thenCompose(found -> {
                    denied.removeAll(groups);
                    denied.addAll(found.denied());
                    failures.keySet().removeAll(groups);
                    failures.putAll(found.failures());
                    sourceDefaults.putAll(found.defaults());
                    Map<String, Map<String, String>> wanted = found.overrides();
                    List<String> changed = wanted.keySet().stream()
                            .filter(group -> !local().get(group).synced().equals(wanted.get(group)))
                            .toList();
                    return flow.each(changed, WRITES_IN_FLIGHT, group -> store(group, wanted.get(group)))
                            .thenCompose(stored -> markDeadLetters(wanted.keySet(), found.deadLettering()))
                            .thenCompose(marked -> findShares(found.denied()));
                });
    }

    private CompletableFuture<Void> findShares(Set<String> justDenied) {
        deniedShares.retainAll(denied);
        if (justDenied.isEmpty()) {
            return completedFuture(null);
        }
        return flow.on(mirror.groups().standings(Set.copyOf(mirror.topicNames())))
                .thenAccept(standings -> {
                    deniedShares.removeAll(justDenied);
                    justDenied.stream()
                            .filter(group ->
                                    standings.getOrDefault(group, Standing.NONE).isShare())
                            .forEach(deniedShares::add);
                });
    }

    /** The marks are stored, so that a failover names these groups without the source. */
    private CompletableFuture<Void> markDeadLetters(Set<String> read, Set<String> withQueue) {
        if (read.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Set<GroupFact> marks = new HashSet<>();
        Set<SyncedOffsets.Key> obsolete = new HashSet<>();
        synced.forEachPresent(topics(topic -> topic.role().isFetched()), key -> {
            if (withQueue.contains(key.group())) {
                marks.add(deadLetters(key));
            } else if (synced.isStored(deadLetters(key)) && read.contains(key.group())) {
                obsolete.add(deadLetters(key).key());
            }
        });
        return synced.put(marks).thenCompose(stored -> synced.remove(obsolete));
    }

    private static GroupFact deadLetters(SyncedOffsets.Key offset) {
        return new GroupFact.DeadLetters(offset.group(), offset.topicId());
    }

    private CompletableFuture<Void> store(String group, Map<String, String> values) {
        String owner = local().get(group).mirror();
        // Two sources with the same group would otherwise overwrite each other in every round.
        if (owner != null && !owner.equals(mirror.name()) && keepsGroups(owner)) {
            failures.put(group, "mirror " + owner + " has synced other values");
            return completedFuture(null);
        }
        return Stages.accept(
                flow.on(local().store(mirror.name(), group, values)),
                stored -> {},
                failure -> failures.put(group, Texts.reason(failure)));
    }

    /** After another source's failover, its applications run with the values that it has synced. */
    private boolean keepsGroups(String other) {
        boolean otherSource = new TopicOrigins(mirror.cluster(), source.pinned()).isOtherSource(other);
        return mirror.cluster().topicsOf(other).stream()
                .anyMatch(topic -> otherSource || topic.role().isFetched());
    }

    /** A group that is gone from the source may have moved, so it keeps its configs while it has offsets or members on the destination. */
    private CompletableFuture<?> deleteGone() {
        Set<String> gone = new TreeSet<>(local().groupsSyncedBy(mirror.name()));
        gone.removeAll(groupsOf(mirror.topicNames(), gone::contains));
        if (gone.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return flow.on(mirror.groups().standings(mirror.cluster().topicNames())).thenCompose(inUse -> {
            gone.removeAll(inUse.keySet());
            return flow.each(gone, WRITES_IN_FLIGHT, group -> store(group, Map.of()));
        });
    }

    /** The source's values that are not in effect for the groups of these topics. They are stored, so this does not need the source. */
    public List<Notice> differences(Collection<String> topics) {
        List<String> differences = new ArrayList<>();
        for (String group : groupsOf(topics, each -> differs(local().get(each)) && isSelected(each))) {
            LocalGroupConfigs.Stored stored = local().get(group);
            stored.synced().forEach((key, value) -> {
                if (!value.equals(stored.overrides().get(key))) {
                    differences.add(describe(group, key, stored.overrides().get(key), value));
                }
            });
        }
        return notice(StatusCode.GROUP_CONFIGS_DIFFER, differences);
    }

    private static boolean differs(LocalGroupConfigs.Stored stored) {
        return stored.mirror() != null
                && !stored.overrides().entrySet().containsAll(stored.synced().entrySet());
    }

    /** The groups of these topics whose last sync failed. A denial counts only if it can make a share group deliver aborted records. */
    public List<Notice> failures(Collection<String> topics) {
        List<Notice> notices = new ArrayList<>();
        Set<String> failed = failures.isEmpty() ? Set.of() : groupsOf(topics, failures::containsKey);
        if (!failed.isEmpty()) {
            notices.add(StatusCode.GROUP_CONFIGS_NOT_SYNCED.of(
                    "groups",
                    Texts.named(failed, Printable::of),
                    "reason",
                    failures.get(failed.iterator().next())));
        }
        Set<String> shares = deniedShares.isEmpty() ? Set.of() : groupsOf(topics, this::lacksIsolation);
        if (!shares.isEmpty()) {
            notices.add(Consequence.TEARS.mark(
                    StatusCode.GROUP_CONFIGS_DENIED.of("groups", Texts.named(shares, Printable::of))));
        }
        return notices;
    }

    private boolean lacksIsolation(String group) {
        return deniedShares.contains(group) && !local().get(group).overrides().containsKey(SHARE_ISOLATION);
    }

    public List<Notice> deadLetterQueues(Collection<String> topics) {
        return UnsupportedGroups.deadLetterQueues(synced.notes(topics, GroupFact.DeadLetters.class)
                .map(GroupFact.DeadLetters::group)
                .filter(this::isSelected)
                .collect(Collectors.toSet()));
    }

    /** One notice for all groups whose configs the mirror's principal may not read. */
    public List<Notice> denials() {
        return denied.isEmpty()
                ? List.of()
                : List.of(StatusCode.GROUP_CONFIGS_DENIED.of("groups", Texts.named(denied, Printable::of)));
    }

    /** Where the destination's operator has chosen another value than the source's broker default. */
    public List<Notice> localChoices(Collection<String> topics) {
        List<String> overridden = new ArrayList<>();
        for (String group : groupsOf(
                topics,
                each -> !local().get(each).overrides().isEmpty()
                        && requested.contains(each)
                        && !denied.contains(each)
                        && !failures.containsKey(each))) {
            LocalGroupConfigs.Stored stored = local().get(group);
            stored.overrides().forEach((key, value) -> {
                if (!stored.synced().containsKey(key) && !value.equals(sourceDefaults.getOrDefault(key, value))) {
                    overridden.add(describe(group, key, value, sourceDefaults.get(key)));
                }
            });
        }
        List<Notice> notices = new ArrayList<>(notice(StatusCode.GROUP_CONFIGS_DIFFER, overridden));
        local().defaults().forEach((key, value) -> {
            if (!value.equals(sourceDefaults.getOrDefault(key, value))) {
                notices.add(StatusCode.CONFIG_DIFFERS.of(
                        "config", "group." + key, "source", sourceDefaults.get(key), "destination", value));
            }
        });
        return notices;
    }

    private static String describe(String group, String key, String destination, String source) {
        return Printable.of(group) + " (" + key + "=" + Printable.of(String.valueOf(destination)) + ", source "
                + Printable.of(source) + ")";
    }

    private static List<Notice> notice(StatusCode code, List<String> groups) {
        return groups.isEmpty() ? List.of() : List.of(code.about(Texts.named(groups, text -> text)));
    }

    /** The group with the empty ID can have offsets, but no configs. */
    private boolean isSelected(String group) {
        return !group.isEmpty() && mirror.config().syncs().groups().matches(group);
    }

    private List<String> topics(Predicate<LocalTopic> filter) {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(filter)
                .map(LocalTopic::name)
                .toList();
    }

    /** The groups that had an offset for one of the topics when the source was last read. */
    private Set<String> groupsOf(Collection<String> topics, Predicate<String> filter) {
        return new TreeSet<>(synced.groupsOf(topics, filter));
    }

    private LocalGroupConfigs local() {
        return mirror.cluster().groupConfigs();
    }
}
