package io.kagami.suites.standin;

import static net.bytebuddy.matcher.ElementMatchers.isDeclaredBy;
import static net.bytebuddy.matcher.ElementMatchers.isEquals;
import static net.bytebuddy.matcher.ElementMatchers.isHashCode;
import static net.bytebuddy.matcher.ElementMatchers.isToString;
import static net.bytebuddy.matcher.ElementMatchers.not;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.description.modifier.Visibility;
import net.bytebuddy.dynamic.scaffold.subclass.ConstructorStrategy;
import net.bytebuddy.implementation.InvocationHandlerAdapter;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.authorizer.Authorizer;
import org.objenesis.ObjenesisHelper;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An object inside a server. What Kafka's test helpers poll there is answered by requests to the node, and any other call ends the test as {@link Inside}.
 *
 * @param partition null unless it is a partition or its log
 */
record Part(Node node, String name, TopicPartition partition) implements InvocationHandler {
    private static final Map<Class<?>, Class<?>> SUBCLASSES = new ConcurrentHashMap<>();

    /** Kafka 3.9 wants this class, and 4.4 any map. */
    private static final Properties OFFSETS_TOPIC_CONFIGS = Utils.mkProperties(
            Map.of("cleanup.policy", "compact", "compression.type", "producer", "segment.bytes", "104857600"));

    Part(Node node, String name) {
        this(node, name, null);
    }

    <T> T as(Class<T> type) {
        if (Modifier.isFinal(type.getModifiers()) || type.getName().matches("(java|scala)\\..*")) {
            throw new Inside(name);
        }
        Class<?> subclass = SUBCLASSES.computeIfAbsent(type, Part::subclass);
        Object instance = ObjenesisHelper.newInstance(subclass);
        try {
            subclass.getField("handler").set(instance, this);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(subclass.getName(), e);
        }
        return type.cast(instance);
    }

    static Option<Plugin<Authorizer>> authorizer(Node node) {
        return Option.apply(
                node.hasAuthorizer()
                        ? Plugin.wrapInstance(new Part(node, "authorizer").as(Authorizer.class), null, "")
                        : null);
    }

    private static Class<?> subclass(Class<?> type) {
        return new ByteBuddy()
                .subclass(type, ConstructorStrategy.Default.NO_CONSTRUCTORS)
                .defineField("handler", InvocationHandler.class, Visibility.PUBLIC)
                .method(not(isDeclaredBy(Object.class)
                        .or(isToString())
                        .or(isHashCode())
                        .or(isEquals())))
                .intercept(InvocationHandlerAdapter.toField("handler"))
                .make()
                .load(Part.class.getClassLoader())
                .getLoaded();
    }

