package io.kagami.protocol.client.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/** Returns its responses in order, and lacks every API for which none is left. Requests are encoded, so a field that the version lacks fails. */
final class ScriptedBroker implements Endpoint {
    final List<ApiMessage> requests = new ArrayList<>();
    final List<Short> versions = new ArrayList<>();
    int openReplies;

    private final int latestVersion;
    private final Deque<ApiMessage> responses;

    ScriptedBroker(int latestVersion, ApiMessage... responses) {
        this.latestVersion = latestVersion;
        this.responses = new ArrayDeque<>(List.of(responses));
    }

    @Override
    public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
        if (responses.isEmpty() || responses.element().apiKey() != request.apiKey()) {
            return failedFuture(new UnsupportedApi("no such API"));
        }
        short version = (short) Math.min(Math.min(versionMax, latestVersion), request.highestSupportedVersion());
        MessageUtil.toVersionPrefixedBytes(version, request);
        requests.add(request);
        versions.add(version);
        openReplies++;
        return completedFuture(new Response(responses.remove(), version, () -> openReplies--));
    }

    private record Response(ApiMessage body, short version, Runnable onClose) implements Reply {
        @Override
        public int sizeInBytes() {
            return 0;
        }

        @Override
        public void close() {
            onClose.run();
        }
    }
}
