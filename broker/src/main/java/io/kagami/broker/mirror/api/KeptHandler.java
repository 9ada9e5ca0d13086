package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.Access;
import io.kagami.mirror.MirrorEngine;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** ListKeptRecords and AcceptMirrorTopics. An empty mirror name stands for the salvage files that belong to no mirror. */
record KeptHandler(Cluster cluster, MirrorEngine engine, Coordinators coordinators) {
    CompletionStage<ListKeptRecordsResponse> list(MirrorTopicsRequest request) {
        MirrorHandler.validate(PrivateApi.LIST_KEPT_RECORDS, request);
        return find(request);
    }

    private CompletionStage<ListKeptRecordsResponse> find(MirrorTopicsRequest request) {
        TopicRequest topics = new TopicRequest(request.topics(), request.exclude(), Set.of());
        return request.mirror().isEmpty()
                ? engine.unownedFiles(topics)
                : coordinators.atCoordinator(request.mirror(), coordinator -> coordinator.kept(topics));
    }

    /** A request without IDs accepts what is kept when it arrives. */
    CompletionStage<MirrorResponse> accept(MirrorTopicsRequest request, Access access) {
        Set<Flag> permits = MirrorHandler.validate(PrivateApi.ACCEPT_MIRROR_TOPICS, request, Permit.DRY_RUN);
        String id = MirrorHandler.operationId(request);
        if (permits.contains(Permit.DRY_RUN)) {
            return find(request).thenApply(KeptHandler::preview);
        } else if (!request.keptIds().isEmpty()) {
            TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
            MirrorHandler.require(
                    request.keptIds().stream()
                            .map(Item::topicOf)
                            .allMatch(topic -> !topic.isEmpty() && selector.matches(topic)),
                    "Each ID must be that of a kept item of a selected topic. ListKeptRecords returns them.");
            return run(request.mirror(), id, request.keptIds(), access);
        }
        return find(request).thenCompose(found -> {
            if (!found.gaps().isEmpty() && found.items().isEmpty()) {
                throw new Refused(
                        Errors.BROKER_NOT_AVAILABLE.code(), found.gaps().get(0).text());
            }
            return run(
                            request.mirror(),
                            id,
                            found.items().stream()
                                    .flatMap(item -> item.ids().stream())
                                    .toList(),
                            access)
                    .thenApply(response -> response.with(
                            response.topics(),
                            Stream.concat(
                                            response.warnings().stream(),
                                            found.gaps().stream().map(Notice::text))
                                    .toList()));
        });
    }

    private CompletionStage<MirrorResponse> run(String mirror, String id, List<String> keptIds, Access access) {
        List<String> topics =
                keptIds.stream().map(Item::topicOf).distinct().sorted().toList();
        topics.forEach(topic -> TopicRights.require(access, topic, AclOperation.DELETE));
        return mirror.isEmpty()
                ? engine.removeUnownedFiles(keptIds)
                        .thenApply(results -> new MirrorResponse((short) 0, null, results, List.of()))
                : coordinators.run(mirror, OperationRequest.accept(id, topics, keptIds, Set.of()));
    }

    private static MirrorResponse preview(ListKeptRecordsResponse found) {
        List<TopicResult> results = new ArrayList<>();
        found.items().stream()
                .collect(Collectors.groupingBy(KeptItem::topic, TreeMap::new, Collectors.toList()))
                .forEach((topic, items) -> results.add(items.stream()
                        .map(KeptItem::obstacle)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .map(obstacle ->
                                TopicResults.invalidState(topic, StatusCode.ACCEPT_BLOCKED.of("reason", obstacle)))
                        .orElseGet(() -> TopicResults.plus(
                                TopicResults.ok(topic),
                                items.stream().map(KeptItem::toNotice).toList()))));
        return new MirrorResponse(
                (short) 0,
                null,
                results,
                found.gaps().stream().map(Notice::text).toList(),
                null,
                found.gaps());
    }
}
