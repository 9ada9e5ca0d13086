package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.CLUSTER;
import static io.kagami.protocol.acl.AclResource.CLUSTER_MIRROR;
import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Guards of the config APIs. MirrorAlteration checks the further right that a change to an ACL sync needs. */
final class ConfigGuards {

    private ConfigGuards() {}

    /** What the ACLs for a config resource are attached to. */
    private record Target(AclResource type, String name) {
        static Target of(byte resourceType, String name) {
            if (resourceType == MirrorResource.TYPE) {
                return new Target(CLUSTER_MIRROR, name);
            }
            return switch (ConfigResource.Type.forId(resourceType)) {
                case TOPIC -> new Target(TOPIC, name);
                case GROUP -> new Target(GROUP, name);
                default -> new Target(CLUSTER, AclResource.CLUSTER_NAME);
            };
        }

        Errors describeError(Call call) {
            return call.error(DESCRIBE_CONFIGS, type, name);
        }

        Errors alterError(Call call) {
            return call.error(ALTER_CONFIGS, type, name);
        }

        String denial(Call call, AclOperation operation) {
            return call.denial(operation, type, name);
        }
    }

    static CompletionStage<ApiMessage> describe(Call call) {
        List<Call.Rejected<DescribeConfigsResource>> rejected =
                Call.reject(call.body(DescribeConfigsRequestData.class).resources(), resource -> Target.of(
                                resource.resourceType(), resource.resourceName())
                        .describeError(call));
        return call.proceed(DescribeConfigsResponseData.class, response -> {
            for (Call.Rejected<DescribeConfigsResource> each : rejected) {
                byte type = each.element().resourceType();
                String name = each.element().resourceName();
                response.results()
                        .add(new DescribeConfigsResponseData.DescribeConfigsResult()
                                .setResourceType(type)
                                .setResourceName(name)
                                .setErrorCode(each.error())
                                .setErrorMessage(Target.of(type, name).denial(call, DESCRIBE_CONFIGS)));
            }
        });
    }

    static CompletionStage<ApiMessage> alterIncrementally(Call call) {
        List<Call.Rejected<IncrementalAlterConfigsRequestData.AlterConfigsResource>> rejected =
                Call.reject(call.body(IncrementalAlterConfigsRequestData.class).resources(), resource -> Target.of(
                                resource.resourceType(), resource.resourceName())
                        .alterError(call));
        return call.proceed(
                IncrementalAlterConfigsResponseData.class,
                response -> rejected.forEach(each -> {
                    byte type = each.element().resourceType();
                    String name = each.element().resourceName();
                    response.responses()
                            .add(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                    .setResourceType(type)
                                    .setResourceName(name)
                                    .setErrorCode(each.error())
                                    .setErrorMessage(Target.of(type, name).denial(call, ALTER_CONFIGS)));
                }));
    }

    static CompletionStage<ApiMessage> alter(Call call) {
        List<Call.Rejected<AlterConfigsRequestData.AlterConfigsResource>> rejected =
                Call.reject(call.body(AlterConfigsRequestData.class).resources(), resource -> Target.of(
                                resource.resourceType(), resource.resourceName())
                        .alterError(call));
        return call.proceed(
                AlterConfigsResponseData.class,
                response -> rejected.forEach(each -> {
                    byte type = each.element().resourceType();
                    String name = each.element().resourceName();
                    response.responses()
                            .add(new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                    .setResourceType(type)
                                    .setResourceName(name)
                                    .setErrorCode(each.error())
                                    .setErrorMessage(Target.of(type, name).denial(call, ALTER_CONFIGS)));
                }));
    }
}
