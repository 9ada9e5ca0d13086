package io.kagami.sim.source;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.resource.ResourceType;

/** The responses of one target broker to all requests but Fetch, Produce and WriteTxnMarkers. */
record TargetApis(Source source, Target target, int self) {
    private static final byte DELETE_CONFIG = 1;

    ApiMessage respond(ApiMessage request) {
        return switch (ApiKeys.forId(request.apiKey())) {
            case METADATA -> metadata((MetadataRequestData) request);
            case LIST_OFFSETS -> offsets((ListOffsetsRequestData) request);
            case DESCRIBE_CONFIGS -> configs(request);
            case INIT_PRODUCER_ID -> new InitProducerIdResponseData().setProducerId(target.newProducerId());
            case DESCRIBE_PRODUCERS -> producers((DescribeProducersRequestData) request);
            case DESCRIBE_TRANSACTIONS ->
                new DescribeTransactionsResponseData()
                        .setTransactionStates(((DescribeTransactionsRequestData) request)
                                .transactionalIds().stream()
                                        .map(this::transaction)
                                        .toList());
            case CREATE_TOPICS -> create((CreateTopicsRequestData) request);
            case CREATE_PARTITIONS -> grow((CreatePartitionsRequestData) request);
            case DELETE_TOPICS -> delete((DeleteTopicsRequestData) request);
            case INCREMENTAL_ALTER_CONFIGS -> alter((IncrementalAlterConfigsRequestData) request);
            case DELETE_RECORDS -> trim((DeleteRecordsRequestData) request);
            case DESCRIBE_LOG_DIRS -> sizes();
            case DESCRIBE_GROUPS ->
                source.groups.describe(
                        self, (DescribeGroupsRequestData) request, target.operations(ResourceType.GROUP));
            case CREATE_ACLS -> createAcls((CreateAclsRequestData) request);
            case DESCRIBE_CLUSTER ->
                new DescribeClusterResponseData()
                        .setClusterAuthorizedOperations(target.operations(ResourceType.CLUSTER));
            case HEARTBEAT ->
                new HeartbeatResponseData()
                        .setErrorCode((target.allows(ResourceType.GROUP, AclOperation.READ)
                                        ? Errors.UNKNOWN_MEMBER_ID
                                        : Errors.GROUP_AUTHORIZATION_FAILED)
                                .code());
            case OFFSET_COMMIT ->
                source.groups.store(
                        self, (OffsetCommitRequestData) request, target.allows(ResourceType.GROUP, AclOperation.READ));
            default -> asSource(request);
        };
    }

    /** They are only listed, and decide nothing. */
    private ApiMessage createAcls(CreateAclsRequestData request) {
        var body = new CreateAclsResponseData();
        for (var acl : request.creations()) {
            source.acls
                    .resources()
                    .add(new DescribeAclsResponseData.DescribeAclsResource()
                            .setResourceType(acl.resourceType())
                            .setResourceName(acl.resourceName())
                            .setPatternType(acl.resourcePatternType())
                            .setAcls(List.of(new DescribeAclsResponseData.AclDescription()
                                    .setPrincipal(acl.principal())
                                    .setHost(acl.host())
                                    .setOperation(acl.operation())
                                    .setPermissionType(acl.permissionType()))));
            body.results().add(new CreateAclsResponseData.AclCreationResult());
        }
        return body;
    }

    private ApiMessage asSource(ApiMessage request) {
        return new SourceApis(source, self).respond(request);
    }

