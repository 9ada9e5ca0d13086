package io.kagami.broker.mirror.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorReplacement;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorsApplied;
import io.kagami.broker.network.Access;
import io.kagami.broker.security.guard.MirrorGuards;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.DestructiveChanges;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.PatternAdvice;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.PatternList;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.Errors;

/** Gives several mirrors their complete configurations with one metadata record, so that all of them change or none does. */
public final class MirrorApplication {
    private static final String CLUSTER_ID = MirrorKey.SOURCE_CLUSTER_ID.key();
    private static final List<MirrorKey> FILTERS = List.of(
            MirrorKey.TOPICS_INCLUDE,
            MirrorKey.TOPICS_EXCLUDE,
            MirrorKey.PRIORITY_TOPICS,
            MirrorKey.TOPICS_OFFLOAD,
            MirrorKey.KEPT_EXEMPT,
            MirrorKey.GROUPS_INCLUDE,
            MirrorKey.GROUPS_EXCLUDE);
    private static final int GLOB_WARNINGS_MAX = 20;

    private final Cluster cluster;
    private final ConfigAdmission admission;
    private final ApplyClusterMirrorsRequest request;
    private final Access access;
    private final ClusterImage image;
    private final List<MirrorReplacement> replacements = new ArrayList<>();

    public MirrorApplication(
            Cluster cluster, ConfigAdmission admission, ApplyClusterMirrorsRequest request, Access access) {
        this.cluster = cluster;
        this.admission = admission;
        this.request = request;
        this.access = access;
        this.image = cluster.image();
    }

