package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.core.security.SourceBounds;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.SourcePinned;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.security.core.AclBatches;
import io.kagami.mirror.config.AclRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.sync.acls.AccessReport;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages.Listing;
import io.kagami.protocol.acl.AclResource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;

/** A destination whose mirrors start, sync, stop and are deleted: the real metadata, plan, comparison and report, without a network. */
final class AclHistory {
    /** A source cluster. Its ACLs change. */
    record Source(
            String clusterId, Set<Acl> acls, Set<String> superUsers, boolean allowIfNoAcl, boolean matchesRanges) {
        SourceAcls listing() {
            return SourceAcls.of(clusterId, new Listing(acls, 0), matchesRanges);
        }
    }

    /** @param exclude the value of {@code acls.exclude} */
    record Mirror(String name, Source source, String exclude) {}

    final Authorizer authorizer;
    private final TestCluster cluster = TestCluster.of(1);

    AclHistory(Authorizer authorizer) {
        this.authorizer = authorizer;
    }

    ClusterState state() {
        return cluster.state();
    }

    void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
    }

    private DestinationAcls snapshot() {
        return MirrorAclsPort.snapshot(state(), authorizer);
    }

    Set<String> topicsOf(Mirror mirror) {
        return state().topics().values().stream()
                .filter(topic -> topic.mirrored() && topic.mirror().equals(mirror.name()))
                .map(TopicImage::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static AclScope scope(Mirror mirror, Set<String> topics) {
        AclRules exclude = AclRules.parse(mirror.exclude());
        return new AclScope(
                mirror.name(), mirror.source().clusterId(), topics, group -> true, acl -> !exclude.matches(acl));
    }

    /** Does nothing if the topic is mirrored already. */
    void start(Mirror mirror, String topic) {
        TopicImage existing = state().topics().get(topic);
        if (existing != null && existing.mirrored()) {
            return;
        }
        if (!state().mirrors().containsKey(mirror.name())) {
            apply(new MirrorCreated(mirror.name(), Map.of("bootstrap.servers", "source:9092")));
            apply(new SourcePinned(mirror.name(), mirror.source().clusterId()));
        }
        Set<String> topics = new HashSet<>(topicsOf(mirror));
        topics.add(topic);
        sync(mirror, topics);
        Uuid id = new Uuid(7, topic.hashCode());
        apply(
                existing == null
                        ? new TopicCreated(topic, id, List.of(0), Map.of(), mirror.name(), id, List.of(List.of(1)))
                        : new TopicAdopted(id, mirror.name(), id, Set.of()));
    }

    void sync(Mirror mirror) {
        if (!topicsOf(mirror).isEmpty()) {
            sync(mirror, topicsOf(mirror));
        }
    }

    private void sync(Mirror mirror, Set<String> topics) {
        for (AclPlan.Change change : AclPlan.of(
                        mirror.source().listing(), snapshot(), scope(mirror, topics), AclPlan.Evidence.CURRENT)
                .changes()) {
            AclBatches.split(new AclsChanged(change.owner(), change.added(), change.removed()))
                    .forEach(this::apply);
        }
    }

    void stop(Mirror mirror, String topic) {
        if (topicsOf(mirror).contains(topic)) {
            apply(new DesiredSet(mirror.name(), List.of(topic), Desired.STOPPED, Set.of()));
        }
    }

    void delete(Mirror mirror) {
        if (state().mirrors().containsKey(mirror.name())) {
            topicsOf(mirror).forEach(topic -> stop(mirror, topic));
            apply(new MirrorDeleted(mirror.name()));
        }
    }

    boolean allows(Authorizer.Client client, AclOperation operation, AclResource type, String name) {
        return authorizer.allows(state().security().acls(), new SourceBounds(state()), client, operation, type, name);
    }

    AccessComparison compare(Mirror mirror) {
        return AccessComparison.of(
                mirror.source().listing(), snapshot().seenBy(mirror.name()), scope(mirror, topicsOf(mirror)));
    }

    /** The texts that a verification prints. */
    AccessReport report(Mirror mirror) {
        return AccessReport.of(mirror.source().listing(), List.of(), List.of(), compare(mirror));
    }
}
