package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.UserSource;
import io.kagami.broker.security.core.ImportWarnings;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.protocol.security.SourceUsers.Extent;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Node;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports of users into three nodes. */
class UserImportTest {
    private static final int USERS = 1600;

    /** Each generation changes every password, deletes one user and adds another. */
    private static Map<String, Map<String, String>> users(int generation) {
        String credential = ScramCredentials.fromKeys(new byte[] {(byte) generation}, new byte[32], new byte[32], 4096);
        return IntStream.range(generation, generation + USERS)
                .boxed()
                .collect(Collectors.toMap(user -> "u" + user, user -> Map.of("SCRAM-SHA-256", credential)));
    }

    private static ImportUsersResponse send(
            MirrorWorld world, String source, int generation, boolean force, boolean dryRun) {
        SourceUsers input =
                new SourceUsers(source, generation, generation, Extent.ALL, SourceUsers.listOf(users(generation)));
        return world.operator.send(
                PrivateApi.IMPORT_USERS,
                new ImportUsersRequest(input, List.of(), true, force, dryRun, false),
                ImportUsersResponse.class);
    }

    private static Errors send(MirrorWorld world, int generation) {
        try {
            return Errors.forCode(send(world, "s", generation, false, false).errorCode());
        } catch (RequestFailed connectionLost) {
            return Errors.NETWORK_EXCEPTION;
        }
    }

    private static void awaitGeneration(MirrorWorld world, int generation) {
        for (Node node : world.world.nodes()) {
            world.await(
                    "the import",
                    () -> node.ready()
                            && node.cluster()
                                            .image()
                                            .security()
                                            .imports()
                                            .source("s")
                                            .asOfMs()
                                    == generation);
            assertThat(node.cluster().image().security().credentials()).isEqualTo(users(generation));
        }
    }

    @Test
    @Tag("full")
    void anInterruptedImportNeverLooksFreshAndARepeatFinishesIt() {
        Set<Errors> results = EnumSet.noneOf(Errors.class);
        MirrorWorld.simulate(2, 3, Map.of(), world -> {
            AtomicLong revision = new AtomicLong();
            AtomicReference<CompletableFuture<Void>> nextRecord = new AtomicReference<>(new CompletableFuture<>());
            world.world.onImage(image -> {
                UserSource source = image.security().imports().source("s");
                if (revision.getAndSet(source.revision()) < source.revision()) {
                    nextRecord.get().complete(null);
                }
            });
            for (int generation : List.of(1, 2, 3, 4)) {
                Node controller =
                        world.world.node(world.world.node(1).cluster().quorum().leaderId());
                nextRecord.set(new CompletableFuture<>());
                CompletableFuture<Errors> result = world.operator.async(() -> send(world, generation));
                nextRecord.get().join();
                assertThat(world.world.image().security().imports().source("s").asOfMs())
                        .isEqualTo(generation - 1);
                (generation == 3 ? world.world.nodes() : List.of(controller)).forEach(node -> world.kill(node, false));
                world.run(5000);
                world.restartAll();
                world.await("the response", result::isDone);
                results.add(result.join());
                if (result.join() != Errors.NONE) {
                    assertThat(send(world, generation)).isEqualTo(Errors.NONE);
                }
                awaitGeneration(world, generation);
                assertThat(send(world, generation - 1)).isEqualTo(Errors.POLICY_VIOLATION);
            }
        });
        assertThat(results).contains(Errors.NETWORK_EXCEPTION);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void afterAMoveAnImportRevokesWithAWarningAndCanBeUndone(boolean hasClusterId) {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            Notice advice = StatusCode.USER_IMPORT_COPIES_FENCES.of();
            Predicate<Notice> revokes = notice -> notice.is(StatusCode.USER_IMPORT_REVOKES);
            new Target(world.source);
            world.source.create("t0", 1);
            world.source.create("t1", 1);
            world.startMirror();
            world.awaitEqual();
            world.run(5000);
            String source = hasClusterId
                    ? world.world.image().mirrors().get(MirrorWorld.MIRROR).sourceClusterId()
                    : "s";
            assertThat(world.operator.stop("t0", Permit.DRY_RUN).notices()).doesNotContain(advice);
            send(world, source, 1, false, false);
            assertThat(send(world, source, 2, false, false).notices()).isEmpty();
            assertThat(ImportWarnings.hasMoved(world.world.image(), source)).isFalse();

            for (String command : List.of("forward", "drain", "failover")) {
                assertThat(world.operator
                                .cli("mirrors", command, MirrorWorld.MIRROR, "--topics", "t0", "--dry-run")
                                .err())
                        .containsIgnoringWhitespaces(advice.text());
            }
            MirrorResponse failover = Operator.ok(world.operator.stop("t0"));
            assertThat(failover.notices()).containsOnlyOnce(advice);
            assertThat(world.operator
                            .cli("mirrors", "wait", MirrorWorld.MIRROR, failover.operationId())
                            .err())
                    .containsIgnoringWhitespaces(advice.text());
            assertThat(ImportWarnings.hasMoved(world.world.image(), source)).isTrue();
            assertThat(ImportWarnings.hasMoved(world.world.image(), Uuid.ONE_UUID.toString()))
                    .isFalse();

            assertThat(send(world, source, 2, false, false).notices()).isEmpty();
            assertThat(send(world, source, 3, false, true).notices()).anyMatch(revokes);
            assertThat(send(world, source, 3, false, false).notices()).anyMatch(revokes);
            assertThat(world.world.image().security().credentials()).isEqualTo(users(3));
            send(world, source, 2, true, false);
            assertThat(world.world.image().security().credentials()).isEqualTo(users(2));

            assertThat(Operator.ok(world.operator.drain("t1", 30_000)).notices())
                    .contains(advice);
            Operator.ok(world.operator.delete());
            assertThat(send(world, source, 4, false, false).notices()).anyMatch(revokes);
        });
    }

    @Test
    void theUsersOfAClusterThatNoMirrorCopiesNeedForceOnce() {
        MirrorWorld.simulate(world -> {
            world.source.create("t0", 1);
            world.startMirror();
            world.awaitEqual();
            String staging = new Uuid(3, 3).toString();
            assertThat(send(world, staging, 1, false, false).errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
            assertThat(world.world.image().security().credentials()).isEmpty();
            assertThat(send(world, staging, 1, true, false).errorCode()).isZero();
            assertThat(send(world, staging, 2, false, false).errorCode()).isZero();
            assertThat(world.operator.check("all").errorCode()).isZero();
        });
    }
}
