package io.kagami.cli.wire;

import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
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
        DescribeAclsResponseData response =
                wire.ask(node, AclFilter.ANY.toDescribeRequest().setResourceTypeFilter(type), reply ->
                        (DescribeAclsResponseData) reply.body());
        check(response.errorCode(), response.errorMessage(), "Cannot list the ACLs");
        return AclMessages.listing(response).acls();
    }

    public void create(List<Acl> acls) {
        requireSupport(acls);
        CreateAclsResponseData response = wire.ask(
                node,
                new CreateAclsRequestData()
                        .setCreations(acls.stream().map(AclMessages::creation).toList()),
                reply -> (CreateAclsResponseData) reply.body());
        response.results().forEach(result -> check(result.errorCode(), result.errorMessage(), "Cannot add an ACL"));
    }

    /** Returns those that existed. */
    public List<Acl> delete(List<Acl> acls) {
        requireSupport(acls);
        List<DeleteAclsFilterResult> results = wire.ask(
                node,
                new DeleteAclsRequestData()
                        .setFilters(acls.stream().map(AclMessages::deletion).toList()),
                reply -> ((DeleteAclsResponseData) reply.body()).filterResults());
        results.forEach(result -> check(result.errorCode(), result.errorMessage(), "Cannot remove an ACL"));
        return IntStream.range(0, acls.size())
                .filter(i -> !results.get(i).matchingAcls().isEmpty())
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

    private void check(short errorCode, String message, String action) {
        wire.check(
                errorCode,
                errorCode == Errors.SECURITY_DISABLED.code()
                        ? "The broker has no authorizer; set authorizer.class.name in its server file."
                        : message,
                action);
    }
}
