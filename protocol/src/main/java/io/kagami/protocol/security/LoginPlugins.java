package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the SASL server callback handlers and principal builders that a server file names. Whatever they throw in a login becomes a {@link PluginFailure}. */
public final class LoginPlugins {
    public static final String PATH = "sasl.plugin.path";
    public static final String HANDLER = "sasl.server.callback.handler.class";
    public static final String BUILDER = "principal.builder.class";

    private static final Logger LOG = LoggerFactory.getLogger(LoginPlugins.class);
    private static final long START_TIMEOUT_SECONDS = 30;
    private static final long CLOSE_TIMEOUT_SECONDS = 2;

    private final SecurityPolicy policy;
    private final int nodeId;
    private final Map<String, String> ownConfigs;

    /** @param ownConfigs keys that only the plug-ins know; their values may be secret */
    public LoginPlugins(List<Path> path, int nodeId, Map<String, String> ownConfigs) {
        this.policy = SecurityPolicy.ofListeners(path);
        this.nodeId = nodeId;
        this.ownConfigs = ownConfigs;
    }

    /** Whether a class is named, and is not one of Kafka's whose behavior is built in. */
    public static boolean isPlugin(String className) {
        return !className.isEmpty()
                && !className.matches("org\\.apache\\.kafka\\..*\\.(Default(SslEngineFactory|KafkaPrincipalBuilder)"
                        + "|(OAuthBearerValidator|PlainServer)CallbackHandler|(Broker|Default)JwtValidator)");
    }

    /** The context class loader for threads that call a plug-in. */
    public ClassLoader classLoader() {
        return policy.plugins();
    }

    /**
     * A mechanism whose credentials the named handler verifies. As in Kafka, all its logins share one instance.
     *
     * @param configs the listener's keys for this mechanism, without their prefix
     * @throws SecurityFault if the handler cannot be loaded or configured
     */
    public ServerMechanism mechanism(
            String name, String handlerClass, Map<String, String> configs, ScramCredentials.Store credentials) {
        Class<? extends AuthenticateCallbackHandler> type =
                load(HANDLER, handlerClass, AuthenticateCallbackHandler.class);
        Map<String, String> complete =
                new HashMap<>(name.equals("OAUTHBEARER") ? OAuthMechanism.withDefaults(configs) : configs);
        complete.putIfAbsent(
                SaslConfigs.SASL_JAAS_CONFIG,
                (name.equals("PLAIN") ? JaasEntry.PLAIN : JaasEntry.SCRAM) + " required;");
        SecuritySettings settings = new SecuritySettings(complete, policy);
        settings.registerOAuthResources();
        AuthenticateCallbackHandler handler = start(type, settings, () -> {
            GuardedHandler guarded = new GuardedHandler(type.getConstructor().newInstance());
            guarded.configure(
                    values(complete, settings), name, settings.jaas().context().configurationEntries());
            return guarded;
        });
        return switch (name) {
            case "PLAIN" -> new PlainMechanism(handler);
            case "OAUTHBEARER" -> new OAuthMechanism(handler);
            default -> new ScramServerMechanism(name, credentials, handler);
        };
    }

    /**
     * The function can block. It creates a builder for each login, because Kafka shares none between connections.
     *
     * @throws SecurityFault if the builder cannot be loaded or configured
     */
    public Function<AuthenticationContext, KafkaPrincipal> builder(String builderClass, Map<String, String> configs) {
        Class<? extends KafkaPrincipalBuilder> type = load(BUILDER, builderClass, KafkaPrincipalBuilder.class);
        SecuritySettings settings = new SecuritySettings(configs, policy);
        Map<String, Object> values = values(configs, settings);
        start(type, settings, () -> withBuilder(type, values, builder -> null));
        return context -> {
            KafkaPrincipal principal;
            try {
                principal = withBuilder(type, values, builder -> copy(builder.build(context)));
            } catch (Throwable thrown) {
                throw new PluginFailure(type, thrown);
            }
            // ACLs hold TYPE:NAME, so a colon in the type would make two principals equal.
            if (principal == null
                    || principal.getName().isEmpty()
                    || !principal.getPrincipalType().matches("[^:]+")) {
                throw new PluginFailure(type, "returned no principal of the form TYPE:NAME");
            }
            return principal;
        };
    }

