package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What each kind of listener serves. The client has every right until the first ACL exists. */
class ListenerRulesTest {
    private static final short DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED.code();

    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private Broker broker;
    private RawClient apps;
    private RawClient brokers;
    private RawClient controller;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        int port = TestPorts.reserve(1).get(0);
        List<String> lines = List.of(
                "log.dirs=" + dir,
                "listeners=APPS://127.0.0.1:0,BROKERS://127.0.0.1:0,CONTROLLER://127.0.0.1:" + port,
                "listener.security.protocol.map=APPS:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "controller.listener.names=CONTROLLER",
                "inter.broker.listener.name=brokers",
                "metrics.listener=",
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found=true");
        broker = Broker.start(
                BrokerConfigReader.parse(lines, "server"), InstantSource.system(), (what, cause) -> fatal.set(cause));
        apps = new RawClient(broker.addresses().get("APPS"));
        brokers = new RawClient(broker.addresses().get("BROKERS"));
        controller = new RawClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    @AfterEach
    void stop() throws IOException {
        apps.close();
        brokers.close();
        controller.close();
        broker.close();
        assertThat(fatal.get()).isNull();
    }

    private void allowOnlyOnCluster(AclOperation operation) throws IOException {
        CreateAclsRequestData request = new CreateAclsRequestData()
                .setCreations(List.of(new AclCreation()
                        .setResourceType(ResourceType.CLUSTER.code())
                        .setResourceName(Resource.CLUSTER_NAME)
                        .setResourcePatternType(PatternType.LITERAL.code())
                        .setPrincipal("User:ANONYMOUS")
                        .setHost("*")
                        .setOperation(operation.code())
                        .setPermissionType(AclPermissionType.ALLOW.code())));
        CreateAclsResponseData response = (CreateAclsResponseData) apps.call(ApiKeys.CREATE_ACLS, 3, request);
        assertThat(response.results().get(0).errorCode()).isZero();
    }

    private static <R> R call(RawClient client, PrivateApi api, Body body, Class<R> type) throws IOException {
        return type.cast(((PrivateMessage) client.call(0, PrivateMessages.request(api, body))).body());
    }

    private short errorOfNodeCalls(RawClient client) throws IOException {
        client.call(
                ApiKeys.API_VERSIONS,
                5,
                new ApiVersionsRequestData()
                        .setClientSoftwareName("kagami-broker")
                        .setClientSoftwareVersion("1")
                        .setClusterId(broker.cluster().image().clusterId())
                        .setNodeId(broker.cluster().nodeId()));
        Body none = new NodeMessagesRequest(null, (short) 0, List.of());
        return call(client, PrivateApi.NODE_CALLS, none, NodeMessagesResponse.class)
                .errorCode();
    }

    @Test
    void requestsBetweenBrokersAreServedOnTheInterBrokerListenerOnly() throws IOException {
        allowOnlyOnCluster(AclOperation.CLUSTER_ACTION);
        assertThat(errorOfNodeCalls(apps)).isEqualTo(DENIED);
        assertThat(errorOfNodeCalls(brokers)).isNotEqualTo(DENIED);
    }

    private DescribeClusterResponseData describeControllers() throws IOException {
        return (DescribeClusterResponseData) controller.call(
                ApiKeys.DESCRIBE_CLUSTER, 1, new DescribeClusterRequestData().setEndpointType((byte) 2));
    }

    @Test
    void theControllerListenerChecksKafkasRights() throws IOException {
        assertThat(describeControllers().brokers()).hasSize(1);
        allowOnlyOnCluster(AclOperation.DESCRIBE);
        DescribeClusterResponseData denied = describeControllers();
        assertThat(denied.errorCode()).isEqualTo(DENIED);
        assertThat(denied.brokers()).isEmpty();
        assertThat(denied.clusterId()).isEmpty();
        assertThat(((DescribeQuorumResponseData)
                                controller.call(ApiKeys.DESCRIBE_QUORUM, 2, new DescribeQuorumRequestData()))
                        .errorCode())
                .isZero();
        assertThat(((RemoveRaftVoterResponseData)
                                controller.call(ApiKeys.REMOVE_RAFT_VOTER, 0, new RemoveRaftVoterRequestData()))
                        .errorCode())
                .isEqualTo(DENIED);
    }

    @Test
    void theControllerListenerServesAclsOnlyToThoseWhoMayChangeThem() throws IOException {
        DeleteAclsRequestData all = new DeleteAclsRequestData()
                .setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(AclBindingFilter.ANY)));
        allowOnlyOnCluster(AclOperation.ALTER);
        assertThat(((DeleteAclsResponseData) controller.call(ApiKeys.DELETE_ACLS, 3, all))
                        .filterResults()
                        .getFirst()
                        .matchingAcls())
                .hasSize(1);

        allowOnlyOnCluster(AclOperation.DESCRIBE);
        assertThat(((DeleteAclsResponseData) controller.call(ApiKeys.DELETE_ACLS, 3, all))
                        .filterResults()
                        .getFirst()
                        .errorCode())
                .isEqualTo(DENIED);
    }

    private Errors set(String node, String key, String value) throws IOException {
        AlterConfigsResource resource = new AlterConfigsResource()
                .setResourceType(ConfigResource.Type.BROKER.id())
                .setResourceName(node);
        resource.configs().add(new AlterableConfig().setName(key).setValue(value));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return Errors.forCode(
                ((IncrementalAlterConfigsResponseData) apps.call(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request))
                        .responses()
                        .get(0)
                        .errorCode());
    }

    @Test
    void aDynamicConfigThatNoListenerWouldApplyIsRefused() throws IOException {
        for (String node : List.of("", "1")) {
            for (String key : List.of(
                    "apps.max.connections",
                    "APPS.max.connection.creation.rate",
                    "apps.num.network.threads",
                    "apps.connections.max.reauth.ms",
                    "apps.ssl.client.auth",
                    "unknown.plain.sasl.jaas.config")) {
                assertThat(set(node, "listener.name." + key, "5")).as(key).isEqualTo(Errors.INVALID_REQUEST);
            }
            assertThat(set(node, "max.connections", "50")).isEqualTo(Errors.NONE);
        }
    }

    @Test
    void theControllerListenerEndsAConnectionThatSendsARequestForBrokers() throws IOException {
        controller.send(ApiKeys.METADATA, 12, new MetadataRequestData());

        assertThat(controller.closedByPeer()).isTrue();
    }
}
