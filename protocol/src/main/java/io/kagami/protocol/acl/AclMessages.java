package io.kagami.protocol.acl;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.AclDescription;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;

/** Converts between {@link Acl} and the structures of Kafka's ACL requests and responses. */
public final class AclMessages {
    private AclMessages() {}

    /** The ACLs of a DescribeAcls response, and the number of those with a code that this version does not know. */
    public record Listing(Set<Acl> acls, int unknown) {}

    public static Listing listing(DescribeAclsResponseData response) {
        List<Optional<Acl>> all = response.resources().stream()
                .flatMap(resource -> resource.acls().stream()
                        .map(entry -> Acl.fromCodes(
                                resource.resourceType(),
                                resource.resourceName(),
                                resource.patternType(),
                                entry.principal(),
                                entry.host(),
                                entry.operation(),
                                entry.permissionType())))
                .toList();
        return new Listing(all.stream().flatMap(Optional::stream).collect(Collectors.toSet()), (int)
                all.stream().filter(Optional::isEmpty).count());
    }

    public static List<DescribeAclsResource> resources(List<Acl> acls) {
        Map<List<Object>, DescribeAclsResource> resources = new LinkedHashMap<>();
        for (Acl acl : acls) {
            resources
                    .computeIfAbsent(List.of(acl.type(), acl.name(), acl.pattern()), key -> new DescribeAclsResource()
                            .setResourceType(acl.type().code())
                            .setResourceName(acl.name())
                            .setPatternType(acl.pattern().code()))
                    .acls()
                    .add(new AclDescription()
                            .setPrincipal(acl.principal())
                            .setHost(acl.host())
                            .setOperation(acl.operation().code())
                            .setPermissionType(acl.permission().code()));
        }
        return List.copyOf(resources.values());
    }

    public static Optional<Acl> of(AclCreation creation) {
        return Acl.fromCodes(
                creation.resourceType(),
                creation.resourceName(),
                creation.resourcePatternType(),
                creation.principal(),
                creation.host(),
                creation.operation(),
                creation.permissionType());
    }

    public static AclCreation creation(Acl acl) {
        return new AclCreation()
                .setResourceType(acl.type().code())
                .setResourceName(acl.name())
                .setResourcePatternType(acl.pattern().code())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(acl.operation().code())
                .setPermissionType(acl.permission().code());
    }

    public static DeleteAclsFilter deletion(Acl acl) {
        return new DeleteAclsFilter()
                .setResourceTypeFilter(acl.type().code())
                .setResourceNameFilter(acl.name())
                .setPatternTypeFilter(acl.pattern().code())
                .setPrincipalFilter(acl.principal())
                .setHostFilter(acl.host())
                .setOperation(acl.operation().code())
                .setPermissionType(acl.permission().code());
    }

    public static DeleteAclsMatchingAcl deleted(Acl acl) {
        return new DeleteAclsMatchingAcl()
                .setErrorMessage(null)
                .setResourceType(acl.type().code())
                .setResourceName(acl.name())
                .setPatternType(acl.pattern().code())
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(acl.operation().code())
                .setPermissionType(acl.permission().code());
    }
}
