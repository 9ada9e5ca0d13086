package io.kagami.cli.mirrors.inspect;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.SecurityCalls;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** What a cluster allows one client on some topics and groups, and on its transactional ID. */
record ClientRights(Map<String, Integer> operationsByResource) {
    /** Producers and consumers depend on these. */
    static final List<AclOperation> ESSENTIAL = List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DESCRIBE);

    static final List<AclOperation> ALL = List.of(AclOperation.values());

    /** Every Kafka version reports these for a group. */
    private static final int ON_GROUPS = bit(AclOperation.READ) | bit(AclOperation.DESCRIBE) | bit(AclOperation.DELETE);

    private static final int RESOURCES_MAX = 20;
    private static final String TOPIC = "topic ";
    private static final String GROUP = "group ";
    private static final String TRANSACTIONAL_ID = "transactional ID ";

    /**
     * A topic that the cluster lacks is left out.
     *
     * @param topics the destination's names
     * @param prefix what this cluster's names lack of those
     */
    static ClientRights read(
            Wire wire, List<String> topics, String prefix, Collection<String> groups, String transactionalId) {
        Map<String, String> localNames = new TreeMap<>();
        topics.forEach(
                topic -> localNames.put(topic.startsWith(prefix) ? topic.substring(prefix.length()) : topic, topic));
        Map<String, Integer> operations = new TreeMap<>();
        wire.callAny(MetadataCalls.withOperations(List.copyOf(localNames.keySet())))
                .topics()
                .forEach(topic -> {
                    String resource = TOPIC + Printable.of(localNames.getOrDefault(topic.name(), topic.name()));
                    if (topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
                        operations.put(resource, 0);
                    } else if (topic.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                        operations.put(resource, reported(topic.topicAuthorizedOperations()));
                    }
                });
        groups.forEach(group -> operations.put(
                GROUP + Printable.of(group), reported(new Groups(wire).authorizedOperations(group)) & ON_GROUPS));
        if (!transactionalId.isEmpty()) {
            String resource = TRANSACTIONAL_ID + Printable.of(transactionalId);
            int broker = wire.metadata(List.of()).nodes().keySet().stream()
                    .findFirst()
                    .orElseThrow(() -> new Refused("the cluster lists no broker"));
            boolean allowed =
                    wire.value(wire.call(broker, SecurityCalls.mayWrite(transactionalId)), "Cannot check " + resource);
            operations.put(resource, allowed ? bit(AclOperation.WRITE) : 0);
        }
        return new ClientRights(operations);
    }

    /** The rights that a client with these configs needs. An empty name matches nothing that is read. */
    static ClientRights needed(String group, String transactionalId) {
        return new ClientRights(new TreeMap<>(Map.of(
                GROUP + Printable.of(group), bit(AclOperation.READ),
                TRANSACTIONAL_ID + Printable.of(transactionalId), bit(AclOperation.WRITE))));
    }

    private static int reported(int operations) {
        if (operations < 0) {
            throw new Refused("a broker does not report authorized operations, which needs Kafka 2.3");
        }
        return operations;
    }

    private static int bit(AclOperation operation) {
        return 1 << operation.code();
    }

    boolean hasNoTopic() {
        return operationsByResource.entrySet().stream()
                .noneMatch(each -> each.getKey().startsWith(TOPIC) && each.getValue() != 0);
    }

    /** Lists those of the operations that the other cluster denies. */
    Optional<String> beyond(ClientRights other, List<AclOperation> compared) {
        List<String> rights = new ArrayList<>();
        operationsByResource.forEach((resource, operations) -> {
            int only = operations & ~other.operationsByResource.getOrDefault(resource, operations);
            String names = compared.stream()
                    .filter(operation -> (only & bit(operation)) != 0)
                    .map(AclOperation::name)
                    .collect(Collectors.joining("/"));
            if (!names.isEmpty()) {
                rights.add(names + " on " + resource);
            }
        });
        return rights.isEmpty() ? Optional.empty() : Optional.of(Printable.list(rights, right -> right, RESOURCES_MAX));
    }
}
