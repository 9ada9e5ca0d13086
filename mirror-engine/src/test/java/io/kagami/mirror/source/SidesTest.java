package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.push.coordinator.TargetReaders;
import io.kagami.mirror.push.coordinator.TargetTopics;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.admin.SecurityCalls;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror and its pushes share one cluster, and each gets failures that name it by its own word. */
class SidesTest {
    private final MirrorFixture fixture = new MirrorFixture();

    private String reason(CompletableFuture<?> request) {
        return fixture.result(request.handle((value, failure) -> Texts.reason(failure)), 10_000);
    }

    private static void assertNamesEachSide(SourceCluster source, Function<SourceCluster, String> failure) {
        assertThat(failure.apply(source)).contains("source").doesNotContain("target");
        assertThat(failure.apply(source.asTarget())).contains("target").doesNotContain("source");
    }

    @Test
    void whatOneSideLearnsTheOtherKnows() {
        SourceCluster target = fixture.source.asTarget();
        fixture.addTopic("u", 3);
        assertThat(target.partitions("u")).isEqualTo(3);
        assertThat(target.trusted("another")).isFalse();
        assertThat(fixture.source.isWrongCluster()).isTrue();
        assertThat(target.asSource()).isSameAs(fixture.source);
    }

    @Test
    void anUndoPushesToTheSource() {
        SourceCluster target = fixture.source.asTarget();
        assertThat(target.forTopic("t")).isSameAs(target);
        fixture.setRole(new TopicRole.Writable(new TopicRole.Stop("m", false, false, false, Set.of(Mark.UNDO)), null));
        assertThat(target.forTopic("t")).isSameAs(fixture.source);
    }

    @Test
    void noBrokerIsKnown() {
        assertNamesEachSide(
                fixture.sourceWith(Map.of("lastMetadata", any -> null)),
                side -> reason(side.listings().sendToAny(SecurityCalls.describeQuotas())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lastMetadata", "connect"})
    void theGroupsAreNotListed(String failing) {
        Object result = failing.equals("connect") ? failedFuture(new ConnectionClosed("refused", null)) : null;
        TargetTopics.Topic topic = new TargetTopics.Topic("t", MirrorFixture.TOPIC_ID, 1, 1, 0, 0, List.of(0));
        assertNamesEachSide(
                fixture.sourceWith(Map.of(failing, any -> result)),
                side -> reason(new TargetReaders(new TargetClient(side.flow(), side)).of(topic)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "CLUSTER_AUTHORIZATION_FAILED"})
    void theSizesAreNotReported(Errors error) {
        fixture.client.on(MetadataRequestData.class, request -> new MetadataResponseData().setClusterId("source"));
        fixture.client.on(
                DescribeLogDirsRequestData.class,
                request -> new DescribeLogDirsResponseData()
                        .setErrorCode(error.code())
                        .setResults(List.of(new DescribeLogDirsResponseData.DescribeLogDirsResult())));
        assertNamesEachSide(fixture.source, side -> reason(SourceSizes.ofPartitions(side, "t")));
    }

    @Test
    void theGroupConfigsAreNotReturned() {
        fixture.client.configsError = Errors.UNKNOWN_SERVER_ERROR;
        assertNamesEachSide(
                fixture.source,
                side -> fixture.result(SourceGroupConfigs.read(side, side.flow(), List.of("g"), Set.of("key")), 10_000)
                        .failures()
                        .get("g"));
    }
}
