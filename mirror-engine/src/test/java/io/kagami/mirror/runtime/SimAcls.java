package io.kagami.mirror.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.acl.AclPlan;
import io.kagami.mirror.core.acl.DestinationAcls;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** The ACLs of a simulated destination. */
final class SimAcls implements LocalAcls {
    boolean authorizer = true;
    boolean allowIfNoAcl;
    int snapshots;
    Runnable onSnapshot = () -> {};

    private final Map<String, LocalTopic> topics;
    private Map<Acl, Set<String>> owners = Map.of();

    SimAcls(Map<String, LocalTopic> topics) {
        this.topics = topics;
    }

    Set<Acl> all() {
        return owners.keySet();
    }

    @Override
    public boolean hasAuthorizer() {
        return authorizer;
    }

    @Override
    public DestinationAcls snapshot() {
        snapshots++;
        onSnapshot.run();
        TreeMap<String, DestinationAcls.Topic> known = new TreeMap<>();
        topics.forEach((name, topic) -> known.put(
                name,
                new DestinationAcls.Topic(
                        topic.mirror(), topic.mirror() != null && topic.desired() != Desired.STOPPED)));
        return new DestinationAcls(Set.of("User:root"), allowIfNoAcl, owners, known, Map.of());
    }

    @Override
    public Predicate<Acl> existing() {
        return owners::containsKey;
    }

    @Override
    public boolean isLocked(String topic) {
        return owners.getOrDefault(AclOwners.lockOf(topic), Set.of()).contains(AclOwners.LOCK);
    }

    @Override
    public CompletionStage<Void> alter(String mirror, AclPlan.Change change) {
        owners = snapshot().after(List.of(change)).owners();
        return completedFuture(null);
    }

    @Override
    public boolean hasCredential(String user, String mechanism) {
        return false;
    }
}
