package io.kagami.broker.mirror.ports;

import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Gives the mirror engine access to the ACLs in the metadata log. */
public record MirrorAclsPort(SecurityWriter security, SecurityConfig config) implements LocalAcls {
    @Override
    public boolean hasAuthorizer() {
        return config.authorizer().isPresent();
    }

    @Override
    public boolean offersLogins() {
        return config.offersLogins();
    }

    @Override
    public boolean requiresLogins() {
        return config.requiresLogins();
    }

    @Override
    public String remedy(boolean withAuthorizer) {
        return config.remedy(withAuthorizer);
    }

    @Override
    public DestinationAcls snapshot() {
        return snapshot(security.image(), config.authorizer().orElseThrow());
    }

    static DestinationAcls snapshot(ClusterImage image, Authorizer rules) {
        NavigableMap<String, DestinationAcls.Topic> topics = new TreeMap<>();
        image.topics().values().stream()
                .filter(topic -> topic.mirror() != null || !OwnTopics.contains(topic.name()))
                .forEach(topic -> topics.put(
                        topic.name(),
                        new DestinationAcls.Topic(
                                topic.role().isPushed() && !topic.role().isRelayed()
                                        ? topic.role().pusher()
                                        : topic.mirror(),
                                topic.mirrored(),
                                topic.role().isForwarded() || copiesBack(topic),
                                topic.formerSource())));
        return new DestinationAcls(
                rules.superUsers(),
                rules.allowIfNoAcl(),
                image.security().acls().owners(),
                topics,
                image.mirrors().values().stream()
                        .filter(mirror -> mirror.sourceClusterId() != null)
                        .collect(Collectors.toMap(MirrorSpec::name, MirrorSpec::sourceClusterId)));
    }

    private static boolean copiesBack(TopicImage topic) {
        return IntStream.range(0, topic.partitions())
                .anyMatch(number -> topic.partition(number).mirroring().copiesBack());
    }

    @Override
    public Predicate<Acl> existing() {
        AclTable acls = security.state().acls();
        return acl -> !acls.owners(acl).isEmpty();
    }

    @Override
    public boolean isLocked(String topic) {
        return security.state().acls().owners(AclOwners.lockOf(topic)).contains(AclOwners.LOCK);
    }

    @Override
    public CompletionStage<Void> alter(String mirror, AclPlan.Change change) {
        return security.alterAcls(
                AuditLog.Actor.local("Mirror:" + mirror),
                new AclsChanged(change.owner(), change.added(), change.removed()));
    }

    @Override
    public boolean hasCredential(String user, String mechanism) {
        return security.state().credentials().getOrDefault(user, Map.of()).containsKey(mechanism);
    }
}
