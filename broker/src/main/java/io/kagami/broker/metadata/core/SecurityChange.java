package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.status.MirrorOperation;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** A change of the {@link SecurityState}. */
public sealed interface SecurityChange extends ClusterRecord {
    SecurityState applyTo(SecurityState security);

    @Override
    default void apply(Change change) {
        change.security = applyTo(change.security);
    }

    /** Applied atomically. The owner is a mirror's name or {@link AclTable#MANUAL}. */
    record AclsChanged(String owner, List<Acl> added, List<Acl> removed) implements SecurityChange {
        @Override
        public RecordType type() {
            return RecordType.ACLS_CHANGED;
        }

        @Override
        public Refusal check(ClusterState state) {
            if (AclOwners.isSystem(owner)) {
                return state.brokers().supports(PastFeature.OPERATIONS)
                        ? null
                        : Refusal.of(
                                Errors.UNSUPPORTED_VERSION,
                                "This needs the same release on every node; finish the upgrade first.");
            }
            return owner.equals(AclTable.MANUAL) || state.mirrors().containsKey(owner)
                    ? null
                    : ClusterRules.unknownMirror(owner);
        }

        @Override
        public SecurityState applyTo(SecurityState security) {
            return security.with(security.acls().apply(this));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(owner).list(added, acl -> writeAcl(out, acl)).list(removed, acl -> writeAcl(out, acl));
        }

        static AclsChanged read(ByteReader in) {
            return new AclsChanged(in.string(), in.list(() -> readAcl(in)), in.list(() -> readAcl(in)));
        }

        private static void writeAcl(ByteWriter out, Acl acl) {
            out.int8(acl.type().code())
                    .string(acl.name())
                    .int8(acl.pattern().code())
                    .string(acl.principal())
                    .string(acl.host())
                    .int8(acl.operation().code())
                    .int8(acl.permission().code());
        }

        private static Acl readAcl(ByteReader in) {
            return Acl.fromCodes(in.int8(), in.string(), in.int8(), in.string(), in.string(), in.int8(), in.int8())
                    .orElseThrow(() -> new IllegalArgumentException("an ACL has an unknown code"));
        }
    }

    /**
     * Changes the SCRAM credentials of a user.
     *
     * @param changes encoded credentials by mechanism name; null deletes one
     * @param decoySeed random; used only if the state has none yet
     */
    record CredentialsChanged(String user, Map<String, String> changes, String decoySeed) implements SecurityChange {
        @Override
        public String toString() {
            return "CredentialsChanged[" + user + ", " + changes.keySet() + "]";
        }

        @Override
        public RecordType type() {
            return RecordType.CREDENTIALS_CHANGED;
        }

        @Override
        public SecurityState applyTo(SecurityState security) {
            return security.withCredentials(user, changes)
                    .with(security.imports().withLocalChange(user))
                    .withDecoySeed(decoySeed);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(user).strings(changes).string(decoySeed);
        }

        static CredentialsChanged read(ByteReader in) {
            return new CredentialsChanged(in.string(), in.strings(), in.string());
        }
    }

    /**
     * A part of an import. It is rejected if the source or one of its users has changed since the import was planned.
     *
     * @param retired the fingerprints of the credentials that it replaces or deletes
     */
    record UsersImported(UserSource source, List<User> users, List<Long> retired, String decoySeed)
            implements SecurityChange {
        /**
         * @param expected the fingerprint of the stored credentials
         * @param changes as in {@link CredentialsChanged}
         */
        public record User(String name, long expected, UserImports.Standing standing, Map<String, String> changes) {
            @Override
            public String toString() {
                return name + " " + standing + " " + changes.keySet();
            }
        }

        @Override
        public RecordType type() {
            return RecordType.USERS_IMPORTED;
        }

        @Override
        public Refusal check(ClusterState state) {
            SecurityState security = state.security();
            boolean asPlanned = security.imports().source(source.name()).revision() + 1 == source.revision()
                    && users.stream().allMatch(user -> user.expected() == security.fingerprint(user.name()));
            return asPlanned
                    ? null
                    : Refusal.of(
                            Errors.INVALID_UPDATE_VERSION, "Another command has changed the users during the import.");
        }

        @Override
        public SecurityState applyTo(SecurityState security) {
            SecurityState next = security.withDecoySeed(decoySeed);
            UserImports imports = security.imports().with(source, retired);
            for (User user : users) {
                next = user.changes().isEmpty() ? next : next.withCredentials(user.name(), user.changes());
                imports = imports.with(user.name(), new UserImports.Origin(source.name(), user.standing()));
            }
            return next.with(imports);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(source.name())
                    .int64(source.asOfMs())
                    .int64(source.position())
                    .int64(source.revision());
            out.list(
                    users,
                    user -> out.string(user.name())
                            .int64(user.expected())
                            .string(user.standing().name())
                            .strings(user.changes()));
            out.list(retired, out::int64).string(decoySeed);
        }

        static UsersImported read(ByteReader in) {
            return new UsersImported(
                    new UserSource(in.string(), in.int64(), in.int64(), in.int64()),
                    in.list(() ->
                            new User(in.string(), in.int64(), UserImports.Standing.valueOf(in.string()), in.strings())),
                    in.list(in::int64),
                    in.string());
        }
    }

