package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceGroups;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.mirror.sync.core.GroupFact.AwaitsUpgrade;
import io.kagami.mirror.sync.core.GroupFact.NoRoom;
import io.kagami.mirror.sync.core.GroupFact.UnsyncedShare;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The source's groups that lack offsets on the destination. No row of an offset shows such a group, so its name is
 * stored for a failover without the source. Used on the mirror's loop only.
 */
final class UnsyncedGroups {
    private static final int REFUSED_PER_TOPIC = 20;

    private final MirrorContext mirror;
    private final SyncedGroups synced;

    /** By topic, some of the groups for whose offsets the destination had no room. */
    private final Map<Uuid, SortedSet<String>> refused = new HashMap<>();

    /** Their partitions are not mirroring, as during a pause. After a failover they would start at the log end. */
    private final Set<UnsyncedShare> shares = new HashSet<>();

    /** The share groups that a release without their sync has seen, until a round has read all groups. They may consume any topic. */
    private final Set<String> awaitingUpgrade = new HashSet<>();

    /** The facts about these groups that the store may have. */
    private final Set<GroupFact> written = new HashSet<>();

    private final Map<Uuid, SortedSet<String>> refusedInRound = new HashMap<>();

    /** The offsets that were absent when the running round read their share groups. */
    private final Map<SyncedOffsets.Key, PartitionName> absentInRound = new HashMap<>();

    UnsyncedGroups(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
    }

    void load(GroupFact fact) {
        if (fact instanceof NoRoom) {
            add(refused, fact.key());
        } else if (fact instanceof UnsyncedShare share) {
            shares.add(share);
        } else if (fact instanceof AwaitsUpgrade waiting) {
            if (waiting.share()) {
                awaitingUpgrade.add(waiting.group());
            }
        } else {
            return;
        }
        written.add(fact);
    }

    private static void add(Map<Uuid, SortedSet<String>> topics, SyncedOffsets.Key key) {
        SortedSet<String> groups = topics.computeIfAbsent(key.topicId(), id -> new TreeSet<>());
        groups.add(key.group());
        if (groups.size() > REFUSED_PER_TOPIC) {
            groups.remove(groups.last());
        }
    }

    /** @param topicIds all topics of the mirror */
    void beginRound(Set<Uuid> topicIds) {
        refused.keySet().retainAll(topicIds);
        refusedInRound.clear();
        absentInRound.clear();
    }

    void onNoRoom(SyncedOffsets.Key offset) {
        add(refused, offset);
        add(refusedInRound, offset);
    }

    boolean lacksRoom(Uuid topicId) {
        return refused.containsKey(topicId);
    }

    boolean roundLacksRoom() {
        return !refusedInRound.isEmpty();
    }

    /** @param partitions all that the share group consumes on the source */
    void onRead(String group, Set<PartitionName> partitions) {
        for (PartitionName at : partitions) {
            mirror.cluster()
                    .topic(at.topic())
                    // The receipt of a topic that is stopping may not be written yet.
                    .filter(topic -> topic.role().isWrittenByMirror() && at.partition() < topic.partitions())
                    .map(topic -> new SyncedOffsets.Key(group, topic.topicId(), at.partition()))
                    .filter(synced::isAbsent)
                    .ifPresent(offset -> absentInRound.put(offset, at));
        }
    }

    /** Stores what a round of all groups has found. The names from earlier rounds stay unless it disproves them. */
    CompletableFuture<Void> endRound(RoundScope scope, SourceGroups.Listing listing, GroupProblems problems) {
        Set<UnsyncedShare> found = new HashSet<>();
        absentInRound.forEach((offset, at) -> {
            UnsyncedShare share = new UnsyncedShare(offset.group(), offset.topicId());
            if (synced.isAbsent(offset) && (problems.notMirroring().contains(at) || shares.contains(share))) {
                found.add(share);
            }
        });
        if (listing.complete()) {
            shares.clear();
            awaitingUpgrade.clear();
        }
        shares.addAll(found);
        scope.topics().forEach((topic, id) -> {
            if (!problems.hasAny(topic)) {
                refused.remove(id);
            }
        });
        refused.putAll(refusedInRound);

        Set<GroupFact> facts = facts();
        written.addAll(facts);
        // A name from before an upgrade is dropped only once the one that replaces it is stored.
        return synced.put(facts).thenCompose(stored -> dropAllBut(facts));
    }

    private Set<GroupFact> facts() {
        Set<GroupFact> facts = new HashSet<>(shares);
        refused.forEach((id, groups) -> groups.forEach(group -> facts.add(new NoRoom(group, id))));
        Collection<LocalTopic> topics = mirror.cluster().topicsOf(mirror.name());
        // This fact can go under any topic, but must not replace a count of repeats.
        awaitingUpgrade.forEach(group -> topics.stream()
                .filter(topic -> topic.role().isMirrored() && synced.shareRepeats(group, topic.topicId()) == 0)
                .findFirst()
                .ifPresent(topic -> facts.add(new AwaitsUpgrade(group, topic.topicId(), true))));
        return facts;
    }

    private CompletableFuture<Void> dropAllBut(Set<GroupFact> kept) {
        List<SyncedOffsets.Key> obsolete = written.stream()
                .filter(fact -> !kept.contains(fact) && synced.isStored(fact))
                .map(GroupFact::key)
                .toList();
        return synced.remove(obsolete).thenRun(() -> written.retainAll(kept));
    }

    /** Names the share groups that cannot continue. */
    List<Notice> unsupported(Collection<String> topics) {
        SortedSet<String> groups = new TreeSet<>(awaitingUpgrade);
        if (!groups.isEmpty()) {
            List<Set<String>> withOffsets =
                    topics.stream().map(name -> synced.groupsOf(List.of(name))).toList();
            groups.removeIf(group -> withOffsets.stream().allMatch(ofTopic -> ofTopic.contains(group)));
        }
        Set<Uuid> ids = shares.isEmpty() ? Set.of() : idsOf(topics);
        shares.stream().filter(share -> ids.contains(share.topicId())).forEach(share -> groups.add(share.group()));
        groups.removeIf(group -> !mirror.config().syncs().groups().matches(group));
        return groups.isEmpty()
                ? List.of()
                : List.of(StatusCode.SHARE_GROUPS.of("groups", Texts.named(groups, Printable::of)));
    }

    List<Notice> refused(Collection<String> topics) {
        if (refused.isEmpty()) {
            return List.of();
        }
        SortedSet<String> groups = new TreeSet<>();
        idsOf(topics).stream().filter(this::lacksRoom).forEach(id -> groups.addAll(refused.get(id)));
        groups.removeIf(group -> !mirror.config().syncs().groups().matches(group));
        return groups.isEmpty()
                ? List.of()
                : List.of(StatusCode.GROUPS_REFUSED.of("groups", Texts.named(groups, Printable::of)));
    }

    private Set<Uuid> idsOf(Collection<String> topics) {
        return topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .map(LocalTopic::topicId)
                .collect(Collectors.toSet());
    }
}
