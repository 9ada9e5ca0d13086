package io.kagami.broker.security.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.AuditLoop;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorAuditLimitsTest {
    /** All names fail but the last one. */
    private static final List<String> NAMES = IntStream.range(0, MirrorAudit.FAILURES_MAX + 6)
            .mapToObj(number -> "n" + number)
            .toList();

    private static final String LAST = NAMES.get(NAMES.size() - 1);

    @TempDir
    Path dir;

    private static short errorOf(String name) {
        return (name.equals(LAST) ? Errors.NONE : Errors.INVALID_REQUEST).code();
    }

    private List<Map<?, ?>> audit(ApiMessage request, ApiMessage response) throws IOException {
        try (AuditLoop loop = new AuditLoop(dir.resolve("audit.log"))) {
            new MirrorAudit(
                            (any, session) -> CompletableFuture.completedFuture(response),
                            new AuditLog(loop, InstantSource.system()),
                            PrivateApi::wireName)
                    .handle(
                            new Request(null, null, request, null, 0),
                            new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), "PLAINTEXT"))
                    .toCompletableFuture()
                    .join();
        }
        return Files.readAllLines(dir.resolve("audit.log")).stream()
                .<Map<?, ?>>map(line -> (Map<?, ?>) JsonText.read(line))
                .toList();
    }

    @Test
    void failedTopicsAndOptionsAreLimitedAndHideNoSuccess() throws IOException {
        List<TopicResult> results = NAMES.stream()
                .map(name -> new TopicResult(name, errorOf(name), null))
                .toList();
        Map<?, ?> line = audit(
                        PrivateMessages.request(
                                PrivateApi.STOP_MIRROR_TOPICS,
                                new MirrorTopicsRequest(
                                        "m", NAMES, List.of(), NAMES.subList(0, MirrorAudit.OPTIONS_MAX + 2))),
                        PrivateMessages.response(
                                PrivateApi.STOP_MIRROR_TOPICS, new MirrorResponse((short) 0, null, results, List.of())))
                .get(0);
        Map<?, ?> topics = (Map<?, ?>) line.get("topics");
        assertThat(topics).hasSize(MirrorAudit.FAILURES_MAX + 1);
        assertThat(topics.get(LAST)).isEqualTo("NONE");
        assertThat((List<?>) line.get("options")).hasSize(MirrorAudit.OPTIONS_MAX);
        assertThat(line.get("omitted")).isEqualTo(7L);
    }

    @Test
    void failedResourcesAreLimitedAndHideNoSuccess() throws IOException {
        AlterConfigsRequestData request = new AlterConfigsRequestData();
        AlterConfigsResponseData response = new AlterConfigsResponseData();
        for (String name : NAMES) {
            request.resources()
                    .add(new AlterConfigsResource()
                            .setResourceType(MirrorResource.TYPE)
                            .setResourceName(name));
            response.responses()
                    .add(new AlterConfigsResourceResponse()
                            .setResourceType(MirrorResource.TYPE)
                            .setResourceName(name)
                            .setErrorCode(errorOf(name)));
        }
        List<Map<?, ?>> lines = audit(request, response);
        assertThat(lines).hasSize(MirrorAudit.FAILURES_MAX + 1);
        assertThat(lines.get(lines.size() - 1).get("mirror")).isEqualTo(LAST);
        assertThat(lines.get(lines.size() - 1).get("omitted")).isEqualTo(5L);
    }
}