    /** A null value removes the quota with that key. A synced quota that is set becomes a local one. */
    record QuotasChanged(QuotaEntity entity, Map<String, String> changes) implements SecurityChange {
        @Override
        public RecordType type() {
            return RecordType.QUOTAS_CHANGED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return entity.isSupported(state.brokers())
                    ? null
                    : Refusal.of(
                            Errors.UNSUPPORTED_VERSION,
                            "A quota for an address needs the same release on every node; finish the upgrade first.");
        }

        @Override
        public SecurityState applyTo(SecurityState security) {
            return security.withQuotas(entity, changes, null);
        }

        @Override
        public void write(ByteWriter out) {
            entity.write(out);
            out.strings(changes);
        }

        static QuotasChanged read(ByteReader in) {
            return new QuotasChanged(QuotaEntity.read(in), in.strings());
        }
    }

    /**
     * Stores quotas that a mirror has read. They belong to its source until an operator sets them, so two mirrors of one source share them.
     *
     * @param source the cluster ID
     */
    record QuotasSynced(String source, List<QuotasChanged> quotas) implements SecurityChange {
        /** Whether producers have started to migrate from the source. Operators then throttle them there, or dismantle it. */
        public static boolean isFrozen(ClusterImage image, String source) {
            Set<String> mirrors = mirrorsOf(image, source);
            return mirrors.stream()
                            .flatMap(mirror -> image.operations().of(mirror).stream())
                            .anyMatch(each -> !each.hasEnded() && each.status().kind() == MirrorOperation.Kind.DRAIN)
                    || image.topics().values().stream()
                            .map(TopicImage::role)
                            .anyMatch(role -> mirrors.contains(role.pusher())
                                    || (mirrors.contains(role.mirror())
                                            && (role.isStopped()
                                                    || role.isForwarded()
                                                    || role.refill() == TopicRole.Refill.COPY_BACK)));
        }

        private static Set<String> mirrorsOf(ClusterImage image, String source) {
            return image.mirrors().values().stream()
                    .filter(mirror -> source.equals(mirror.sourceClusterId()))
                    .map(MirrorSpec::name)
                    .collect(Collectors.toCollection(HashSet::new));
        }

        @Override
        public RecordType type() {
            return RecordType.QUOTAS_SYNCED;
        }

        /** A failover or an operator's change can overtake the record. */
        @Override
        public Refusal check(ClusterState state) {
            if (!state.brokers().supports(PastFeature.QUOTA_SYNC)
                    || !quotas.stream().allMatch(change -> change.entity().isSupported(state.brokers()))) {
                return Refusal.of(
                        Errors.UNSUPPORTED_VERSION,
                        "The quota sync needs the same release on every node; finish the upgrade first.");
            }
            if (mirrorsOf(state, source).isEmpty() || isFrozen(state, source)) {
                return Refusal.of(Errors.INVALID_REQUEST, "The quotas of this source are no longer followed.");
            }
            return quotas.stream().anyMatch(change -> hasOtherOwner(state.security(), change))
                    ? Refusal.of(Errors.INVALID_REQUEST, "A quota was set on the destination during the sync.")
                    : null;
        }

        private boolean hasOtherOwner(SecurityState security, QuotasChanged change) {
            return security.quotas().getOrDefault(change.entity(), Map.of()).keySet().stream()
                    .anyMatch(key -> change.changes().containsKey(key)
                            && !source.equals(
                                    security.quotaSources(change.entity()).get(key)));
        }

        @Override
        public SecurityState applyTo(SecurityState security) {
            SecurityState result = security;
            for (QuotasChanged change : quotas) {
                result = result.withQuotas(change.entity(), change.changes(), source);
            }
            return result;
        }

        @Override
        public void write(ByteWriter out) {
            out.string(source).list(quotas, change -> change.write(out));
        }

        static QuotasSynced read(ByteReader in) {
            return new QuotasSynced(in.string(), in.list(() -> QuotasChanged.read(in)));
        }
    }
}
