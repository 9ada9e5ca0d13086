package io.kagami.mirror.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AclRulesTest {
    private static final Acl READER = new Acl(
            AclResource.TOPIC,
            "t0",
            PatternType.LITERAL,
            "User:alice",
            "*",
            AclOperation.READ,
            AclPermissionType.ALLOW);

    @ParameterizedTest
    @CsvSource({
        "*,true",
        ".*,true",
        "topic,true",
        "GROUP,false",
        "TOPIC;t.,true",
        "TOPIC;t,false",
        "GROUP || *;*;Read;ALLOW;User:a.*,true",
        ";;WRITE,false",
        "*;*;*;*;User:*,false",
        "ANY;t0;any;Any,true",
        "ANY;ANY,false",
        "ANY;;WRITE;ANY,false",
        "TOPIC;t0;READ;ALLOW;User:alice;[*],true",
        ";;;;;10[.].*,false",
        "'',false"
    })
    void rulesSelectByField(String rules, boolean matches) {
        assertThat(AclRules.parse(rules).matches(READER)).isEqualTo(matches);
    }

    @ParameterizedTest
    @CsvSource({"ANY,true", "ANY;.*;ANY;ANY;;.*,true", "ANY;;;;;10.0.0.1,false"})
    void onlyARuleWithoutConditionsTurnsTheSyncOff(String rules, boolean all) {
        assertThat(AclRules.parse(rules).matchesAll()).isEqualTo(all);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "TOPIC,GROUP", "TOPIC;(", "*;*;*;*;alice", "*;*;*;*;*;(", "*;*;*;*;*;*;seventh"})
    void aMalformedRuleIsRefused(String rules) {
        assertThatThrownBy(() -> MirrorConfig.parse(Map.of("bootstrap.servers", "a:1", "acls.include", rules)))
                .hasMessageContaining("acls.include");
    }
}
