package io.kagami.broker.security.auth;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.LoginPluginConfig;
import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.core.security.SourceBounds;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.ConnectionSecurity;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.AuditLoop;
import io.kagami.broker.security.certificate.ListenerCertificates;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.ServerTls;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;

/** Builds the authentication, authorization and audit log of a broker from its configuration. */
public final class BrokerSecurity implements AutoCloseable {
    private final Optional<Authorizer> authorizer;
    private final Supplier<ClusterImage> state;
    private final ScramCredentials.Store credentials;
    private final LoginPools workers;
    private final AuditLoop auditWriter;
    private final AuditLog audit;
    private final Set<String> givenUsers;
    private final Counter denials;
    private final LoginContext context;
    private final ListenerCertificates certificates;
    private final Optional<ListenerSecurityConfig> controller;
    private final Map<String, SecuredListener> listeners = new ConcurrentHashMap<>();

    /**
     * Loads certificates, keytabs and signing keys. The state is not read before the first connection.
     *
     * @param scramUsers SCRAM credentials by user and mechanism, for users that the state lacks
     * @throws ConfigFault if a listener or the audit log is unusable
     */
    public BrokerSecurity(
            BrokerConfig broker,
            Supplier<ClusterImage> state,
            Map<String, Map<String, String>> scramUsers,
            InstantSource clock,
            MeterRegistry registry) {
        SecurityConfig config = broker.security();
        requireWritable(config.auditLog().toAbsolutePath(), broker.metadataDir().toAbsolutePath());
        LoginPluginConfig pluginConfig = LoginPluginConfig.from(broker);
        LoginPlugins plugins = pluginConfig.plugins();
        this.workers = new LoginPools(plugins, pluginConfig.threads());
        this.authorizer = config.authorizer();
        this.state = state;
        this.givenUsers = scramUsers.keySet();
        this.certificates = new ListenerCertificates(broker, clock);
        this.credentials = new ScramUsers(() -> state.get().security(), scramUsers);
        this.auditWriter = new AuditLoop(config.auditLog());
        this.audit = new AuditLog(auditWriter, clock);
        this.denials = registry.counter("kagami.authorization.denials");
        this.controller = config.controller();
        this.context = new LoginContext(
                workers,
                plugins,
                audit,
                registry.counter("kagami.authentication.failures"),
                clock,
                config.failedLoginDelayMs(),
                broker.requestBytesMax());
        try {
            config.listeners().stream()
                    .filter(ListenerSecurityConfig::hasLogin)
                    .forEach(listener -> listeners.put(
                            listener.name(), new SecuredListener(listener, context, credentials, certificates)));
            if (broker.cluster().controllerListener() == null) {
                // This broker still connects to the controllers with the stores of their listener.
                controller.filter(ListenerSecurityConfig::hasCertificate).ifPresent(certificates::open);
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private static void requireWritable(Path file, Path metadataDir) {
        Path directory = file.getParent();
        boolean writable = Files.exists(file)
                ? Files.isWritable(file) && !Files.isDirectory(file)
                : metadataDir.startsWith(directory) || (Files.isDirectory(directory) && Files.isWritable(directory));
        if (!writable) {
            throw new ConfigFault(
                    "audit.log.file: " + file + " cannot be written; name a file in an existing, writable directory");
        }
    }

    /** The SCRAM users that the node was started with. */
    public Set<String> givenUsers() {
        return givenUsers;
    }

    public AuditLog audit() {
        return audit;
    }

    public ListenerCertificates certificates() {
        return certificates;
    }

    /** Empty unless the listener is open and uses TLS. Any thread. */
    public Optional<ServerTls> tls(String listener) {
        return certificates.tls(listener);
    }

    Map<String, Map<String, String>> scramUsers() {
        return credentials.users();
    }

    public Optional<Authorizer> authorizer() {
        return authorizer;
    }

    /**
     * Loads the certificates and keys of the controller listener, which the configuration must have. Called once, at startup.
     *
     * @throws ConfigFault if they are unusable
     */
    public ConnectionSecurity openController(int requestBytesMax) {
        ListenerSecurityConfig config = controller.orElseThrow();
        if (config.hasLogin()) {
            listeners.put(
                    config.name(),
                    new SecuredListener(
                            config, context.withRequestBytesMax(requestBytesMax), credentials, certificates));
        }
        return of(config.name());
    }

    public ConnectionSecurity of(String listener) {
        SecuredListener secured = listeners.get(listener);
        return (channel, session, handlers) -> {
            String host = session.peer().getAddress().getHostAddress();
            authorizer.ifPresent(rules -> {
                AtomicReference<SessionAccess> last = new AtomicReference<>();
                session.restrict(() -> last.updateAndGet(access ->
                        access != null && access.isCurrent() ? access : new SessionAccess(rules, session, host)));
            });
            return secured == null ? handlers : secured.secure(channel, session, handlers);
        };
    }

    @Override
    public void close() {
        workers.close();
        listeners.values().forEach(SecuredListener::close);
        certificates.close();
        auditWriter.close();
    }

    private record TopicOperation(AclOperation operation, String topic) {}

    /** Remembers decisions about topics, which every Produce and Fetch request repeats. It is replaced when the metadata or the principal changes. */
    private final class SessionAccess implements Access {
        private static final int DECISIONS_MAX = 32;
        private static final int TOPIC_CHARACTERS_MAX = 249;

        private final Map<TopicOperation, Boolean> decisions = new ConcurrentHashMap<>();

        /** Not the image, which an idle connection would keep in memory. */
        private final long index = state.get().index();

        private final Authorizer rules;
        private final Session session;
        private final Authorizer.Client client;

        SessionAccess(Authorizer rules, Session session, String host) {
            this.rules = rules;
            this.session = session;
            this.client = new Authorizer.Client(session.principal(), host);
        }

        boolean isCurrent() {
            return index == state.get().index() && client.principal().equals(session.principal());
        }

        @Override
        public boolean allows(AclOperation operation, AclResource type, String name) {
            if (type != AclResource.TOPIC || name.length() > TOPIC_CHARACTERS_MAX) {
                return decide(operation, type, name);
            }
            TopicOperation key = new TopicOperation(operation, name);
            Boolean known = decisions.get(key);
            boolean allowed = known != null ? known : decide(operation, type, name);
            if (known == null && decisions.size() < DECISIONS_MAX) {
                decisions.put(key, allowed);
            }
            return allowed;
        }

        private boolean decide(AclOperation operation, AclResource type, String name) {
            ClusterImage image = state.get();
            return rules.allows(image.security().acls(), new SourceBounds(image), client, operation, type, name);
        }

        @Override
        public boolean check(AclOperation operation, AclResource type, String name) {
            boolean allowed = allows(operation, type, name);
            if (!allowed) {
                denials.increment();
                audit.accessDenied(session, operation, type, name);
            }
            return allowed;
        }

        @Override
        public boolean allowsWriteToAnyTopic() {
            return rules.allowsWriteToAnyTopic(state.get().security().acls(), client);
        }
    }
}
