package io.kagami.protocol.acl;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclTest {
    private static Acl acl(AclResource type, String name, String principal, String host) {
        return new Acl(type, name, PatternType.PREFIXED, principal, host, AclOperation.READ, AclPermissionType.DENY);
    }

    /** An empty text and ANY match everything. */
    @ParameterizedTest
    @CsvSource({
        "ANY, , ANY, , , ANY, ANY, true",
        "TOPIC, ord, PREFIXED, User:a, ::1, READ, DENY, true",
        "GROUP, , ANY, , , ANY, ANY, false",
        "ANY, orders, ANY, , , ANY, ANY, false",
        "ANY, orders, MATCH, , , ANY, ANY, true",
        "ANY, or, MATCH, , , ANY, ANY, false",
        "ANY, , LITERAL, , , ANY, ANY, false",
        "ANY, , ANY, User:*, , ANY, ANY, false",
        "ANY, , ANY, , *, ANY, ANY, false",
        "ANY, , ANY, , , ALL, ANY, false",
        "ANY, , ANY, , , DESCRIBE, ANY, false",
        "ANY, , ANY, , , ANY, ALLOW, false"
    })
    void aFilterMatchesOnlyIfEachOfItsFieldsDoes(
            ResourceType type,
            String name,
            PatternType pattern,
            String principal,
            String host,
            AclOperation operation,
            AclPermissionType permission,
            boolean matches) {
        AclFilter filter = new AclFilter(type.code(), name, pattern, principal, host, operation, permission);

        assertThat(filter.hasUnknownCode()).isFalse();
        assertThat(filter.matches(acl(AclResource.TOPIC, "ord", "User:a", "::1")))
                .isEqualTo(matches);
        assertThat(filter.matches(acl(AclResource.CLUSTER_MIRROR, "ord", "User:a", "::1")))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"99, 3, 3, 3", "2, 99, 3, 3", "2, 3, 99, 3", "2, 3, 3, 99"})
    void anUnknownCodeIsNeitherAFilterNorAnAcl(byte type, byte pattern, byte operation, byte permission) {
        assertThat(Acl.fromCodes(type, "t", pattern, "User:a", "*", operation, permission))
                .isEmpty();
        assertThat(AclFilter.of(new DescribeAclsRequestData()
                                .setResourceTypeFilter(type)
                                .setPatternTypeFilter(pattern)
                                .setOperation(operation)
                                .setPermissionType(permission))
                        .hasUnknownCode())
                .isTrue();
    }

    /** A DENY that can match nobody would only seem to protect. */
    @ParameterizedTest
    @CsvSource({
        "TOPIC, t, User:a, 10.0.0.1/32, true",
        "TOPIC, t, User:a, ::1/128, true",
        "CLUSTER, kafka-cluster, User:a, *, true",
        "CLUSTER, other, User:a, *, false",
        "TOPIC, '', User:a, *, false",
        "TOPIC, t, a, *, false",
        "TOPIC, t, User:a, '', false",
        "TOPIC, t, User:a, 10.0.0.1/33, false",
        "TOPIC, t, User:a, 10.0.0.1/, false",
        "TOPIC, t, User:a, 10.0.0.1/-1, false",
        "TOPIC, t, User:a, 10.0.0.1/99999999999, false",
        "TOPIC, t, User:a, name/8, false"
    })
    void anAclThatCannotMatchIsRefused(AclResource type, String name, String principal, String host, boolean valid) {
        assertThat(acl(type, name, principal, host).violation().isEmpty()).isEqualTo(valid);
    }

    @ParameterizedTest
    @CsvSource({"TOPIC, READ/WRITE/DESCRIBE", "GROUP, READ/DESCRIBE", "TRANSACTIONAL_ID, WRITE/DESCRIBE"})
    void anApplicationLosesTheOperationsThatOnlyTheSourceAllows(AclResource type, String lost) {
        List<Acl> all = List.of(Acl.allowAll(type));

        assertThat(AclDecision.lostOperations(type, all, List.of())).isEqualTo(lost);
        assertThat(AclDecision.lostOperations(type, all, all)).isEmpty();
        assertThat(AclDecision.lostOperations(type, List.of(), List.of())).isEmpty();
        assertThat(AclDecision.lostOperations(
                        type, all, List.of(all.getFirst(), acl(type, "t", "User:a", "10.0.0.0/8"))))
                .isEqualTo(lost.startsWith("READ") ? "READ" : "");
    }
}
