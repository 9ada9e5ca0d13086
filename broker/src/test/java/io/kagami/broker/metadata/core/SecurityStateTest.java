package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.UserImports.Standing;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecurityStateTest {
    private static final Acl ACL = new Acl(
            AclResource.GROUP, "g", PatternType.PREFIXED, "User:a", "*", AclOperation.READ, AclPermissionType.ALLOW);

    private ClusterState state = ClusterState.EMPTY;

    /** Each record and each resulting state passes through its codec. */
    private void apply(ClusterRecord... records) {
        for (ClusterRecord record : records) {
            state = ClusterSnapshot.decode(ClusterSnapshot.encode(state.apply(
                            state.index() + 1,
                            ClusterRecordCodec.decode(ByteBuffer.wrap(ClusterRecordCodec.encode(record))))
                    .state()));
        }
    }

    @Test
    void aSnapshotKeepsTheOriginsOfUsersAndTheirRetiredPasswords() {
        UserSource source = new UserSource("s", 5, 6, 1);
        List<UsersImported.User> users = List.of(
                new UsersImported.User("a", 0, Standing.CURRENT, Map.of("m", "x")),
                new UsersImported.User("b", 0, Standing.CURRENT, Map.of("m", "x")));
        apply(new UsersImported(source, users, List.of(7L), "seed"), new CredentialsChanged("b", Map.of("m", "y"), ""));
        assertThat(state.security().origin("a")).contains(source);
        assertThat(state.security().imports().origins().get("b").standing()).isEqualTo(Standing.LOCAL);
        assertThat(state.security().imports().retired("s")).containsExactly(7L);
    }

    @ParameterizedTest
    @CsvSource({
        "+a +b -a, b",
        "+a +b -a -b, ''",
        "+manual +a -a, manual",
        "+a +manual -a, manual",
        "+a -b, a",
        "+a +b -manual, ''",
        "+a !a, manual",
        "+a +b !a, b",
        "+a +b !a -b, ''",
        "+a +b !a !b, manual",
        "!a +a, ''"
    })
    void anAclLastsWhileItHasAnOwner(String steps, String owners) {
        apply(
                new MirrorCreated("a", Map.of("bootstrap.servers", "a:1")),
                new MirrorCreated("b", Map.of("bootstrap.servers", "b:1")));
        for (String step : steps.split(" ")) {
            String owner = step.substring(1).replace("manual", AclTable.MANUAL);
            apply(
                    switch (step.charAt(0)) {
                        case '+' -> new AclsChanged(owner, List.of(ACL), List.of());
                        case '-' -> new AclsChanged(owner, List.of(), List.of(ACL));
                        default -> new MirrorDeleted(owner);
                    });
        }
        assertThat(state.security().acls().owners(ACL))
                .isEqualTo(owners.isEmpty() ? Set.of() : Set.of(owners.replace("manual", AclTable.MANUAL)));
    }

    @Test
    void aSyncedQuotaReplacesOnlyThatOfItsOwnSource() {
        QuotaEntity entity = new QuotaEntity("u", null);
        state = TestCluster.of(1).state();
        for (String name : List.of("a", "b")) {
            apply(
                    new MirrorCreated(name, Map.of("bootstrap.servers", name + ":1")),
                    new MirrorRecord.SourcePinned(name, name));
        }
        apply(
                new QuotasSynced("a", List.of(new QuotasChanged(entity, Map.of("own", "1", "local", "1")))),
                new QuotasChanged(entity, Map.of("local", "2")),
                new QuotasSynced("a", List.of(new QuotasChanged(entity, Map.of("local", "3")))),
                new QuotasSynced("a", List.of(new QuotasChanged(entity, Map.of("own", "4")))),
                new QuotasSynced("b", List.of(new QuotasChanged(entity, Map.of("own", "5")))),
                new MirrorDeleted("a"),
                new QuotasSynced("a", List.of(new QuotasChanged(entity, Map.of("own", "6")))));

        assertThat(state.security().quotas()).isEqualTo(Map.of(entity, Map.of("own", "4", "local", "2")));
        assertThat(state.security().quotaSources(entity)).isEqualTo(Map.of("own", "a"));
    }

    @Test
    void credentialsAndQuotasAreKept() {
        QuotaEntity entity = new QuotaEntity(null, QuotaEntity.DEFAULT);
        apply(
                new CredentialsChanged("a", Map.of("m", "x"), "first"),
                new CredentialsChanged("b", Map.of("m", "y"), "second"),
                new CredentialsChanged("a", Collections.singletonMap("m", null), "third"),
                new QuotasChanged(entity, Map.of("k", "1")));
        assertThat(state.security().credentials()).isEqualTo(Map.of("b", Map.of("m", "y")));
        assertThat(state.security().decoySeed()).isEqualTo("first");
        assertThat(state.security().quotas()).isEqualTo(Map.of(entity, Map.of("k", "1")));
    }
}