    /** Call it once, within {@link ConfigAdmission#inOrder}. */
    public CompletionStage<ApplyClusterMirrorsResponse> run() {
        Set<String> names =
                request.mirrors().stream().map(MirrorDefinition::mirror).collect(Collectors.toSet());
        if (names.size() < request.mirrors().size() || names.size() > ApplyClusterMirrorsRequest.MIRRORS_MAX) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(),
                    "Name each mirror once, and at most " + ApplyClusterMirrorsRequest.MIRRORS_MAX + " mirrors.");
        }
        List<MirrorDiff> diffs = new ArrayList<>();
        List<MirrorDiff> refused = new ArrayList<>();
        for (MirrorDefinition definition : request.mirrors()) {
            try {
                diffs.add(prepare(definition));
            } catch (Refused e) {
                refused.add(new MirrorDiff(
                        definition.mirror(), e.errorCode(), e.getMessage(), false, List.of(), List.of()));
            }
        }
        if (!refused.isEmpty()) {
            return completedFuture(new ApplyClusterMirrorsResponse(
                    refused.get(0).errorCode(), "Nothing was applied.", refused, List.of()));
        }
        List<String> unlisted = image.mirrors().keySet().stream()
                .filter(name ->
                        !names.contains(name) && access.allows(AclOperation.DESCRIBE, AclResource.CLUSTER_MIRROR, name))
                .sorted()
                .toList();
        ApplyClusterMirrorsResponse response = new ApplyClusterMirrorsResponse((short) 0, null, diffs, unlisted);
        if (replacements.isEmpty()) {
            return completedFuture(response);
        }
        MirrorsApplied record = new MirrorsApplied(replacements);
        MirrorAlteration.throwIfPresent(record.checkAgainst(image));
        return request.dryRun()
                ? completedFuture(response)
                : cluster.propose(record).thenApply(applied -> response);
    }

    private MirrorDiff prepare(MirrorDefinition definition) {
        String name = definition.mirror();
        MirrorSpec existing = image.mirrors().get(name);
        authorize(definition, existing == null);
        MirrorSpec mirror = existing == null ? new MirrorSpec(name, null, Map.of()) : existing;
        Map<String, String> requested = requestedChanges(mirror, definition.configs());
        ConfigAdmission.Admitted admitted;
        List<String> warnings = new ArrayList<>();
        if (existing == null) {
            MirrorAlteration.throwIfPresent(ClusterRules.checkNewMirror(image, name));
            admitted = admission.admit(name, Map.of(), requested, request.dryRun());
        } else {
            MirrorAlteration alteration = new MirrorAlteration(cluster, admission);
            admitted = alteration.admit(mirror, requested, request.dryRun(), access);
            refuseDestructive(mirror, admitted.config());
            alteration.paused(name, admitted.config()).ifPresent(warnings::add);
        }
        warnings.addAll(admitted.warnings());
        warnings.addAll(globWarnings(definition));

        // The admission has warned of the keys that it ignores.
        requested.keySet().retainAll(MirrorKey.allNames());
        Map<String, String> configs = new HashMap<>(mirror.configs());
        List<ConfigDiff> changes = new ArrayList<>();
        requested.forEach((key, value) -> {
            boolean unchanged = admission.isStored(mirror, key, value);
            diff(key, mirror.configs().get(key), value, unchanged).ifPresent(changes::add);
            if (!unchanged) {
                configs.compute(key, (same, before) -> admitted.changes().get(key));
            }
        });
        if (!changes.isEmpty()) {
            replacements.add(new MirrorReplacement(name, MirrorReplacement.digest(existing), configs));
        }
        return new MirrorDiff(name, (short) 0, null, existing == null, changes, warnings);
    }

    /** These need no source, so a dry run has them too. */
    private static List<String> globWarnings(MirrorDefinition definition) {
        List<String> warnings = new ArrayList<>();
        for (MirrorKey key : FILTERS) {
            String patterns = Objects.requireNonNullElse(definition.configs().get(key.key()), "");
            for (String pattern : PatternList.split(patterns)) {
                PatternAdvice.globWarning(key.key(), pattern).ifPresent(warning -> warnings.add(warning.text()));
            }
        }
        return warnings.stream().limit(GLOB_WARNINGS_MAX).toList();
    }

    private void authorize(MirrorDefinition definition, boolean isNew) {
        List<AclOperation> needed = isNew
                ? List.of(AclOperation.CREATE)
                : List.of(AclOperation.ALTER_CONFIGS, AclOperation.DESCRIBE_CONFIGS);
        if (!needed.stream().allMatch(right -> access.check(right, AclResource.CLUSTER_MIRROR, definition.mirror()))) {
            throw new Refused(
                    Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
                    "This needs CREATE on a new mirror, and ALTER_CONFIGS and DESCRIBE_CONFIGS on an existing one. Grant them with the acls add command.");
        }
        if (isNew && !ConfigAdmission.syncsNoAcls(definition.configs()) && !access.checkOnCluster(AclOperation.ALTER)) {
            throw new Refused(
                    Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
                    "Creating a mirror that syncs ACLs also needs ALTER on the cluster. Grant that, or set acls.exclude to '*'.");
        }
        MirrorAlteration.throwIfPresent(
                MirrorGuards.quotaSyncDenial(isNew && ConfigAdmission.syncsQuotas(definition.configs()), access));
    }

    /** Null values delete their keys. Every given secret is included, because a changed connection requires them again. */
    private static Map<String, String> requestedChanges(MirrorSpec mirror, Map<String, String> wanted) {
        Map<String, String> stored = mirror.configs();
        Map<String, String> changes = new TreeMap<>();
        List<String> missing = new ArrayList<>();
        stored.keySet().stream().filter(key -> !wanted.containsKey(key)).forEach(key -> changes.put(key, null));
        wanted.forEach((key, value) -> {
            if (value == null && !stored.containsKey(key)) {
                missing.add(ConfigText.key(key)
                        + " has no stored value to keep; refer to its value, for example with ${env:NAME}");
            } else if (value != null && !isSameText(key, stored.get(key), value)) {
                changes.put(key, value);
            }
        });
        if (!missing.isEmpty()) {
            throw new Refused(Errors.INVALID_CONFIG.code(), ConfigAdmission.lines(missing));
        }
        // A file that selects no topics leaves that to the start command.
        if (!wanted.containsKey(MirrorKey.TOPICS_INCLUDE.key())) {
            changes.remove(MirrorKey.TOPICS_STARTED.key(), null);
        }
        // A pin is permanent, so neither omitting it nor repeating it is a change.
        if (mirror.sourceClusterId() != null) {
            changes.remove(CLUSTER_ID, null);
            changes.remove(CLUSTER_ID, mirror.sourceClusterId());
        }
        return changes;
    }

    private static boolean isSameText(String name, String stored, String value) {
        if (stored == null || MirrorCredentials.isEncrypted(name, stored)) {
            return false;
        }
        MirrorKey key = MirrorKey.byName().get(name);
        return (key != null && key.type() == ConfigDef.Type.LIST)
                ? PatternList.split(stored).equals(PatternList.split(value))
                : stored.strip().equals(value.strip());
    }

    private void refuseDestructive(MirrorSpec mirror, MirrorConfig after) {
        List<String> problems = DestructiveChanges.between(MirrorConfig.read(mirror.configs()), after);
        if (!problems.isEmpty()
                && image.topics().values().stream()
                        .anyMatch(topic -> topic.role().isMirroredBy(mirror.name()))) {
            String remedy = ". To accept that, first make this change with the configs alter command.";
            throw new Refused(
                    Errors.POLICY_VIOLATION.code(),
                    problems.stream().collect(Collectors.joining(remedy + "\n", "", remedy)));
        }
    }

    private Optional<ConfigDiff> diff(String key, String before, String after, boolean unchanged) {
        boolean encrypted = MirrorCredentials.isEncrypted(key, before);
        // The result of a comparison would confirm a guess, which ALTER_CONFIGS alone does not permit.
        if (encrypted && after != null && !access.allowsOnCluster(AclOperation.ALTER)) {
            return Optional.of(new ConfigDiff(key, ConfigDiff.Kind.UNDISCLOSED, true, null, null));
        }
        ConfigDiff.Kind kind = before == null
                ? ConfigDiff.Kind.ADDED
                : after == null ? ConfigDiff.Kind.REMOVED : ConfigDiff.Kind.CHANGED;
        boolean secret = encrypted || SecurityKeys.isSecret(key, after);
        return unchanged
                ? Optional.empty()
                : Optional.of(new ConfigDiff(key, kind, secret, secret ? null : before, secret ? null : after));
    }
}
