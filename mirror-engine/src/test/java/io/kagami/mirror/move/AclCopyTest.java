package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages.Listing;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.client.admin.Result;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;

class AclCopyTest {
    private static boolean isOwn(String principal) {
        return principal.equals(Acl.ANY_USER) || principal.equals("User:mover");
    }

    private static Acl acl(String text) {
        String[] words = text.split(" ", -1);
        boolean prefixed = words[4].matches(".+[*]");
        return new Acl(
                AclResource.valueOf(words[3]),
                prefixed ? words[4].replace("*", "") : words[4],
                prefixed ? PatternType.PREFIXED : PatternType.LITERAL,
                "User:" + words[1],
                "*",
                AclOperation.valueOf(words[2]),
                AclPermissionType.valueOf(words[0]));
    }

    private static Set<Acl> acls(String... texts) {
        return Stream.of(texts).map(AclCopyTest::acl).collect(Collectors.toSet());
    }

    private static Result<Listing> listing(String... texts) {
        return Result.of(new Listing(acls(texts), 0));
    }

    private static boolean leaks(Result<Listing> source, Result<Listing> target) {
        return AclCopy.leak(source, target, List.of("shop")).isPresent();
    }

    @Test
    void aTargetWithoutAnAuthorizerLeaksTheTopicsThatTheSourceProtects() {
        Result<Listing> open = Result.failed(Errors.SECURITY_DISABLED.exception());
        Result<Listing> hidden = Result.failed(Errors.CLUSTER_AUTHORIZATION_FAILED.exception());

        assertThat(leaks(listing("ALLOW app READ TOPIC shop"), open)).isTrue();
        assertThat(leaks(hidden, open)).isTrue();
        assertThat(leaks(listing("ALLOW app READ TOPIC other"), open)).isFalse();
        assertThat(leaks(open, open)).isFalse();
        assertThat(leaks(hidden, listing())).isFalse();
        assertThat(leaks(listing("ALLOW app READ TOPIC shop"), listing())).isFalse();
    }

    @Test
    void aMissingDenyLeaksOnlyWhereTheTargetAllows() {
        Result<Listing> source = listing("ALLOW * READ TOPIC *", "DENY guest READ TOPIC shop");

        assertThat(leaks(source, listing("ALLOW * READ TOPIC *"))).isTrue();
        assertThat(leaks(source, source)).isFalse();
        assertThat(leaks(source, listing("ALLOW app READ TOPIC *"))).isFalse();
    }

    @Test
    void onlyTheRightsOfTheTopicsPrincipalsMove() {
        Set<Acl> moving = acls(
                "ALLOW app READ TOPIC shop-*",
                "ALLOW app READ GROUP g",
                "DENY * READ GROUP secret",
                "ALLOW app IDEMPOTENT_WRITE CLUSTER kafka-cluster");
        Set<Acl> all = new HashSet<>(acls(
                "ALLOW app ALTER CLUSTER kafka-cluster", "ALLOW app READ TOPIC other", "ALLOW stranger READ GROUP g"));
        all.addAll(moving);

        assertThat(AclCopy.relevant(all, List.of("shop-a"))).isEqualTo(moving);
    }

    @Test
    void writeOpensOnlyFinishedTopics() {
        Set<Acl> pending = acls(
                "ALLOW app ALL TOPIC shop-*", "ALLOW app WRITE TRANSACTIONAL_ID tx", "DENY guest WRITE TOPIC shop-a");

        assertThat(AclCopy.due(pending, List.of("shop-a", "shop-b"), List.of(), AclCopyTest::isOwn))
                .containsExactly(acl("DENY guest WRITE TOPIC shop-a"));
        assertThat(AclCopy.due(pending, List.of("shop-b"), List.of("shop-a"), AclCopyTest::isOwn))
                .containsExactlyInAnyOrderElementsOf(acls(
                        "ALLOW app ALL TOPIC shop-a",
                        "ALLOW app WRITE TRANSACTIONAL_ID tx",
                        "DENY guest WRITE TOPIC shop-a"));
        assertThat(AclCopy.due(pending, List.of(), List.of("shop-a", "shop-b"), AclCopyTest::isOwn))
                .containsExactlyInAnyOrderElementsOf(pending);
    }

    @Test
    void aDenyThatWouldStopTheMoveHoldsBackTheAllowsThatItRestricts() {
        Set<Acl> pending = acls("DENY * READ TOPIC a", "ALLOW app READ TOPIC *", "ALLOW app READ GROUP g");

        assertThat(AclCopy.due(pending, List.of("a"), List.of(), AclCopyTest::isOwn))
                .containsExactly(acl("ALLOW app READ GROUP g"));
    }

    @Test
    void onlyNewTopicsAreGuardedAndOnlyWithoutAFlag() {
        assertThat(AclCopy.Mode.of(false, false, true)).isEqualTo(AclCopy.Mode.GUARD);
        assertThat(AclCopy.Mode.of(false, false, false)).isEqualTo(AclCopy.Mode.COMPARE);
        assertThat(AclCopy.Mode.of(false, true, true)).isEqualTo(AclCopy.Mode.COMPARE);
        assertThat(AclCopy.Mode.of(true, false, true)).isEqualTo(AclCopy.Mode.COPY);
    }
}
