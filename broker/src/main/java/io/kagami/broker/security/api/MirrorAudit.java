package io.kagami.broker.security.api;

import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ResponseBody;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.status.NodeScrub;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Audits each request that changes a mirror or starts a scrub, with its result. Config values are left out, because they include secrets. */
public final class MirrorAudit implements Handler {
    /** A request can name any number of topics or mirrors that do not exist. Successes are bounded by those that do. */
    static final int FAILURES_MAX = 1000;

    static final int OPTIONS_MAX = 100;
    private static final String OMITTED = "omitted";

    private final Handler next;
    private final AuditLog audit;
    private final Map<PrivateApi, String> events = new EnumMap<>(PrivateApi.class);

    /** @param eventOf returns null for an API that is not audited */
    public MirrorAudit(Handler next, AuditLog audit, Function<PrivateApi, String> eventOf) {
        this.next = next;
        this.audit = audit;
        for (PrivateApi api : PrivateApi.values()) {
            events.put(api, eventOf.apply(api));
        }
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        CompletionStage<ApiMessage> handled = next.handle(request, session);
        ApiMessage body = request.body();
        String event = event(body);
        return event == null
                ? handled
                : handled.thenCompose(response -> audit.recordAll(
                                event, AuditLog.Actor.of(session), limitFailedLines(details(body, response)))
                        .thenApply(written -> response));
    }

    private static List<Map<String, Object>> limitFailedLines(List<Map<String, Object>> lines) {
        List<Map<String, Object>> kept =
                limitFailures(lines, line -> !MirrorError.nameOf((short) 0).equals(line.get("error")));
        if (kept.size() < lines.size()) {
            kept.get(kept.size() - 1).put(OMITTED, lines.size() - kept.size());
        }
        return kept;
    }

    private static <T> List<T> limitFailures(List<T> results, Predicate<T> failed) {
        List<T> kept = new ArrayList<>();
        int failures = 0;
        for (T result : results) {
            if (!failed.test(result) || ++failures <= FAILURES_MAX) {
                kept.add(result);
            }
        }
        return kept;
    }

    /** Null for a request that is never audited. */
    private String event(ApiMessage request) {
        if (request instanceof PrivateMessage message) {
            return events.get(message.api());
        }
        boolean alters =
                (request instanceof IncrementalAlterConfigsRequestData incremental && !incremental.validateOnly())
                        || (request instanceof AlterConfigsRequestData legacy && !legacy.validateOnly());
        return alters ? "mirror.alter" : null;
    }

    private static List<Map<String, Object>> details(ApiMessage request, ApiMessage response) {
        if (request instanceof IncrementalAlterConfigsRequestData body) {
            return ((IncrementalAlterConfigsResponseData) response)
                    .responses().stream()
                            .filter(result -> result.resourceType() == MirrorResource.TYPE)
                            .map(result -> configChange(
                                    result.resourceName(),
                                    result.errorCode(),
                                    body.resources().find(MirrorResource.TYPE, result.resourceName()).configs().stream()
                                            .map(config -> config.name())))
                            .toList();
        }
        if (request instanceof AlterConfigsRequestData body) {
            return ((AlterConfigsResponseData) response)
                    .responses().stream()
                            .filter(result -> result.resourceType() == MirrorResource.TYPE)
                            .map(result -> configChange(
                                    result.resourceName(),
                                    result.errorCode(),
                                    body.resources().find(MirrorResource.TYPE, result.resourceName()).configs().stream()
                                            .map(config -> config.name())))
                            .toList();
        }
        if (((PrivateMessage) request).body() instanceof ScrubRequest scrub) {
            ScrubResponse started = (ScrubResponse) ((PrivateMessage) response).body();
            return List.of(Map.of(
                    "error",
                    MirrorError.nameOf(started.errorCode()),
                    "bytesPerSecond",
                    scrub.bytesPerSecond(),
                    "nodes",
                    started.nodes().stream()
                            .filter(NodeScrub::running)
                            .map(NodeScrub::node)
                            .toList()));
        }
        if (((PrivateMessage) request).body() instanceof ApplyClusterMirrorsRequest apply) {
            return apply.dryRun()
                    ? List.of()
                    : applied(apply, (ApplyClusterMirrorsResponse) ((PrivateMessage) response).body());
        }
        return mirrorRequest(
                (MirrorRequest) ((PrivateMessage) request).body(), (ResponseBody) ((PrivateMessage) response).body());
    }

    private static List<Map<String, Object>> applied(
            ApplyClusterMirrorsRequest request, ApplyClusterMirrorsResponse response) {
        if (response.errorCode() != 0) {
            return request.mirrors().stream()
                    .limit(FAILURES_MAX)
                    .map(each -> result(each.mirror(), response.errorCode()))
                    .toList();
        }
        return response.mirrors().stream()
                .filter(diff -> !diff.changes().isEmpty())
                .map(diff -> configChange(
                        diff.mirror(), diff.errorCode(), diff.changes().stream().map(ConfigDiff::key)))
                .toList();
    }

    private static List<Map<String, Object>> mirrorRequest(MirrorRequest request, ResponseBody response) {
        if (request instanceof PlanClusterMirrorRequest plan) {
            // With configs, a plan makes the broker connect to a new address.
            return plan.configs().isEmpty()
                    ? List.of()
                    : List.of(configChange(plan.mirror(), response.errorCode(), plan.configs().keySet().stream()));
        }
        if (response instanceof AcknowledgeMirrorLedgerResponse done) {
            Map<String, Object> details = result(request.mirror(), done.errorCode());
            details.put(
                    "entries",
                    done.acknowledged().stream()
                            .map(entry -> entry.id().toString())
                            .toList());
            return List.of(details);
        }
        if (request instanceof CreateClusterMirrorRequest create) {
            return List.of(configChange(create.mirror(), response.errorCode(), create.configs().keySet().stream()));
        }
        if (request instanceof AlterClusterMirrorRequest alter) {
            return List.of(configChange(alter.mirror(), response.errorCode(), alter.changes().keySet().stream()));
        }
        if (!(request instanceof MirrorTopicsRequest command && response instanceof MirrorResponse outcome)) {
            return List.of(result(request.mirror(), response.errorCode()));
        }
        Map<String, String> topics = new TreeMap<>();
        var results = limitFailures(outcome.topics(), topic -> topic.errorCode() != 0);
        results.forEach(topic -> topics.put(topic.topic(), MirrorError.nameOf(topic.errorCode())));
        Map<String, Object> details = result(command.mirror(), outcome.errorCode());
        List<String> options =
                command.allOptions().stream().distinct().limit(OPTIONS_MAX).toList();
        details.putAll(Map.of("topics", topics, "options", options));
        if (command.toTimeMs() != null) {
            details.put("toTimeMs", command.toTimeMs());
        }
        int omitted =
                outcome.topics().size() - results.size() + command.allOptions().size() - options.size();
        if (omitted > 0) {
            details.put(OMITTED, omitted);
        }
        return command.options().contains(Permit.DRY_RUN.option()) ? List.of() : List.of(details);
    }

    /** Lists only known keys: an unknown one may be a fragment of a misquoted secret. */
    private static Map<String, Object> configChange(String mirror, short errorCode, Stream<String> keys) {
        Map<String, Object> details = result(mirror, errorCode);
        details.put(
                "keys",
                keys.filter(MirrorKey.allNames()::contains).distinct().sorted().toList());
        return details;
    }

    private static Map<String, Object> result(String mirror, short errorCode) {
        return new HashMap<>(Map.of("mirror", mirror, "error", MirrorError.nameOf(errorCode)));
    }
}
