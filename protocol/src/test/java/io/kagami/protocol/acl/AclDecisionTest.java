package io.kagami.protocol.acl;

import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclDecisionTest {
    /** From a permission, a user and a host. */
    private static Acl acl(String text) {
        String[] words = text.split(" ", -1);
        return new Acl(
                AclResource.TOPIC,
                "t",
                PatternType.LITERAL,
                "User:" + words[1],
                words[2],
                READ,
                AclPermissionType.valueOf(words[0]));
    }

    @ParameterizedTest
    @CsvSource({
        "DENY eve *, ALLOW eve *, true",
        "DENY eve *, ALLOW * *, true",
        "DENY eve *, ALLOW bob *, false",
        "DENY * *, ALLOW bob *, true",
        "DENY * *, ALLOW bob * & DENY bob *, false",
        "DENY eve *, ALLOW eve * & DENY * *, false",
        "DENY eve *, ALLOW eve * & DENY eve 10.0.0.1, true",
        "DENY eve 10.0.0.1, ALLOW eve *, true",
        "DENY eve 10.0.0.1, ALLOW eve * & DENY eve 10.0.0.1, false"
    })
    void aDenyIsMissingOnlyWhereOneOfItsClientsIsAllowed(String deny, String elsewhere, boolean missing) {
        List<Acl> acls =
                Stream.of(elsewhere.split(" & ")).map(AclDecisionTest::acl).toList();

        assertThat(AclDecision.allowsDespite(acl(deny), READ, acls)).isEqualTo(missing);
    }
}
