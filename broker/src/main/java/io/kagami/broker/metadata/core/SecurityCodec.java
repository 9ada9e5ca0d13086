package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The encoding of the security section of a snapshot. */
final class SecurityCodec {

    private SecurityCodec() {}

    /** Writes the decoy seed and the records that rebuild the state, in a fixed order. */
    static void writeState(ByteWriter out, SecurityState state) {
        Map<String, List<Acl>> byOwner = new TreeMap<>();
        state.acls().stream().sorted().forEach(acl -> state.acls().owners(acl).forEach(owner -> byOwner.computeIfAbsent(
                        owner, name -> new ArrayList<>())
                .add(acl)));
        List<SecurityChange> records = new ArrayList<>();
        byOwner.forEach((owner, acls) -> records.add(new AclsChanged(owner, acls, List.of())));
        new TreeMap<>(state.credentials())
                .forEach((user, values) -> records.add(new CredentialsChanged(user, values, "")));
        records.addAll(state.imports().records());
        new TreeMap<>(state.quotas()).forEach((entity, values) -> {
            records.add(new QuotasChanged(entity, values));
            new TreeMap<>(state.quotaSources(entity))
                    .forEach((key, source) -> records.add(new QuotasSynced(
                            source, List.of(new QuotasChanged(entity, Map.of(key, values.get(key)))))));
        });
        out.string(state.decoySeed())
                .list(records, record -> record.write(out.int16(record.type().id())));
    }

    static SecurityState readState(ByteReader in) {
        SecurityState state = SecurityState.EMPTY.withDecoySeed(in.string());
        for (SecurityChange record : in.list(() -> read(in.int16(), in))) {
            state = record.applyTo(state);
        }
        return state;
    }

    private static SecurityChange read(short type, ByteReader in) {
        return RecordType.of(type)
                .map(known -> known.read(in))
                .filter(SecurityChange.class::isInstance)
                .map(SecurityChange.class::cast)
                .orElseThrow(() -> new IllegalArgumentException("unknown security record type " + type));
    }
}
