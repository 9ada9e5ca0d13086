package io.kagami.mirror.sync.acls.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages.Listing;
import io.kagami.protocol.acl.AclResource;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestrictionTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # source      | mirror logs in | open cluster is enough | logins are enough
            no authorizer | false          | true                   | true
            no ACL        | false          | true                   | true
            no authorizer | true           | false                  | true
            no ACL        | true           | false                  | false
            an ACL        | false          | false                  | false
            unknown ACL   | false          | false                  | false
            """)
    void whatAClusterWithoutAnAuthorizerNeeds(String source, boolean logsIn, boolean open, boolean withLogins) {
        Listing listing = new Listing(
                source.equals("an ACL") ? Set.of(Acl.allowAll(AclResource.GROUP)) : Set.of(),
                source.equals("unknown ACL") ? 1 : 0);
        Restriction found = Restriction.of(
                source.equals("no authorizer") ? Optional.empty() : Optional.of(SourceAcls.of("id", listing, true)),
                logsIn);

        assertThat(found.isMetWithoutAuthorizer(false)).isEqualTo(open);
        assertThat(found.isMetWithoutAuthorizer(true)).isEqualTo(withLogins);
    }
}