    private Errors refusal(String topic, AclOperation operation) {
        if (!target.allows(ResourceType.TOPIC, operation)) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        if (operation == AclOperation.CREATE) {
            return source.topics.containsKey(topic) ? Errors.TOPIC_ALREADY_EXISTS : Errors.NONE;
        }
        return source.topics.containsKey(topic) ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    private ApiMessage metadata(MetadataRequestData request) {
        var body = (MetadataResponseData) asSource(request);
        for (var topic : body.topics()) {
            Source.Topic found = source.topics.get(topic.name());
            int replicas = found == null || found.replicas == 0 ? source.nodes.size() : found.replicas;
            for (var partition : topic.partitions()) {
                List<Integer> brokers = IntStream.concat(
                                IntStream.of(partition.leaderId()).filter(id -> id > 0),
                                IntStream.rangeClosed(1, replicas))
                        .distinct()
                        .limit(replicas)
                        .sorted()
                        .boxed()
                        .toList();
                partition.setReplicaNodes(brokers).setIsrNodes(brokers);
            }
            if (request.includeTopicAuthorizedOperations()) {
                topic.setTopicAuthorizedOperations(target.operations(ResourceType.TOPIC));
            }
        }
        return body;
    }

    /** A follower responds to the debugging replica id too, with its own log end. */
    private ApiMessage offsets(ListOffsetsRequestData request) {
        var body = new ListOffsetsResponseData();
        boolean debugging = request.replicaId() == ListOffsetsRequest.DEBUGGING_REPLICA_ID;
        for (var topic : request.topics()) {
            var results = new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(topic.name());
            body.topics().add(results);
            for (var row : topic.partitions()) {
                var result = new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                        .setPartitionIndex(row.partitionIndex());
                results.partitions().add(result);
                SourceLog log = target.find(topic.name(), row.partitionIndex());
                Errors error = SourceApis.leaderError(log, self, row.currentLeaderEpoch());
                if (error != Errors.NONE && !(debugging && error == Errors.NOT_LEADER_OR_FOLLOWER)) {
                    result.setErrorCode(error.code());
                } else if (row.timestamp() != ListOffsetsRequest.LATEST_TIMESTAMP) {
                    result.setOffset(log.committedOffset(row.timestamp()));
                } else if (debugging) {
                    result.setOffset(log.leader == self ? log.end : log.shown()).setLeaderEpoch(log.epoch);
                } else if (log.shown() < log.epochStarts.get(log.epoch)) {
                    result.setErrorCode(Errors.OFFSET_NOT_AVAILABLE.code());
                } else {
                    result.setOffset(
                                    request.isolationLevel() == IsolationLevel.READ_COMMITTED.id()
                                            ? log.committedOffset(row.timestamp())
                                            : log.shown())
                            .setLeaderEpoch(log.epoch);
                }
            }
        }
        return body;
    }

    private ApiMessage configs(ApiMessage request) {
        var body = (DescribeConfigsResponseData) asSource(request);
        for (var result : body.results()) {
            if (result.resourceType() == ConfigResource.Type.TOPIC.id()) {
                result.setErrorCode(refusal(result.resourceName(), AclOperation.DESCRIBE_CONFIGS)
                        .code());
            } else if (result.resourceType() == ConfigResource.Type.GROUP.id()) {
                continue;
            } else if (target.allows(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS)) {
                Map<String, String> values = new TreeMap<>(target.cleaners.brokerConfigs());
                values.put("producer.id.expiration.ms", Long.toString(Target.PRODUCER_EXPIRATION_MS));
                result.setConfigs(values.entrySet().stream()
                        .map(each -> new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                                .setName(each.getKey())
                                .setValue(each.getValue()))
                        .toList());
            } else {
                result.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            }
            if (result.errorCode() != 0) {
                result.setConfigs(List.of());
            }
        }
        return body;
    }

    private TransactionState transaction(String id) {
        boolean allowed = target.allows(ResourceType.TRANSACTIONAL_ID, AclOperation.DESCRIBE);
        Errors error = allowed ? Errors.TRANSACTIONAL_ID_NOT_FOUND : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        return allowed && target.transactions.containsKey(id)
                ? target.transactions.get(id)
                : new TransactionState().setTransactionalId(id).setErrorCode(error.code());
    }

    /** Every replica responds. */
    private ApiMessage producers(DescribeProducersRequestData request) {
        var body = new DescribeProducersResponseData();
        for (var topic : request.topics()) {
            var results = new DescribeProducersResponseData.TopicResponse().setName(topic.name());
            body.topics().add(results);
            for (int index : topic.partitionIndexes()) {
                SourceLog log = target.find(topic.name(), index);
                Errors error =
                        log == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : refusal(topic.name(), AclOperation.READ);
                var result = new DescribeProducersResponseData.PartitionResponse()
                        .setPartitionIndex(index)
                        .setErrorCode(error.code());
                if (error == Errors.NONE) {
                    result.setActiveProducers((log.leader == self
                                    ? target.log(log).producers()
                                    : target.log(log).producersOfFollower())
                            .describe());
                }
                results.partitions().add(result);
            }
        }
        return body;
    }

    private ApiMessage create(CreateTopicsRequestData request) {
        var body = new CreateTopicsResponseData();
        for (var topic : request.topics()) {
            Map<String, String> overrides = new TreeMap<>();
            topic.configs().forEach(config -> overrides.put(config.name(), config.value()));
            Errors error = isValid(overrides) ? refusal(topic.name(), AclOperation.CREATE) : Errors.INVALID_CONFIG;
            var result = new CreateTopicsResponseData.CreatableTopicResult()
                    .setName(topic.name())
                    .setErrorCode(error.code());
            body.topics().add(result);
            if (error != Errors.NONE) {
                continue;
            }
            int replicas = topic.replicationFactor() > 0 ? topic.replicationFactor() : target.defaultReplicas;
            result.setNumPartitions(topic.numPartitions()).setReplicationFactor((short) replicas);
            source.defaults.forEach((key, value) -> result.configs()
                    .add(new CreateTopicsResponseData.CreatableTopicConfigs()
                            .setName(key)
                            .setValue(overrides.getOrDefault(key, value))
                            .setConfigSource((byte) (overrides.containsKey(key) ? 1 : 4))));
            if (!request.validateOnly()) {
                source.env.note(topic.name() + " is created with " + overrides);
                result.setTopicId(source.create(topic.name(), topic.numPartitions()).id);
                source.topics.get(topic.name()).replicas = replicas;
                source.configs.put(topic.name(), overrides);
            }
        }
        return body;
    }

    private boolean isValid(Map<String, String> overrides) {
        ToLongFunction<String> value = key -> Long.parseLong(overrides.getOrDefault(key, source.defaults.get(key)));
        return source.defaults.keySet().containsAll(overrides.keySet())
                && target.policy.test(overrides)
                && value.applyAsLong("min.compaction.lag.ms") <= value.applyAsLong("max.compaction.lag.ms");
    }

    private ApiMessage grow(CreatePartitionsRequestData request) {
        var body = new CreatePartitionsResponseData();
        for (var topic : request.topics()) {
            Errors error = refusal(topic.name(), AclOperation.ALTER);
            if (error == Errors.NONE
                    && topic.count() <= source.logs(topic.name()).size()) {
                error = Errors.INVALID_PARTITIONS;
            }
            while (error == Errors.NONE
                    && !request.validateOnly()
                    && source.logs(topic.name()).size() < topic.count()) {
                source.addPartition(topic.name(), source.topics.get(topic.name()));
            }
            body.results()
                    .add(new CreatePartitionsResponseData.CreatePartitionsTopicResult()
                            .setName(topic.name())
                            .setErrorCode(error.code()));
        }
        return body;
    }

    private ApiMessage delete(DeleteTopicsRequestData request) {
        var body = new DeleteTopicsResponseData();
        request.topicNames().forEach(name -> body.responses().add(delete(name)));
        for (var row : request.topics()) {
            Optional<String> name = Optional.ofNullable(row.name())
                    .or(() -> source.topics.values().stream()
                            .filter(topic -> topic.id.equals(row.topicId()))
                            .map(topic -> topic.name)
                            .findAny());
            body.responses()
                    .add(name.map(this::delete)
                            .orElseGet(() -> new DeletableTopicResult().setErrorCode(Errors.UNKNOWN_TOPIC_ID.code()))
                            .setTopicId(row.topicId()));
        }
        return body;
    }

    private DeletableTopicResult delete(String name) {
        Errors error = refusal(name, AclOperation.DELETE);
        if (error == Errors.NONE) {
            source.delete(name);
        }
        return new DeletableTopicResult().setName(name).setErrorCode(error.code());
    }

    private ApiMessage alter(IncrementalAlterConfigsRequestData request) {
        var body = new IncrementalAlterConfigsResponseData();
        for (var resource : request.resources()) {
            String name = resource.resourceName();
            boolean group = resource.resourceType() == ConfigResource.Type.GROUP.id();
            Map<String, Map<String, String>> stored = group ? source.groups.configs : source.configs;
            Map<String, String> overrides = new TreeMap<>(stored.getOrDefault(name, Map.of()));
            resource.configs()
                    .forEach(config -> overrides.compute(
                            config.name(),
                            (key, before) -> config.configOperation() == DELETE_CONFIG ? null : config.value()));
            Errors error = group
                    ? groupRefusal(overrides)
                    : isValid(overrides) ? refusal(name, AclOperation.ALTER_CONFIGS) : Errors.INVALID_CONFIG;
            if (error == Errors.NONE && !request.validateOnly()) {
                source.env.note(name + " has " + overrides);
                if (!group) {
                    target.onAlter(name);
                }
                stored.put(name, overrides);
            }
            body.responses()
                    .add(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                            .setResourceType(resource.resourceType())
                            .setResourceName(name)
                            .setErrorCode(error.code()));
        }
        return body;
    }

    private Errors groupRefusal(Map<String, String> overrides) {
        if (!target.allows(ResourceType.GROUP, AclOperation.ALTER_CONFIGS)) {
            return Errors.GROUP_AUTHORIZATION_FAILED;
        }
        return overrides.keySet().stream().anyMatch(source.groups.unknownKeys::contains)
                ? Errors.INVALID_CONFIG
                : Errors.NONE;
    }

    private ApiMessage trim(DeleteRecordsRequestData request) {
        var body = new DeleteRecordsResponseData();
        for (var topic : request.topics()) {
            var results = new DeleteRecordsResponseData.DeleteRecordsTopicResult().setName(topic.name());
            body.topics().add(results);
            for (var row : topic.partitions()) {
                SourceLog log = target.find(topic.name(), row.partitionIndex());
                Errors error = target.allows(ResourceType.TOPIC, AclOperation.DELETE)
                        ? SourceApis.leaderError(log, self, -1)
                        : Errors.TOPIC_AUTHORIZATION_FAILED;
                if (error == Errors.NONE
                        && !target.configs(topic.name()).get("cleanup.policy").contains("delete")) {
                    error = Errors.POLICY_VIOLATION;
                } else if (error == Errors.NONE && row.offset() > log.shown()) {
                    error = Errors.OFFSET_OUT_OF_RANGE;
                } else if (error == Errors.NONE) {
                    log.trim(row.offset() < 0 ? log.shown() : row.offset());
                    log.trimEpochs();
                }
                results.partitions()
                        .add(new DeleteRecordsResponseData.DeleteRecordsPartitionResult()
                                .setPartitionIndex(row.partitionIndex())
                                .setErrorCode(error.code())
                                .setLowWatermark(error == Errors.NONE ? log.start : -1));
            }
        }
        return body;
    }

    private ApiMessage sizes() {
        var directory = new DescribeLogDirsResponseData.DescribeLogDirsResult();
        source.topics.forEach((name, topic) -> {
            var row = new DescribeLogDirsResponseData.DescribeLogDirsTopic().setName(name);
            topic.partitions.forEach(log -> row.partitions()
                    .add(new DescribeLogDirsResponseData.DescribeLogDirsPartition()
                            .setPartitionIndex(row.partitions().size())
                            .setPartitionSize(log.history.tailMap(log.start).values().stream()
                                    .mapToLong(batch -> batch.bytes().length)
                                    .sum())));
            directory.topics().add(row);
        });
        return new DescribeLogDirsResponseData().setResults(List.of(directory));
    }
}
