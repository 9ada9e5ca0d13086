package io.kagami.broker.security.api;

import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.broker.security.core.ImportOwners;
import io.kagami.broker.security.core.ImportPlan;
import io.kagami.broker.security.core.ImportWarnings;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.MirrorMessages.ImportedUser;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.status.Notice;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** ImportUsers. Kafka's own request takes a salted password, which the stored keys of a credential cannot yield. */
public final class ImportHandler implements Handler {
    private static final Logger LOG = LoggerFactory.getLogger(ImportHandler.class);

    /** Each import plans on a thread of its own. */
    private static final int RUNNING_MAX = 8;

    private final CurrentImage image;
    private final SecurityWriter writer;
    private final AuditLog audit;
    private final SecurityConfig config;
    private final Set<String> reserved;
    private final InstantSource clock;
    private final Executor planner = Tasks.blocking("user-import");
    private final Semaphore running = new Semaphore(RUNNING_MAX);

    /** @param givenUsers the SCRAM users that the node was started with */
    public ImportHandler(
            Cluster cluster, AuditLog audit, SecurityConfig config, Set<String> givenUsers, InstantSource clock) {
        this.image = new CurrentImage(cluster);
        this.writer = new SecurityWriter(cluster, audit);
        this.audit = audit;
        this.config = config;
        this.clock = clock;
        this.reserved = new HashSet<>(givenUsers);
        config.authorizer()
                .ifPresent(rules -> rules.superUsers()
                        .forEach(principal -> reserved.add(principal.substring(principal.indexOf(':') + 1))));
        Stream.concat(config.listeners().stream(), config.controller().stream())
                .flatMap(listener -> listener.mechanisms().stream().map(listener::sasl))
                .forEach(sasl -> ScramCredentials.userIn(sasl.getOrDefault("sasl.jaas.config", ""))
                        .ifPresent(reserved::add));
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ImportUsersRequest body = (ImportUsersRequest) ((PrivateMessage) request.body()).body();
        return admit(body, session)
                .exceptionally(failure -> {
                    Refusal refusal = MetadataErrors.refusalIn(failure);
                    return new ImportUsersResponse(
                            refusal.errorCode(),
                            refusal.message() + " The import may be partly applied; it is safe to repeat.",
                            List.of(),
                            List.of());
                })
                .thenCompose(response -> audit(body, response, session)
                        .thenApply(written -> PrivateMessages.response(PrivateApi.IMPORT_USERS, response)));
    }

    private CompletionStage<ImportUsersResponse> admit(ImportUsersRequest request, Session session) {
        boolean tls = config.listeners().stream()
                .anyMatch(listener -> listener.name().equals(session.listener()) && listener.usesTls());
        if (!tls && !session.peer().getAddress().isLoopbackAddress()) {
            return refuse(
                    Errors.SECURITY_DISABLED,
                    "Credentials must not cross the network unencrypted. Connect to a TLS listener, or to a loopback address on a broker's host.");
        }
        if (!running.tryAcquire()) {
            return refuse(
                    Errors.THROTTLING_QUOTA_EXCEEDED,
                    "This broker is running " + RUNNING_MAX + " imports. Repeat the command when they have ended.");
        }
        return image.get()
                .thenComposeAsync(current -> run(request, current, AuditLog.Actor.of(session)), planner)
                .whenComplete((response, failure) -> running.release());
    }

    private CompletionStage<ImportUsersResponse> run(
            ImportUsersRequest request, ClusterImage current, AuditLog.Actor actor) {
        Optional<String> problem = request.input().problem();
        if (problem.isPresent()) {
            return refuse(Errors.INVALID_REQUEST, problem.get());
        }
        ImportPlan plan = new ImportPlan(current.security(), request, reserved);
        Optional<String> doubt = ImportOwners.of(current)
                .mismatch(request.input().source(), request.hasClusterId())
                .or(plan::doubt);
        if (doubt.isPresent() && !request.force()) {
            return refuse(
                    Errors.POLICY_VIOLATION,
                    doubt.get() + " If the input is right, preview it with --force --dry-run.");
        }
        List<Notice> warnings = ImportWarnings.ofImport(current, request.input().source(), plan.outcomes()).stream()
                .toList();
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        if (!request.dryRun()) {
            // The response may be lost, or go to a scheduled job whose output nobody reads.
            warnings.forEach(warning -> LOG.warn("Importing users: {}", warning.text()));
            for (UsersImported part : plan.records(clock.millis(), ScramCredentials.randomSeed())) {
                done = done.thenCompose(previous -> writer.importUsers(actor, part));
            }
        }
        return done.thenApply(stored -> new ImportUsersResponse(Errors.NONE.code(), null, plan.outcomes(), warnings));
    }

    private CompletionStage<Void> audit(ImportUsersRequest request, ImportUsersResponse response, Session session) {
        Map<String, Object> details = Map.of(
                "source",
                request.input().source(),
                "prune",
                request.prune(),
                "force",
                request.force(),
                "error",
                MirrorError.nameOf(response.errorCode()),
                "users",
                response.users().stream()
                        .collect(Collectors.groupingBy(ImportedUser::outcome, TreeMap::new, Collectors.counting())));
        return audit.recordAll(
                "users.import",
                AuditLog.Actor.of(session),
                request.dryRun() ? List.<Map<String, Object>>of() : List.of(details));
    }

    private static CompletionStage<ImportUsersResponse> refuse(Errors error, String message) {
        return CompletableFuture.completedFuture(
                new ImportUsersResponse(error.code(), message + " Nothing was changed.", List.of(), List.of()));
    }
}
