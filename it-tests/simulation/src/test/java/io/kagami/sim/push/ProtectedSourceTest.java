package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.Source;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cluster without an authorizer, and a source that has one. */
class ProtectedSourceTest {
    private static final long ROUNDS_MS = 12_000;

    private static void protect(Source cluster) {
        Acl acl = Acl.allowAll(AclResource.TOPIC).withPrincipal("User:shop");
        cluster.acls = new DescribeAclsResponseData().setResources(AclMessages.resources(List.of(acl)));
    }

    private static void assertRefused(MirrorResponse response) {
        assertThat(Errors.forCode(errorOf(response))).as("%s", response).isEqualTo(Errors.POLICY_VIOLATION);
    }

    private static boolean failsCheck(PushWorld world) {
        return world.operator.check("all").findings().stream()
                .anyMatch(finding ->
                        finding.severity() == Severity.ERROR && finding.notice().is(StatusCode.ACLS_NOT_ENFORCED));
    }

    private static int plan(PushWorld world) {
        return world.operator
                .cli("mirrors", "plan", MirrorWorld.MIRROR, "--topics", TOPIC)
                .exitCode();
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, POLICY_VIOLATION",
        "CLUSTER_AUTHORIZATION_FAILED, POLICY_VIOLATION",
        "UNKNOWN_SERVER_ERROR, NETWORK_EXCEPTION"
    })
    void noTopicIsCopiedUntilTheOperatorAcceptsOpenCopies(Errors listing, Errors refusal) {
        PushWorld.simulate(world -> {
            protect(world.source);
            world.source.acls.setErrorCode(listing.code());
            world.source.create(TOPIC, 1);
            world.mirror.startMirror();
            world.mirror.run(ROUNDS_MS);

            assertThat(errorOf(world.operator.start(TOPIC))).isEqualTo(refusal.code());
            assertThat(errorOf(world.operator.restore(TOPIC))).isEqualTo(refusal.code());
            assertThat(world.mirror.topic(TOPIC)).isNull();
            if (refusal == Errors.POLICY_VIOLATION) {
                assertThat(plan(world)).isNotZero();
            }

            ok(world.operator.alter("acls.exclude", "*"));
            assertThat(plan(world)).isZero();
            world.mirror.awaitEqual();
            assertThat(failsCheck(world)).isFalse();
        });
    }

    @Test
    void aRunningMirrorContinuesAndFailsOverButFailsTheCheck() {
        PushWorld.simulate(world -> {
            world.mirrorTopic();
            assertThat(failsCheck(world)).isFalse();
            protect(world.source);
            world.source.create("t1", 1);
            world.source.produce(world.log(0), 3);
            world.mirror.run(ROUNDS_MS);

            world.mirror.awaitEqual("t1");
            assertThat(world.mirror.topic("t1")).isNull();
            assertThat(failsCheck(world)).isTrue();

            MirrorResponse preview = ok(world.operator.stop("all", Permit.DRY_RUN));
            assertThat(PushWorld.codes(preview.notices())).containsOnlyOnce(StatusCode.ACLS_NOT_ENFORCED);
            assertThat(preview.topics().get(0).causes().stream().flatMap(cause -> StopForecast.of(cause).stream()))
                    .singleElement()
                    .satisfies(forecast -> assertThat(forecast.findings()).doesNotContainKey(StopForecast.DIFFERENCES));

            ok(world.operator.stop("all"));
            ok(world.operator.restore(TOPIC));
            ok(world.operator.drain("all", HANDOVER_MS));
        });
    }

    @Test
    void aMirrorThatSyncsNoAclsForAnotherReasonFailsTheCheckToo() {
        PushWorld.simulate(world -> {
            world.mirror.configs.put("acls.include", "");
            world.mirrorTopic();
            protect(world.source);
            world.mirror.run(ROUNDS_MS);

            assertThat(failsCheck(world)).isTrue();
        });
    }

    @Test
    void acceptingOpenCopiesAllowsNoWritesToTheSource() {
        PushWorld.simulate(world -> {
            world.mirror.configs.put("acls.exclude", "*");
            world.mirrorTopic();
            ok(world.operator.forward(TOPIC));
            protect(world.source);
            world.mirror.run(ROUNDS_MS);
            assertThat(failsCheck(world)).isTrue();

            ok(world.operator.forward(TOPIC, Permit.OFF));
            assertThat(failsCheck(world)).isFalse();
            assertRefused(world.operator.forward(TOPIC));
            assertRefused(world.operator.command(
                    PrivateApi.UNDO_MIRROR_TOPICS,
                    new MirrorTopicsRequest(
                            MirrorWorld.MIRROR, List.of(TOPIC), List.of(), List.of(), "u", 60_000L, null)));
            world.drain();
            assertRefused(world.operator.push(TOPIC));
        });
    }

    @Test
    void aRunningPushCanEndButNotHandOver() {
        PushWorld.simulate(world -> {
            world.pushDrainedTopic();
            protect(world.source);

            assertRefused(world.operator.handOver(TOPIC, HANDOVER_MS));
            ok(world.operator.push(TOPIC, Permit.OFF));
        });
    }

    @Test
    void theBufferOfAMoveNeedsNoAuthorizer() {
        RelayWorld.simulate(1, Map.of("mirror.buffer.bytes", "300000"), world -> {
            protect(world.source);
            protect(world.next);
            world.relay();

            assertThat(world.mirror.topic(TOPIC).role().isRelayed()).isTrue();
        });
    }
}
