package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.SubscriptionChanged;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorsApplied;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.mirror.MirrorSpec;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Estimates the heap of settings: mirrors, ACLs, SCRAM users, quotas and configs. */
public final class SettingsSize {
    /** An allowance for the runtime and the meters that every node keeps for a mirror. */
    private static final int MIRROR_BYTES = 128 << 10;

    private static final int ACL_BYTES = 480;
    private static final int RESOURCE_BYTES = 160;
    private static final int ENTRY_BYTES = 80;
    /** Covers any number, so that replacing one is never growth. */
    private static final int VALUE_BYTES_MIN = 48;

    private static final String MARKER_PREFIX = "mirror.";
    private static final int MARKER_CHARACTERS_FREE = 1_024;
    private static final int SYNCED_CHARACTERS_FREE = 64;

    private SettingsSize() {}

    /**
     * What the record would add to {@link ClusterState#settingsBytes}, without what must never be refused: new internal topics, and the ACLs and
     * configs that protect a mirror topic. The number of topics bounds those.
     */
    public static long refusableGrowth(ClusterState state, ClusterRecord record) {
        if (record instanceof AclsChanged acls) {
            return AclOwners.isSystem(acls.owner())
                    ? 0
                    : aclGrowth(state.security().acls(), acls);
        } else if (record instanceof CredentialsChanged user) {
            return growth(user.user(), state.security().credentials().get(user.user()), user.changes());
        } else if (record instanceof UsersImported imported) {
            return importGrowth(state.security(), imported);
        } else if (record instanceof QuotasChanged quotas) {
            return growth(nameOf(quotas.entity()), state.security().quotas().get(quotas.entity()), quotas.changes());
        } else if (record instanceof QuotasSynced synced) {
            // The source of a quota takes about as much as its value.
            return 2
                    * synced.quotas().stream()
                            .mapToLong(change -> refusableGrowth(state, change))
                            .sum();
        } else if (record instanceof BrokerConfigChanged broker) {
            return growth(broker.broker(), state.brokerConfigs().get(broker.broker()), broker.changes());
        } else if (record instanceof GroupConfigChanged group) {
            return growth(group.group(), state.groupConfigs().get(group.group()), group.changes());
        } else if (record instanceof SubscriptionChanged metrics) {
            return growth(metrics.name(), state.subscriptions().get(metrics.name()), metrics.changes());
        } else if (record instanceof TopicConfigChanged configs) {
            return state.topic(configs.id())
                    .map(topic -> topicGrowth(topic.mirror(), topic.configs(), configs.changes()))
                    .orElse(0L);
        } else if (record instanceof TopicCreated topic && !OwnTopics.contains(topic.name())) {
            return topicGrowth(topic.mirror(), Map.of(), topic.configs());
        } else if (record instanceof MirrorCreated mirror) {
            return mirrorGrowth(state, mirror.name(), mirror.configs());
        } else if (record instanceof MirrorConfigChanged change
                && state.mirrors().containsKey(change.mirror())) {
            Map<String, String> stored = state.mirrors().get(change.mirror()).configs();
            return mirrorGrowth(state, change.mirror(), ClusterState.Change.changed(stored, change.changes()));
        } else if (record instanceof MirrorsApplied applied) {
            return applied.mirrors().stream()
                    .mapToLong(mirror -> mirrorGrowth(state, mirror.name(), mirror.configs()))
                    .sum();
        }
        return 0;
    }

    /** Whether the record stores ACLs or group configs of a mirror's source, or reconfigures a mirror. */
    public static boolean servesExistingMirror(ClusterState state, ClusterRecord record) {
        return record instanceof MirrorConfigChanged
                || (record instanceof MirrorsApplied applied
                        && applied.mirrors().stream()
                                .allMatch(mirror -> state.mirrors().containsKey(mirror.name())))
                || (record instanceof AclsChanged acls && !acls.owner().equals(AclOwners.MANUAL))
                || (record instanceof GroupConfigChanged group
                        && group.changes().get(StoredGroupConfigs.MIRROR) != null);
    }

    private static long aclGrowth(AclTable table, AclsChanged change) {
        long added = change.added().stream()
                .filter(acl -> table.owners(acl).isEmpty())
                .mapToLong(SettingsSize::ofAcl)
                .sum();
        long removed = change.removed().stream()
                .filter(acl -> table.owners(acl).equals(Set.of(change.owner())))
                .mapToLong(SettingsSize::ofAcl)
                .sum();
        return added - removed;
    }

    private static long importGrowth(SecurityState security, UsersImported imported) {
        long bytes = imported.source().revision() == 1
                ? UserImports.entryBytes(imported.source().name())
                : 0;
        for (UsersImported.User user : imported.users()) {
            bytes += growth(user.name(), security.credentials().get(user.name()), user.changes());
            bytes += security.imports().origins().containsKey(user.name()) ? 0 : UserImports.entryBytes(user.name());
        }
        return bytes;
    }

    private static long topicGrowth(String mirror, Map<String, String> stored, Map<String, String> changes) {
        Map<String, String> refusable = new HashMap<>(changes);
        if (mirror != null) {
            refusable.entrySet().removeIf(entry -> isProtected(entry.getKey(), entry.getValue()));
        }
        return growth("", stored, refusable);
    }

    private static boolean isProtected(String key, String value) {
        return value != null
                && value.length() <= (key.startsWith(MARKER_PREFIX) ? MARKER_CHARACTERS_FREE : SYNCED_CHARACTERS_FREE);
    }

    private static long growth(String name, Map<String, String> storedOrNull, Map<String, String> changes) {
        Map<String, String> stored = Objects.requireNonNullElse(storedOrNull, Map.of());
        return of(name, ClusterState.Change.changed(stored, changes)) - of(name, stored);
    }

    private static long mirrorGrowth(ClusterState state, String name, Map<String, String> configs) {
        MirrorSpec stored = state.mirrors().get(name);
        return ofMirror(configs) - (stored == null ? 0 : ofMirror(stored.configs()));
    }

    /** It is not cached, so it does not scan the values. */
    static long ofMirror(Map<String, String> configs) {
        return MIRROR_BYTES
                + configs.entrySet().stream()
                        .mapToLong(entry -> ENTRY_BYTES
                                + 6L * entry.getKey().length()
                                + Math.max(
                                        VALUE_BYTES_MIN, 6L * entry.getValue().length()))
                        .sum();
    }

    static long ofAcl(Acl acl) {
        return ACL_BYTES + ofText(acl.name()) + ofText(acl.principal()) + ofText(acl.host());
    }

    static long ofQuotas(QuotaEntity entity, Map<String, String> values) {
        return of(nameOf(entity), values);
    }

    private static String nameOf(QuotaEntity entity) {
        return String.join("", entity.parts().values());
    }

    static long of(String name, Map<String, String> values) {
        long bytes = values.isEmpty() ? 0 : RESOURCE_BYTES + ofText(name);
        for (Map.Entry<String, String> entry : values.entrySet()) {
            bytes += ENTRY_BYTES + ofText(entry.getKey()) + Math.max(VALUE_BYTES_MIN, ofText(entry.getValue()));
        }
        return bytes;
    }

    /** The string, and its UTF-8 in a snapshot. */
    private static long ofText(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > Byte.MAX_VALUE) {
                return 6L * text.length();
            }
        }
        return 2L * text.length();
    }
}
