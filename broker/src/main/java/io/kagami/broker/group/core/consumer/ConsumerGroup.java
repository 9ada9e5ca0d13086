package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.Current;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Epoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Matches;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.OldTopics;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Profile;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Regex;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Target;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/** A group of the consumer protocol (KIP-848). */
public final class ConsumerGroup extends ReconciledGroup<Membership, Uuid> {
    private final Map<String, Matches> regexes;
    private boolean oldTopics;

    ConsumerGroup(String groupId) {
        super(groupId);
        this.regexes = new TreeMap<>();
    }

    private ConsumerGroup(ConsumerGroup from) {
        super(from);
        this.regexes = new TreeMap<>(from.regexes);
        this.oldTopics = from.oldTopics;
    }

    ConsumerGroup copy() {
        return new ConsumerGroup(this);
    }

    @Override
    public void replay(GroupRecord record) {
        if (record instanceof Epoch row) {
            setEpoch(row.value());
        } else if (record instanceof TargetEpoch row) {
            setTargetEpoch(row.value());
        } else if (record instanceof Profile row) {
            setProfile(row.memberId(), row.value());
        } else if (record instanceof Current row) {
            setHolding(row.memberId(), row.value());
        } else if (record instanceof Target row) {
            setTarget(row.memberId(), row.value());
        } else if (record instanceof Regex row) {
            grow(Footprint.regex(row.regex(), row.value()) - Footprint.regex(row.regex(), regexes.get(row.regex())));
            put(regexes, row.regex(), row.value());
        } else if (record instanceof OldTopics row) {
            oldTopics = row.present();
        }
    }

    @Override
    public long footprint(String memberId, Membership profile) {
        return Footprint.profile(memberId, profile);
    }

    boolean hasOldTopics() {
        return oldTopics;
    }

    @Override
    public boolean isVoid() {
        return super.isVoid() && !oldTopics && regexes.isEmpty();
    }

    public Map<String, Matches> regexes() {
        return Collections.unmodifiableMap(regexes);
    }

    /** Regular expressions that a member has now, resolved or not. */
    Set<String> wantedRegexes() {
        Set<String> wanted = new TreeSet<>();
        members().stream()
                .filter(seat -> seat.profile().hasRegex())
                .forEach(seat -> wanted.add(seat.profile().regex()));
        return wanted;
    }

    /** Names of the topics that a member reads, existing or not. */
    NavigableSet<String> topicsOf(Membership profile) {
        Matches matches = profile.hasRegex() ? regexes.get(profile.regex()) : null;
        if (matches == null) {
            return profile.topics();
        }
        NavigableSet<String> all = new TreeSet<>(profile.topics());
        all.addAll(matches.topics());
        return all;
    }

    /** Names of all topics that any member reads. */
    @Override
    public NavigableSet<String> topics() {
        NavigableSet<String> all = new TreeSet<>();
        members().forEach(seat -> all.addAll(seat.profile().topics()));
        wantedRegexes().stream()
                .filter(regexes::containsKey)
                .forEach(regex -> all.addAll(regexes.get(regex).topics()));
        return all;
    }

    /** Whether somebody else has the partition, or has not yet given it up. */
    boolean heldByAnother(String memberId, Uuid topic, int partition) {
        return members().stream()
                .anyMatch(seat ->
                        !seat.memberId().equals(memberId) && seat.holding().has(topic, partition));
    }

    /** The assignor that most members ask for. */
    String assignor(String otherwise) {
        Map<String, Integer> votes = new TreeMap<>();
        for (Seat<Membership, Uuid> seat : members()) {
            if (seat.profile().assignor() != null) {
                votes.merge(seat.profile().assignor(), 1, Integer::sum);
            }
        }
        return votes.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(otherwise);
    }
}