    @Override
    public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
        if (method.getName().contains("$default$") && method.getReturnType() == boolean.class) {
            return false;
        }
        return switch (name) {
            case "metadataCache" -> {
                try {
                    yield method.invoke(new MetadataView(node).cache(method, arguments), arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            }
            case "authorizer" -> new AclView(node.probe()).answer(method.getName(), arguments);
            default -> partition == null ? ofServer(method, arguments) : ofPartition(method);
        };
    }

    private Object ofServer(Method method, Object[] arguments) throws ReflectiveOperationException {
        String path = name + "." + method.getName();
        return switch (path) {
            case "socketServer.boundPort" -> node.port((ListenerName) arguments[0]);
            // A node's start returns only when it is ready.
            case "controller.waitForReadyBrokers", "lifecycleManager.initialUnfenceFuture" ->
                CompletableFuture.completedFuture(null);
            case "controller.isActive" ->
                node.isRunning() && node.probe().quorum().leaderId() == node.id();
            case "controller.findAllTopicIds" -> CompletableFuture.completedFuture(new MetadataView(node).topicIds());
            case "controller.findTopicIds" ->
                CompletableFuture.completedFuture(new MetadataView(node).findTopicIds(arguments[1]));
            case "groupCoordinator.groupMetadataTopicConfigs" -> OFFSETS_TOPIC_CONFIGS;
            case "dataPlaneRequestProcessor.authorizerPlugin", "controllerApis.authorizerPlugin" -> authorizer(node);
            case "dataPlaneRequestProcessor.brokerId" -> node.id();
            case "dataPlaneRequestProcessor.isConsumerGroupProtocolEnabled" ->
                node.config("group.coordinator.rebalance.protocols", "consumer").contains("consumer");
            case "replicaManager.metadataCache",
                    "dataPlaneRequestProcessor.metadataCache",
                    "replicaManager.logManager",
                    "raftManager.replicatedLog",
                    "raftManager.raftLog" -> new Part(node, method.getName()).as(method.getReturnType());
            case "raftLog.endOffset", "replicatedLog.endOffset" ->
                method.getReturnType()
                        .getConstructor(long.class)
                        .newInstance(node.probe().quorum().highWatermark());
            case "loader.lastAppliedOffset" -> fetchedMetadata() - 1;
            // The helpers search these for the files of a deleted topic, whose names are Kafka's own.
            case "logManager.liveLogDirs" ->
                Release.IS_LATEST
                        ? List.of()
                        : CollectionConverters.asScala(List.of()).toList();
            case "replicaManager.onlinePartition" -> replica(method, "partition", (TopicPartition) arguments[0]);
            case "replicaManager.localLog", "replicaManager.getLog", "logManager.getLog" ->
                replica(method, "log", (TopicPartition) arguments[0]);
            case "replicaManager.localLogOrException" ->
                new Part(node, "log", (TopicPartition) arguments[0]).as(method.getReturnType());
            case "replicaManager.getPartitionOrException" ->
                new Part(node, "partition", (TopicPartition) arguments[0]).as(method.getReturnType());
            default -> throw new Inside(path);
        };
    }

    private Object ofPartition(Method method) {
        String path = name + "." + method.getName();
        Optional<MetadataResponsePartition> state = node.probe().partition(partition);
        Optional<Integer> leader =
                state.map(MetadataResponsePartition::leaderId).filter(id -> id >= 0);
        Optional<Integer> leading = leader.filter(id -> id == node.id());
        return switch (path) {
            case "partition.leaderReplicaIdOpt" -> optional(method, leader);
            case "partition.leaderIdIfLocal" -> optional(method, leading);
            case "partition.isLeader" -> leading.isPresent();
            case "partition.getLeaderEpoch" -> state.orElseThrow().leaderEpoch();
            case "partition.localLogOrException" -> new Part(node, "log", partition).as(method.getReturnType());
            case "partition.log" -> replica(method, "log", partition);
            case "partition.leaderLogIfLocal" ->
                leading.isPresent() ? replica(method, "log", partition) : optional(method, leading);
            case "log.logStartOffset" -> ownOffset(ListOffsetsRequest.EARLIEST_TIMESTAMP);
            case "log.logEndOffset" -> ownOffset(ListOffsetsRequest.LATEST_TIMESTAMP);
            case "log.highWatermark" -> leadersEnd(leader, IsolationLevel.READ_UNCOMMITTED);
            case "log.lastStableOffset" -> leadersEnd(leader, IsolationLevel.READ_COMMITTED);
            default -> throw new Inside(path);
        };
    }

    /** Whether it has applied them cannot be asked, but that follows within moments. */
    private long fetchedMetadata() {
        var quorum = node.probe().quorum();
        return Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
                .filter(replica -> replica.replicaId() == node.id())
                .mapToLong(replica -> replica.logEndOffset())
                .max()
                .orElse(0);
    }

    private long ownOffset(long timestamp) {
        return node.probe()
                .offset(partition, timestamp, ListOffsetsRequest.DEBUGGING_REPLICA_ID, IsolationLevel.READ_UNCOMMITTED);
    }

    /** A follower does not tell its own. */
    private long leadersEnd(Optional<Integer> leader, IsolationLevel isolation) {
        return node.brokers()
                .filter(broker -> leader.equals(Optional.of(broker.id())))
                .findAny()
                .orElse(node)
                .probe()
                .offset(
                        partition,
                        ListOffsetsRequest.LATEST_TIMESTAMP,
                        ListOffsetsRequest.CONSUMER_REPLICA_ID,
                        isolation);
    }

    /** Empty unless this node runs and has a replica. */
    private Object replica(Method method, String part, TopicPartition wanted) {
        Class<?> type = (Class<?>) ((ParameterizedType) method.getGenericReturnType()).getActualTypeArguments()[0];
        return optional(
                method,
                Optional.of(node)
                        .filter(Node::isRunning)
                        .flatMap(running -> running.probe().partition(wanted))
                        .filter(state -> state.replicaNodes().contains(node.id()))
                        .map(state -> new Part(node, part, wanted).as(type)));
    }

    /** Kafka's classes return Java's in some places, and Scala's in others. */
    private static Object optional(Method method, Optional<?> value) {
        return method.getReturnType() == Optional.class ? value : Option.apply(value.orElse(null));
    }
}
