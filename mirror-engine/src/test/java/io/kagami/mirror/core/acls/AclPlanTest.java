package io.kagami.mirror.core.acls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** See {@link AclTexts}. The columns are the source's ACLs, and the destination's before and after a round; "same" is no change. */
class AclPlanTest {
    private static Map<Acl, Set<String>> sync(
            String source, String before, boolean allowIfNoAcl, AclPlan.Evidence evidence) {
        DestinationAcls destination = AclTexts.destination(before, allowIfNoAcl);
        return destination
                .after(AclPlan.of(AclTexts.source(source), destination, AclTexts.SCOPE, evidence)
                        .changes())
                .owners();
    }

    private static void assertSyncs(String source, String before, String after) {
        assertThat(sync(source, before, false, AclPlan.Evidence.CURRENT))
                .isEqualTo(AclTexts.owners("same".equals(after) ? before : after));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            +a:READ:app.in                |                                     | +a:READ:app.in@m
                                          | +a:READ:app.in@m -b:READ:app.*@m    |
                                          | +a:READ:app.in@ +b:READ:app.in@m    | +a:READ:app.in@
            +unselected:READ:app.in       | +unselected:WRITE:app.in@m          | same
            +a:READ:app.out               | +b:READ:app.local@m                 | same
            +a:READ:foreign               |                                     |
            +a:READ:* -a:READ:foreign     |                                     | +a:READ:*@m -a:READ:foreign@m
            +a:READ:app.* -a:READ:app.out |                                     | +a:READ:app.*@m -a:READ:app.out@m
                                          | +a:READ:app.out@m -a:READ:app.*@m   | same
                                          | -*:ALL:app.in@/lock -*:ALL:twins@/lock | -*:ALL:twins@/lock
            """)
    void theMirrorsOwnAclsFollowTheSourceExceptForWritableTopics(String source, String before, String after) {
        assertSyncs(source, before, after);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            +a:READ:app.in@idle -b:READ:app.in@idle       |
            +a:READ:app.in@/deleted/s                     |
            +a:READ:app.in@twin -b:READ:app.in@twin       | -b:READ:app.in@twin
            +a:READ:twins@idle +a:READ:g/batch@idle       | same
            +a:READ:g/app1@idle +a:READ:g/batch*@idle     |
            +a:READ:app.in@other                          | same
            +a:READ:app.in@stopped -b:READ:app.in@stopped | -b:READ:app.in@stopped
            +a:READ:app.*@stopped +a:READ:g/app1@stopped  | same
            """)
    void anotherMirrorsAclIsRevokedOnlyWhereThisSourceDecides(String before, String after) {
        assertSyncs(null, before, after);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                                          | +a:WRITE:app.*@m                                    | +a:WRITE:app.out@m +a:WRITE:app.local@m
                                          | +a:WRITE:*@m                                        | +a:WRITE:app.out@m
                                          | +a:WRITE:app.*@m +a:WRITE:app.*@                    | +a:WRITE:app.*@
                                          | +a:READ:app.*@m +a:WRITE:app.l*@m -b:WRITE:app.*@m  |
                                          | +a:WRITE:app.out@m +a:WRITE:x/id@m +b:WRITE:x/id@m  | +a:WRITE:app.out@m +a:WRITE:x/id@m
            +a:WRITE:app.* -a:WRITE:app.* | +a:WRITE:app.*@m                                    | +a:WRITE:app.*@m -a:WRITE:app.in@m
            +a:WRITE:app.* -b:READ:app.*  | +a:WRITE:app.*@m                                    | +a:WRITE:app.*@m -b:READ:app.*@m
            +*:WRITE:app.* -a:WRITE:app.* |                                                     | +*:WRITE:app.*@m -a:WRITE:app.*@m
            -a:WRITE:x/id -b:WRITE:x/id   | +a:WRITE:app.out@m                                  | +a:WRITE:app.out@m -b:WRITE:x/id@m
            +*:WRITE:x/id -a:WRITE:x/id   | +a:WRITE:app.out@m                                  | +a:WRITE:app.out@m +*:WRITE:x/id@m -a:WRITE:x/id@m
            """)
    void aFenceOnTheSourceSparesOnlyTheWritersThatHaveMoved(String source, String before, String after) {
        assertSyncs(source, before, after);
    }

    @Test
    void anAclThatIsNewerThanTheListingIsNotRevoked() {
        assertThat(sync(null, "+a:READ:app.in@twin", false, new AclPlan.Evidence(acl -> false, Set.of())))
                .hasSize(1);
    }

    @Test
    void theCopyOfADeletedTopicStaysClosed() {
        AclPlan.Evidence vanished = new AclPlan.Evidence(acl -> true, Set.of("app.in"));
        assertThat(sync(null, "-a:READ:app.in@m", true, vanished)).isEqualTo(AclTexts.owners("-a:READ:app.in@m"));
        assertThat(sync(null, "+a:READ:app.in@m", true, vanished)).containsOnlyKeys(AclOwners.closureOf("app.in"));
        assertThat(sync(null, "+a:READ:app.*@m", true, AclPlan.Evidence.CURRENT))
                .containsOnlyKeys(AclOwners.closureOf("app.out"), AclOwners.closureOf("app.local"));
    }

    @Test
    void aDenyEndsLastAndNamesTheTopicsThatItOpens() {
        AclPlan plan = AclPlan.of(
                AclTexts.source("+c:READ:app.in"),
                AclTexts.destination("+*:READ:app.in@m -b:READ:app.in@m", false),
                AclTexts.SCOPE,
                AclPlan.Evidence.CURRENT);
        assertThat(plan.changes())
                .map(change -> Set.copyOf(change.removed()))
                .containsExactly(Set.of(), AclTexts.acls("+*:READ:app.in"), AclTexts.acls("-b:READ:app.in"));
        assertThat(plan.opened()).containsExactly("app.in");
    }
}
