package io.kagami.broker.mirror.api;

import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.config.ConfigEdits.Keys;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorConfigChanged;
import io.kagami.broker.metadata.core.PrefixRules;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.security.guard.MirrorGuards;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.credentials.SecretReuse;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.Errors;

/**
 * Changes the configuration of a mirror. Whoever controls an ACL sync can grant any right, so a change that affects one also needs the right to
 * create ACLs. That is checked here, not in a guard, because it depends on the stored configuration to which the change is applied.
 */
public final class MirrorAlteration {
    private static final int NAMED_MAX = 10;

    private final Cluster cluster;
    private final ConfigAdmission admission;

    public MirrorAlteration(Cluster cluster, ConfigAdmission admission) {
        this.cluster = cluster;
        this.admission = admission;
    }

    private record Now(MirrorSpec mirror) implements Keys {
        @Override
        public boolean isList(String name) {
            MirrorKey key = MirrorKey.byName().get(name);
            return key != null && key.type() == ConfigDef.Type.LIST;
        }

        @Override
        public String value(String name) {
            return mirror.configs()
                    .getOrDefault(name, MirrorKey.byName().get(name).fallback());
        }
    }

    /** Completes with null, or with why it was not made; with error 0 it was, and the message says what follows from it. */
    public CompletableFuture<Refusal> alter(String name, Changes wanted, boolean validateOnly, Access access) {
        return admission.inOrder(() -> alterNow(name, wanted, validateOnly, access));
    }

    private CompletableFuture<Refusal> alterNow(String name, Changes wanted, boolean validateOnly, Access access) {
        MirrorSpec mirror = cluster.image().mirrors().get(name);
        if (mirror == null) {
            return refused(
                    new Refusal(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror '" + name + "'."));
        }
        Map<String, String> changes = new HashMap<>();
        Refusal refusal =
                wanted.collect(new Now(mirror), mirror.configs(), changes).orElse(null);
        if (refusal != null) {
            return refused(refusal);
        }
        ConfigAdmission.Admitted admitted;
        try {
            admitted = admit(mirror, changes, validateOnly, access);
            throwIfPresent(PrefixRules.checkChanges(cluster.image(), name, changes));
        } catch (Refused e) {
            return refused(new Refusal(e.errorCode(), e.getMessage()));
        }
        List<String> notes = new ArrayList<>();
        admitted.warnings().forEach(warning -> notes.add("Warning: " + warning));
        paused(name, admitted.config()).ifPresent(notes::add);
        Refusal note = notes.isEmpty() ? null : new Refusal((short) 0, String.join("\n", notes));
        if (validateOnly) {
            return CompletableFuture.completedFuture(note);
        }
        return cluster.propose(new MirrorConfigChanged(name, admitted.changes()))
                .handle((image, failure) -> failure == null ? note : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }

    /** Checks the further rights and the values of a change, and throws {@link Refused} if it may not be stored. */
    ConfigAdmission.Admitted admit(
            MirrorSpec mirror, Map<String, String> changes, boolean validateOnly, Access access) {
        throwIfPresent(aclSyncDenial(mirror, changes, access)
                .or(() -> MirrorGuards.quotaSyncDenial(admission.affectsQuotaSync(mirror, changes), access))
                .or(() -> guessDenial(mirror, changes, access))
                .or(() -> Optional.ofNullable(pinned(mirror, changes))));
        return admission.admit(mirror.name(), mirror.configs(), changes, validateOnly);
    }

    static void throwIfPresent(Optional<Refusal> refusal) {
        if (refusal.isPresent()) {
            throw new Refused(refusal.get().errorCode(), refusal.get().message());
        }
    }

    private Optional<Refusal> aclSyncDenial(MirrorSpec mirror, Map<String, String> changes, Access access) {
        return !admission.affectsAclSync(mirror, changes) || access.checkOnCluster(AclOperation.ALTER)
                ? Optional.empty()
                : Optional.of(
                        Refusal.of(
                                Errors.CLUSTER_AUTHORIZATION_FAILED,
                                "Changing which ACLs a mirror syncs, or the connection or the principal with which it syncs them, also needs ALTER on the cluster."));
    }

    private static Optional<Refusal> guessDenial(MirrorSpec mirror, Map<String, String> changes, Access access) {
        List<String> tested = SecretReuse.tested(mirror.configs(), changes);
        return tested.isEmpty() || access.checkOnCluster(AclOperation.ALTER)
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Errors.CLUSTER_AUTHORIZATION_FAILED,
                        "Changing a store without its passwords, or a password without its store, also needs ALTER on the cluster."
                                + " Set or delete " + String.join(", ", tested) + " in the same request."));
    }

    private static CompletableFuture<Refusal> refused(Refusal refusal) {
        return CompletableFuture.completedFuture(refusal);
    }

    /** What is here came from that cluster: with another one it is another mirror. */
    private Refusal pinned(MirrorSpec mirror, Map<String, String> changes) {
        String key = MirrorKey.SOURCE_CLUSTER_ID.key();
        String now = mirror.sourceClusterId() != null
                ? mirror.sourceClusterId()
                : mirror.configs().get(key);
        boolean used = mirror.sourceClusterId() != null
                || cluster.image().topics().values().stream()
                        .anyMatch(topic -> mirror.name().equals(topic.mirror()));
        if (!changes.containsKey(key) || now == null || !used || now.equals(changes.get(key))) {
            return null;
        }
        return new Refusal(
                Errors.INVALID_CONFIG.code(),
                "mirror configuration: " + key + " is " + now + " permanently, because mirror '" + mirror.name()
                        + "' is pinned to that cluster, and cannot be changed to " + changes.get(key)
                        + ": create another mirror for another source");
    }

    /** A note on the running topics that the exclude list pauses. */
    Optional<String> paused(String mirror, MirrorConfig config) {
        List<String> topics = cluster.image().topics().values().stream()
                .filter(topic ->
                        RoleRules.decide(topic.role(), Command.EXCLUDE, mirror).proceeds())
                .map(TopicImage::name)
                .filter(topic -> config.exclude().excludedBy(topic) != null)
                .sorted()
                .toList();
        if (topics.isEmpty()) {
            return Optional.empty();
        }
        MirrorSpec spec = cluster.image().mirrors().get(mirror);
        String named = String.join(", ", topics.subList(0, Math.min(NAMED_MAX, topics.size())));
        String more = topics.size() > NAMED_MAX ? " and " + (topics.size() - NAMED_MAX) + " more" : "";
        return Optional.of("topics.exclude matches running topics, which are paused: " + named + more
                + "; they stay read-only until failover"
                + (config.cutPolicy().keepsCut(spec != null && spec.transactional())
                        ? ". They leave the consistent cut, so a failover can tear the transactions that use them, and groups can skip work"
                        : ""));
    }
}
