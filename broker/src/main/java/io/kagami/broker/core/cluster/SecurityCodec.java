package io.kagami.broker.core.cluster;

import io.kagami.broker.core.cluster.ClusterRecord.AclsChanged;
import io.kagami.broker.core.cluster.ClusterRecord.CredentialsChanged;
import io.kagami.broker.core.cluster.ClusterRecord.QuotasChanged;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The encoding of security records, and of the security section of a snapshot. */
final class SecurityCodec {
    static final short ACLS = 22;
    static final short CREDENTIALS = 23;
    static final short QUOTAS = 24;

    private SecurityCodec() {}

    static short typeOf(ClusterRecord.SecurityChange change) {
        if (change instanceof AclsChanged) {
            return ACLS;
        }
        return change instanceof CredentialsChanged ? CREDENTIALS : QUOTAS;
    }

    static void write(ByteWriter out, ClusterRecord.SecurityChange change) {
        if (change instanceof AclsChanged r) {
            out.string(r.owner())
                    .list(r.added(), acl -> writeAcl(out, acl))
                    .list(r.removed(), acl -> writeAcl(out, acl));
        } else if (change instanceof CredentialsChanged r) {
            out.string(r.user()).strings(r.changes()).string(r.decoySeed());
        } else if (change instanceof QuotasChanged r) {
            out.string(r.entity().user()).string(r.entity().clientId()).strings(r.changes());
        }
    }

    static ClusterRecord.SecurityChange read(short type, ByteReader in) {
        return switch (type) {
            case ACLS -> new AclsChanged(in.string(), in.list(() -> readAcl(in)), in.list(() -> readAcl(in)));
            case CREDENTIALS -> new CredentialsChanged(in.string(), in.strings(), in.string());
            case QUOTAS -> new QuotasChanged(new QuotaEntity(in.string(), in.string()), in.strings());
            default -> throw new IllegalArgumentException("unknown security record type " + type);
        };
    }

    /** Writes the decoy seed and the records that rebuild the state, in a fixed order. */
    static void writeState(ByteWriter out, SecurityState state) {
        Map<String, List<Acl>> byOwner = new TreeMap<>();
        state.acls().stream().sorted().forEach(acl -> state.acls().owners(acl).forEach(owner -> byOwner.computeIfAbsent(
                        owner, name -> new ArrayList<>())
                .add(acl)));
        List<ClusterRecord.SecurityChange> records = new ArrayList<>();
        byOwner.forEach((owner, acls) -> records.add(new AclsChanged(owner, acls, List.of())));
        new TreeMap<>(state.credentials())
                .forEach((user, values) -> records.add(new CredentialsChanged(user, values, "")));
        new TreeMap<>(state.quotas()).forEach((entity, values) -> records.add(new QuotasChanged(entity, values)));
        out.string(state.decoySeed()).list(records, record -> write(out.int16(typeOf(record)), record));
    }

    static SecurityState readState(ByteReader in) {
        SecurityState state = SecurityState.EMPTY.withDecoySeed(in.string());
        for (ClusterRecord.SecurityChange record : in.list(() -> read(in.int16(), in))) {
            state = state.apply(record);
        }
        return state;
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