    /** The methods of a subclass must not run on an event loop. */
    private static KafkaPrincipal copy(KafkaPrincipal built) {
        return built == null ? null : new KafkaPrincipal(built.getPrincipalType(), built.getName());
    }

    private static KafkaPrincipal withBuilder(
            Class<? extends KafkaPrincipalBuilder> type,
            Map<String, Object> values,
            Function<KafkaPrincipalBuilder, KafkaPrincipal> action)
            throws Exception {
        KafkaPrincipalBuilder builder = type.getConstructor().newInstance();
        try {
            if (builder instanceof Configurable configurable) {
                configurable.configure(new HashMap<>(values));
            }
            return action.apply(builder);
        } finally {
            if (builder instanceof AutoCloseable closeable) {
                closeable.close();
            }
        }
    }

    private <T> Class<? extends T> load(String key, String name, Class<T> base) {
        Class<?> type = policy.load(key, name);
        if (!base.isAssignableFrom(type)) {
            throw new SecurityFault(key + " must name an implementation of " + base.getName() + ", not " + name);
        }
        return type.asSubclass(base);
    }

    /** Plug-ins cast the values to the types of Kafka's definitions. */
    private Map<String, Object> values(Map<String, String> configs, SecuritySettings settings) {
        Map<String, Object> values = new HashMap<>();
        configs.forEach((key, text) -> {
            ConfigDef.ConfigKey definition =
                    BrokerSecurityConfigs.CONFIG_DEF.configKeys().get(key);
            values.put(
                    key,
                    definition == null || definition.type == ConfigDef.Type.CLASS
                            ? text
                            : ConfigDef.parseType(key, text, definition.type));
        });
        values.putAll(settings.values());
        values.put("node.id", nodeId);
        values.put("broker.id", nodeId);
        values.putAll(ownConfigs);
        return values;
    }

    private <T> T start(Class<?> type, SecuritySettings settings, Callable<T> action) {
        try {
            return within(START_TIMEOUT_SECONDS, action);
        } catch (ExecutionException e) {
            List<Throwable> causes = Causes.chain(e);
            throw new SecurityFault("the plug-in " + type.getName() + " cannot be set up ("
                    + settings.redact(causes.get(causes.size() - 1).toString(), ownConfigs.values())
                    + "); check its options, the servers that it contacts, and that " + PATH + " has all its jars");
        }
    }

    /** Runs the action on a thread of its own, so that a hung plug-in cannot hang a start or a shutdown. */
    private <T> T within(long seconds, Callable<T> action) throws ExecutionException {
        FutureTask<T> task = new FutureTask<>(() -> {
            Thread.currentThread().setContextClassLoader(classLoader());
            return action.call();
        });
        ClientSecurity.BLOCKING.execute(task);
        try {
            return task.get(seconds, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new ExecutionException(new TimeoutException("it has not returned within " + seconds + " s"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExecutionException(e);
        } finally {
            task.cancel(true);
        }
    }

    private final class GuardedHandler implements AuthenticateCallbackHandler {
        private final AuthenticateCallbackHandler plugin;

        GuardedHandler(AuthenticateCallbackHandler plugin) {
            this.plugin = plugin;
        }

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
            plugin.configure(configs, mechanism, jaas);
        }

        @Override
        public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
            try {
                plugin.handle(callbacks);
            } catch (UnsupportedCallbackException e) {
                throw e; // a handler may decline the callback for OAuth extensions
            } catch (Throwable thrown) {
                throw new PluginFailure(plugin.getClass(), thrown);
            }
        }

        @Override
        public void close() {
            try {
                within(CLOSE_TIMEOUT_SECONDS, Executors.callable(plugin::close));
            } catch (ExecutionException e) {
                LOG.warn(
                        "The plug-in {} did not close: {}",
                        plugin.getClass().getName(),
                        e.getCause().getClass().getName());
            }
        }
    }
}
