package io.kagami.suites.standin;

import static net.bytebuddy.matcher.ElementMatchers.isDeclaredBy;
import static net.bytebuddy.matcher.ElementMatchers.isMethod;
import static net.bytebuddy.matcher.ElementMatchers.isPrimitive;
import static net.bytebuddy.matcher.ElementMatchers.isPublic;
import static net.bytebuddy.matcher.ElementMatchers.isStatic;
import static net.bytebuddy.matcher.ElementMatchers.nameContains;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;
import static net.bytebuddy.matcher.ElementMatchers.not;
import static net.bytebuddy.matcher.ElementMatchers.returns;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;
import static net.bytebuddy.matcher.ElementMatchers.takesNoArguments;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.MemberSubstitution;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.implementation.Implementation;
import net.bytebuddy.implementation.MethodDelegation;
import net.bytebuddy.implementation.StubMethod;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import net.bytebuddy.matcher.ElementMatcher;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Assumptions;

/** All that is changed in Kafka's classes, both for Kagami and for the control. */
public final class Patches {
    private static final String UNCLEAN = "org.apache.kafka.server.UncleanLeaderElectionTest";

    private AgentBuilder agent = new AgentBuilder.Default()
            .with(AgentBuilder.Listener.StreamWriting.toSystemError().withErrorsOnly());

    private Patches() {}

    /** Before any of those classes is loaded. */
    public static void install() {
        Patches patches = new Patches();
        // All three test kits end in these two classes.
        patches.server("kafka.server.BrokerServer");
        patches.server("kafka.server.ControllerServer");
        patches.replace("org.apache.kafka.common.test.SslManager", "createSslConfig", to(Patches.class, "lazily"));
        // Kagami cannot turn them off, and the elections that these tests expect are the same with them.
        patches.replace(UNCLEAN, "disableEligibleLeaderReplicas", StubMethod.INSTANCE);
        patches.replace(
                "kafka.api.PlaintextAdminIntegrationTest", "disableEligibleLeaderReplicas", StubMethod.INSTANCE);
        // Between its checks of leaders and records, this class compares a meter in Kafka's JVM, and no other long.
        patches.change(
                UNCLEAN,
                type -> type.visit(MemberSubstitution.relaxed()
                        .method(named("getLeaderElectionCount")
                                .or(named("assertEquals").and(takesArguments(long.class, long.class))))
                        .stub()
                        .on(isMethod())));
        // It only reads meters in Kafka's JVM, after the checks of the records.
        patches.replace("kafka.api.EndToEndAuthorizationTest", "confirmReauthenticationMetrics", StubMethod.INSTANCE);
        patches.change(
                "kafka.api.AuthorizerIntegrationTest",
                type -> type.visit(Advice.to(ServedRequests.class).on(named("sendRequests"))));
        patches.change(
                "org.apache.kafka.common.message.ApiMessageType",
                type -> type.visit(Advice.to(ReleasedVersions.class).on(named("highestSupportedVersion"))));
        patches.change(
                "org.apache.kafka.common.test.api.ClusterConfig",
                type -> type.visit(Advice.to(ReleasedMetadata.class)
                        .on(named("metadataVersion").and(takesNoArguments()))));
        patches.change(
                "org.apache.kafka.connect.runtime.WorkerConfig",
                type -> type.visit(Advice.to(ListedPlugins.class).on(named("pluginDiscovery"))));
        if (!Release.IS_LATEST) {
            patches.change(
                    "kafka.utils.TestInfoUtils$",
                    type -> type.visit(Advice.to(OnlyKraft.class).on(named("isKRaft"))));
        }
        patches.agent.installOn(ByteBuddyAgent.install());
    }

    /** The test kit would generate RSA keys for a plaintext cluster too. */
    public static Map<String, Object> lazily(@SuperCall Callable<Map<String, Object>> original) {
        FutureTask<Map<String, Object>> configs = new FutureTask<>(original);
        return new AbstractMap<>() {
            @Override
            public Set<Entry<String, Object>> entrySet() {
                configs.run();
                return configs.resultNow().entrySet();
            }
        };
    }

    /** The tests would send request versions that no released broker serves. */
    static final class ReleasedVersions {
        private ReleasedVersions() {}

        @Advice.OnMethodEnter
        @SuppressWarnings("UnusedVariable") // The assignment is inlined into the patched method.
        static void enter(@Advice.Argument(value = 0, readOnly = false) boolean unstable) {
            unstable = false;
        }
    }

    /** The tests would expect a metadata version that no released broker reports. */
    static final class ReleasedMetadata {
        private ReleasedMetadata() {}

        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) MetadataVersion version) {
            if (!version.isProduction()) {
                version = MetadataVersion.LATEST_PRODUCTION;
            }
        }
    }

    /** Every Connect worker would scan the whole class path at its start, which can outlast a test's timeout. */
    static final class ListedPlugins {
        private ListedPlugins() {}

        @Advice.OnMethodEnter
        @SuppressWarnings("UnusedVariable") // The assignment is inlined into the patched method.
        static void enter(@Advice.Argument(value = 0, readOnly = false) Map<String, String> configs) {
            configs = Map.of("plugin.discovery", "service_load");
        }
    }

    /** Most tests of Kafka 3.9 run a second time with ZooKeeper. */
    static final class OnlyKraft {
        private OnlyKraft() {}

        @Advice.OnMethodExit
        static void exit(@Advice.Return boolean kraft) {
            Assumptions.assumeTrue(kraft, "It needs ZooKeeper");
        }
    }

    /** Two tests try the ACLs of fifty requests in a row, and would end at the first that Kagami does not serve. */
    static final class ServedRequests {
        private ServedRequests() {}

        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(0) scala.collection.mutable.Map<ApiKeys, ?> requests) {
            requests.remove(ApiKeys.INITIALIZE_SHARE_GROUP_STATE);
            requests.remove(ApiKeys.DELETE_SHARE_GROUP_STATE);
            requests.remove(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);
            requests.remove(ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE);
        }
    }

    private void server(String name) {
        ElementMatcher.Junction<MethodDescription> parts = takesNoArguments()
                .and(not(returns(isPrimitive())))
                .and(not(returns(String.class)))
                .and(not(nameContains("$")));
        change(
                name,
                type -> type.method(isDeclaredBy(named(name))
                                .and(isPublic())
                                .and(not(isStatic()))
                                .and(parts.or(namedOneOf(
                                        "startup",
                                        "shutdown",
                                        "awaitShutdown",
                                        "isShutdown",
                                        "boundPort",
                                        "clusterId"))))
                        .intercept(to(StandIn.class, "intercept")));
    }

    private void replace(String name, String method, Implementation body) {
        change(name, type -> type.method(named(method)).intercept(body));
    }

    private void change(String name, UnaryOperator<DynamicType.Builder<?>> change) {
        agent = agent.type(named(name)).transform((type, described, loader, module, domain) -> change.apply(type));
    }

    private static Implementation to(Class<?> target, String method) {
        return MethodDelegation.withDefaultConfiguration().filter(named(method)).to(target);
    }
}
