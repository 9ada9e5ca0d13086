package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** What fails although the source as a whole is reachable: missing ACLs, and brokers that accept no connection. Used on the mirror's loop only. */
public final class SourceFaults {
    /** Failed connections are retried more often than this, so an older fault concerns a broker that is no longer needed. */
    private static final long BROKER_FAULT_MS = 30_000;

    private static final int BROKERS_NAMED_MAX = 3;

    private record BrokerFault(String reason, long atMs) {}

    private final Map<AclOperation, Set<String>> denied = new EnumMap<>(AclOperation.class);
    private final Map<Integer, BrokerFault> brokers = new TreeMap<>();
    private Set<String> deniedGroups = Set.of();

    /** Records the result of a request that needs the operation on the topic. */
    public void onResponse(AclOperation operation, String topic, short errorCode) {
        if (errorCode == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            denied.computeIfAbsent(operation, key -> new HashSet<>()).add(topic);
        } else if (denied.containsKey(operation)) {
            denied.get(operation).remove(topic);
        }
    }

    public boolean isDenied(AclOperation operation, String topic) {
        return denied.containsKey(operation) && denied.get(operation).contains(topic);
    }

    /** Replaces the groups for which OffsetFetch fails with GROUP_AUTHORIZATION_FAILED. */
    public void deniedGroups(Set<String> groups) {
        deniedGroups = groups;
    }

    public Set<String> deniedGroups() {
        return deniedGroups;
    }

    public static Notice missingAcl(AclOperation operation, String resourceType, Collection<String> names) {
        List<String> sorted = names.stream().sorted().map(Printable::of).toList();
        return StatusCode.MISSING_ACL.of(
                "operation", operation, "resourceType", resourceType, "names", Texts.some(sorted));
    }

    /** Why the source has no result for a partition. An operator would otherwise look for the leader on the destination. */
    static String reason(Result<?> result) {
        return result.error() == Errors.LEADER_NOT_AVAILABLE
                ? "the partition has no leader on the source"
                : result.reason();
    }

    void connectFailed(int broker, String reason, long nowMs) {
        brokers.put(broker, new BrokerFault(reason, nowMs));
    }

    void connected(int broker) {
        brokers.remove(broker);
    }

    void forgetBrokers() {
        brokers.clear();
    }

    /** @param current ids of the brokers that the source lists */
    List<Notice> brokerNotes(Set<Integer> current, long nowMs) {
        brokers.entrySet()
                .removeIf(fault -> !current.contains(fault.getKey())
                        || nowMs - fault.getValue().atMs() > BROKER_FAULT_MS);
        return brokers.values().stream()
                .limit(BROKERS_NAMED_MAX)
                .map(fault -> StatusCode.BROKER_UNREACHABLE.of("reason", fault.reason()))
                .toList();
    }

    /** @param needed whether the mirror still needs a topic */
    List<Notice> aclNotes(Predicate<String> needed, TopicPrefix prefix) {
        List<Notice> notes = new ArrayList<>();
        denied.forEach((operation, topics) -> {
            topics.removeIf(needed.negate());
            if (!topics.isEmpty()) {
                notes.add(missingAcl(
                        operation, "topic", topics.stream().map(prefix::strip).toList()));
            }
        });
        if (!deniedGroups.isEmpty()) {
            notes.add(missingAcl(AclOperation.DESCRIBE, "group", deniedGroups));
        }
        return notes;
    }
}
