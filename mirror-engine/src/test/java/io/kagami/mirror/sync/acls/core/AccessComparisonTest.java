package io.kagami.mirror.sync.acls.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.acls.AclTexts;
import io.kagami.protocol.acl.Acl;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** See {@link AclTexts}. The first columns are the source's ACLs and the destination's. */
class AccessComparisonTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            +a:READ:app.in                | +a:READ:app.in@m                    |                |                |
            +a:READ:app.in                | +b:READ:app.in@                     | +b:READ:app.in |                |
            +a:READ:app.in                | +b:READ:app.in@idle                 |                | +b:READ:app.in |
            +*:READ:app.*                 | +b:READ:app.in@                     |                |                |
                                          | +b:READ:foreign@ +b:READ:g/batch@   |                |                |
                                          | +b:READ:g/app1@                     | +b:READ:g/app1 |                |
            +*:READ:app.in -b:READ:app.in | +*:READ:app.in@m                    |                |                | -b:READ:app.in
            +a:READ:app.in -b:READ:app.in | +a:READ:app.in@m                    |                |                |
            """)
    void anAclIsNamedIfItLetsSomebodyInWhomTheSourceRefuses(
            String source, String destination, String extra, String revoked, String missingDenies) {
        AccessComparison found =
                AccessComparison.of(AclTexts.source(source), AclTexts.destination(destination, false), AclTexts.SCOPE);
        assertThat(List.<Set<Acl>>of(found.extraAllows(), found.revokedAllows(), found.missingDenies()))
                .containsExactly(AclTexts.acls(extra), AclTexts.acls(revoked), AclTexts.acls(missingDenies));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicWithoutAclsIsUnprotectedOnlyIfTheDestinationAllowsEveryone(boolean allowIfNoAcl) {
        assertThat(AccessComparison.of(
                                AclTexts.source("+a:READ:app.in"),
                                AclTexts.destination(null, allowIfNoAcl),
                                AclTexts.SCOPE)
                        .unprotected())
                .hasSize(allowIfNoAcl ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            +a:READ:app.in    | +a:READ:app.*@                    | false |
            +a:READ:app.in    |                                   | false | User:a
            +a:READ:app.in    |                                   | true  |
            +a:READ:app.in    | +b:READ:app.in@                   | true  | User:a
            +*:READ:app.in    | +a:READ:app.in@                   | false | User:b
            +*:READ:app.in    | +*:READ:app.in@m -b:READ:app.in@  | false | User:b
            +a:READ:g/app1    |                                   | false | User:a
            +a:READ:foreign   |                                   | false |
            """)
    void aPrincipalIsNamedIfItWouldLoseARight(
            String source, String destination, boolean allowIfNoAcl, String expected) {
        assertThat(MissingRights.of(
                                Set.of("User:a", "User:b", "User:root"),
                                AclTexts.acls(source),
                                AclTexts.destination(destination, allowIfNoAcl),
                                AclTexts.SCOPE)
                        .keySet())
                .containsExactlyElementsOf(Stream.ofNullable(expected).toList());
    }
}
