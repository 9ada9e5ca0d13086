package io.kagami.broker.security.audit;

import io.kagami.broker.network.Session;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.AclResource;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;

/** Formats audit events. Callers pass names and error codes, never a config value or a token. */
public final class AuditLog {
    private static final int DENIALS_PER_SECOND = 20;

    /** Keeps the texts of an ACL whole. What an unauthenticated or denied client has sent is shortened further. */
    private static final int TEXT_CHARACTERS_MAX = 4096;

    /** Who caused an event. The address and listener are null if it did not come over the network. */
    public record Actor(String principal, String address, String listener) {
        public static Actor of(Session session) {
            return new Actor(session.principal(), session.peer().getAddress().getHostAddress(), session.listener());
        }

        public static Actor local(String principal) {
            return new Actor(principal, null, null);
        }
    }

    private final AuditLoop writer;
    private final InstantSource clock;
    private final Set<List<Object>> recentDenials = new HashSet<>();
    private long denialSecond;

    public AuditLog(AuditLoop writer, InstantSource clock) {
        this.writer = writer;
        this.clock = clock;
    }

    public CompletionStage<Void> record(String event, Actor actor, Map<String, ?> details) {
        return recordAll(event, actor, List.of(details));
    }

    /** Writes one line for each element. */
    public CompletionStage<Void> recordAll(String event, Actor actor, List<? extends Map<String, ?>> details) {
        return details.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : writer.append(
                        details.stream().map(each -> line(event, actor, each)).toList());
    }

    private String line(String event, Actor actor, Map<String, ?> details) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("time", clock.instant());
        line.put("event", event);
        line.put("principal", actor.principal());
        line.put("address", actor.address());
        line.put("listener", actor.listener());
        line.putAll(new TreeMap<>(details));
        return JsonText.write(shortenTexts(line));
    }

    private static Object shortenTexts(Object value) {
        if (value instanceof Map<?, ?> map) {
            Map<Object, Object> copy = new LinkedHashMap<>();
            map.forEach((key, each) -> copy.put(shortenTexts(key), shortenTexts(each)));
            return copy;
        }
        if (value instanceof List<?> list) {
            return list.stream().map(AuditLog::shortenTexts).toList();
        }
        if (value instanceof Record) {
            // Its text can hide a secret that its components have.
            return value.toString();
        }
        return value instanceof String text ? Printable.shorten(text, TEXT_CHARACTERS_MAX) : value;
    }

    /** The user is the name that the client claimed, or null. */
    public void loginFailed(Session session, String mechanism, String user, String reason) {
        Actor peer = Actor.of(session);
        record(
                "login.failed",
                new Actor(
                        user == null ? peer.principal() : "User:" + Printable.shorten(user),
                        peer.address(),
                        peer.listener()),
                Map.of("mechanism", Printable.shorten(mechanism), "reason", Printable.shorten(reason)));
    }

    /** Denials are sampled, because clients retry them. */
    public void accessDenied(Session session, AclOperation operation, AclResource type, String name) {
        if (sample(List.of(session.principal(), operation, type, name))) {
            record(
                    "access.denied",
                    Actor.of(session),
                    Map.of("operation", operation, "resourceType", type, "resourceName", Printable.shorten(name)));
        }
    }

    private synchronized boolean sample(List<Object> denial) {
        long second = clock.millis() / 1000;
        if (second != denialSecond) {
            denialSecond = second;
            recentDenials.clear();
        }
        return recentDenials.size() < DENIALS_PER_SECOND && recentDenials.add(denial);
    }
}
