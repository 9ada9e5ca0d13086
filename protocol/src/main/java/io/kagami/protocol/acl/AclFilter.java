package io.kagami.protocol.acl;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The filter of DescribeAcls and DeleteAcls. A null text matches anything.
 * The type ANY leaves out mirror ACLs, because stock clients reject a response with an unknown resource type.
 */
public record AclFilter(
        byte type,
        String name,
        PatternType pattern,
        String principal,
        String host,
        AclOperation operation,
        AclPermissionType permission) {
    public static final byte ANY_TYPE = ResourceType.ANY.code();
    public static final AclFilter ANY =
            new AclFilter(ANY_TYPE, null, PatternType.ANY, null, null, AclOperation.ANY, AclPermissionType.ANY);

    public static AclFilter of(DescribeAclsRequestData filter) {
        return new AclFilter(
                filter.resourceTypeFilter(),
                filter.resourceNameFilter(),
                PatternType.fromCode(filter.patternTypeFilter()),
                filter.principalFilter(),
                filter.hostFilter(),
                AclOperation.fromCode(filter.operation()),
                AclPermissionType.fromCode(filter.permissionType()));
    }

    public static AclFilter of(DeleteAclsFilter filter) {
        return new AclFilter(
                filter.resourceTypeFilter(),
                filter.resourceNameFilter(),
                PatternType.fromCode(filter.patternTypeFilter()),
                filter.principalFilter(),
                filter.hostFilter(),
                AclOperation.fromCode(filter.operation()),
                AclPermissionType.fromCode(filter.permissionType()));
    }

    public boolean hasUnknownCode() {
        return (type != ANY_TYPE && AclResource.fromCode(type).isEmpty())
                || pattern.isUnknown()
                || operation.isUnknown()
                || permission.isUnknown();
    }

    public boolean matches(Acl acl) {
        return (type == ANY_TYPE
                        ? acl.type() != AclResource.CLUSTER_MIRROR
                        : type == acl.type().code())
                && (!pattern.isSpecific() || pattern == acl.pattern())
                && (name == null || (pattern == PatternType.MATCH ? acl.covers(name) : name.equals(acl.name())))
                && (principal == null || principal.equals(acl.principal()))
                && (host == null || host.equals(acl.host()))
                && (operation == AclOperation.ANY || operation == acl.operation())
                && (permission == AclPermissionType.ANY || permission == acl.permission());
    }
}
