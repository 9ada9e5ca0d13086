package io.kagami.protocol.client.blocking;

import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.SecurityCalls;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** The ACL requests of the CLI. Mirror ACLs are sent only to a Kagami broker. */
public final class Acls {
    private final Wire wire;
    private final int node;

    public Acls(Wire wire) {
        this.wire = wire;
        this.node = wire.metadata(List.of()).nodes().values().stream()
                .findFirst()
                .orElseThrow(() -> new Refused("The cluster at " + wire.address() + " lists no broker."))
                .id();
    }

    public List<Acl> list() {
        Set<Acl> acls = new TreeSet<>(describe(AclFilter.ANY_TYPE));
        if (isKagami()) {
            acls.addAll(describe(AclResource.CLUSTER_MIRROR.code()));
        }
        return List.copyOf(acls);
    }

    private Set<Acl> describe(byte type) {
        return value(wire.call(node, SecurityCalls.describeAcls(type)), "Cannot list the ACLs")
                .acls();
    }

    public void create(List<Acl> acls) {
        requireSupport(acls);
        wire.call(node, SecurityCalls.createAcls(acls)).forEach(result -> value(result, "Cannot add an ACL"));
    }

    /** Returns those that existed. */
    public List<Acl> delete(List<Acl> acls) {
        requireSupport(acls);
        List<Result<Boolean>> existed = wire.call(node, SecurityCalls.deleteAcls(acls));
        return IntStream.range(0, acls.size())
                .filter(i -> value(existed.get(i), "Cannot remove an ACL"))
                .mapToObj(acls::get)
                .toList();
    }

    private boolean isKagami() {
        return wire.version(node, PrivateApi.LIST_CLUSTER_MIRRORS.key()).isPresent();
    }

    private void requireSupport(List<Acl> acls) {
        if (!isKagami() && acls.stream().anyMatch(acl -> acl.type() == AclResource.CLUSTER_MIRROR)) {
            throw new Refused("The cluster at " + wire.address()
                    + " has no mirror ACLs. Point --bootstrap-server at the Kagami destination.");
        }
    }

    private <V> V value(Result<V> result, String action) {
        if (result.error() == Errors.SECURITY_DISABLED) {
            wire.check(
                    result.errorCode(),
                    "The broker has no authorizer; set authorizer.class.name in its server file.",
                    action);
        }
        return wire.value(result, action);
    }
}
