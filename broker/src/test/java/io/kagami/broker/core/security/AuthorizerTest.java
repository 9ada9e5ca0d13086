package io.kagami.broker.core.security;

import static io.kagami.protocol.acl.AclResource.CLUSTER_MIRROR;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.security.Authorizer.Bounds;
import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.security.core.AclBatches;
import io.kagami.protocol.acl.Acl;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthorizerTest {
    private static final Authorizer.Client ALICE = new Authorizer.Client("User:alice", "10.1.2.3");
    private static final Authorizer STRICT = new Authorizer(Set.of("User:root"), false);
    private static final Authorizer LENIENT = new Authorizer(Set.of(), true);

    /** A topic ACL as "PERMISSION user OPERATION name [host]". A name that ends in + is a prefix. */
    private static Acl acl(String text) {
        String[] words = text.strip().split(" ");
        return new Acl(
                TOPIC,
                words[3].replace("+", ""),
                words[3].endsWith("+") ? PatternType.PREFIXED : PatternType.LITERAL,
                "User:" + words[1],
                words.length > 4 ? words[4] : "*",
                AclOperation.valueOf(words[2]),
                AclPermissionType.valueOf(words[0]));
    }

    private static AclTable table(String acls) {
        return AclTable.EMPTY.apply(new AclsChanged(
                AclTable.MANUAL,
                Stream.of(acls.split(";")).map(AuthorizerTest::acl).toList(),
                List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "ALLOW alice READ orders, READ, true",
        "ALLOW alice READ orders, WRITE, false",
        "ALLOW alice READ orders, DESCRIBE, true",
        "ALLOW alice READ orders, DESCRIBE_CONFIGS, false",
        "ALLOW alice ALTER_CONFIGS orders, DESCRIBE_CONFIGS, true",
        "ALLOW bob READ orders, READ, false",
        "ALLOW * ALL *, DELETE, true",
        "ALLOW alice READ *+, READ, false",
        "ALLOW alice READ ord, READ, false",
        "ALLOW alice READ orders+, READ, true",
        "ALLOW alice READ o+; ALLOW bob READ orc+; ALLOW bob READ ord+, READ, true",
        "ALLOW alice READ orders; DENY * ALL o+, READ, false",
        "ALLOW alice ALL *; DENY alice READ orders, DESCRIBE, true",
        "ALLOW alice READ orders 10.1.2.3, READ, true",
        "ALLOW alice READ orders 10.1.2.30, READ, false",
        "ALLOW alice READ orders 10.1.2.0/30, READ, true",
        "ALLOW alice READ orders 10.1.2.0/31, READ, false",
        "ALLOW alice READ orders ::/0, READ, false",
        "ALLOW alice READ orders; DENY * READ * 0.0.0.0/0, READ, false"
    })
    void decidesLikeKafka(String acls, AclOperation operation, boolean allowed) {
        assertThat(STRICT.allows(table(acls), Bounds.NONE, ALICE, operation, TOPIC, "orders"))
                .isEqualTo(allowed);
    }

    @ParameterizedTest
    @CsvSource({
        "ALLOW alice WRITE a, true",
        "ALLOW alice READ a, false",
        "ALLOW alice ALL *; DENY alice WRITE a+, true",
        "ALLOW alice WRITE a+; DENY alice WRITE a, true",
        "ALLOW alice WRITE ab+; DENY alice WRITE a+, false",
        "ALLOW alice WRITE a; DENY * ALL *, false"
    })
    void findsAWritableTopic(String acls, boolean found) {
        assertThat(STRICT.allowsWriteToAnyTopic(table(acls), ALICE)).isEqualTo(found);
    }

    @Test
    void superUsersAndResourcesWithoutAcls() {
        assertThat(STRICT.allows(
                        table("DENY * ALL *"),
                        Bounds.NONE,
                        new Authorizer.Client("User:root", "10.0.0.1"),
                        READ,
                        TOPIC,
                        "__mirror_state"))
                .isTrue();
        assertThat(LENIENT.allows(table("ALLOW bob READ a+"), Bounds.NONE, ALICE, READ, TOPIC, "b"))
                .isTrue();
        assertThat(LENIENT.allows(table("ALLOW bob READ a+"), Bounds.NONE, ALICE, READ, TOPIC, "ab"))
                .isFalse();
        assertThat(LENIENT.allows(AclTable.EMPTY, Bounds.NONE, ALICE, ALTER, CLUSTER_MIRROR, "prod"))
                .isFalse();
        assertThat(LENIENT.allows(AclTable.EMPTY, Bounds.NONE, ALICE, READ, TOPIC, "__mirror_ledger"))
                .isFalse();
    }

    @Test
    void theIndexAgreesWithAScanAfterRandomChanges() {
        Random random = new Random(1);
        Function<String, String> pick = choices -> choices.split(" ")[random.nextInt(choices.split(" ").length)] + " ";
        Set<Acl> model = new HashSet<>();
        AclTable table = AclTable.EMPTY;
        for (int step = 0; step < 50_000; step++) {
            Acl acl = acl(pick.apply("ALLOW DENY")
                    + pick.apply("alice bob *")
                    + pick.apply("READ WRITE")
                    + pick.apply("* a ab abc a+ ab+ abc+ b+"));
            boolean add = random.nextInt(12) == 0;
            table = table.apply(
                    new AclsChanged(AclTable.MANUAL, add ? List.of(acl) : List.of(), add ? List.of() : List.of(acl)));
            if (add) {
                model.add(acl);
            } else {
                model.remove(acl);
            }
            String topic = pick.apply("a ab abc abd b c").strip();
            List<Acl> covering =
                    model.stream().filter(each -> each.covers(topic)).toList();
            Set<Boolean> denies = covering.stream()
                    .filter(each ->
                            each.operation() == READ && !each.principal().equals("User:bob"))
                    .map(Acl::denies)
                    .collect(Collectors.toSet());
            assertThat(LENIENT.allows(table, Bounds.NONE, ALICE, READ, TOPIC, topic))
                    .as("%s with %s", topic, model)
                    .isEqualTo(covering.isEmpty() || denies.equals(Set.of(false)));
        }
    }

    @Test
    void noPrefixOfALargeChangeHasAnAllowWithoutItsDeny() {
        List<Acl> acls = IntStream.range(0, 100)
                .mapToObj(i -> "t" + i + "x".repeat(30_000))
                .flatMap(topic -> Stream.of(acl("ALLOW * READ " + topic), acl("DENY alice READ " + topic)))
                .toList();
        List<Acl> before = acls.subList(0, 100);
        List<Acl> after = acls.subList(100, 200);
        AclTable table = AclTable.EMPTY.apply(new AclsChanged("m", before, List.of()));
        List<AclsChanged> batches = AclBatches.split(new AclsChanged("m", after, before));
        assertThat(batches).hasSizeGreaterThan(4);
        for (AclsChanged batch : batches) {
            table = table.apply(batch);
            for (Acl acl : acls) {
                assertThat(STRICT.allows(table, Bounds.NONE, ALICE, READ, TOPIC, acl.name()))
                        .isFalse();
            }
        }
        assertThat(table.ownedBy("m")).isEqualTo(Set.copyOf(after));
    }
}
