package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord.StoredMember;
import io.kagami.broker.group.core.record.Protocol;
import java.util.Arrays;
import java.util.List;

/** A member of a classic group. Mutable; owned by its group. */
public final class Member {
    public static final long NO_TOKEN = 0;
    public static final byte[] NOTHING = new byte[0];

    private final String id;
    private final String instanceId;
    private final String clientId;
    private final String clientHost;
    int sessionTimeoutMs;
    int rebalanceTimeoutMs;
    List<Protocol> protocols;
    byte[] assignment = NOTHING;
    /** The parked JoinGroup, or {@link #NO_TOKEN}. */
    long joinToken = NO_TOKEN;
    /** The parked SyncGroup, or {@link #NO_TOKEN}. */
    long syncToken = NO_TOKEN;
    /** Never got an answer to a join: it cannot send heartbeats yet. */
    boolean fresh;

    public Member(
            String id,
            String instanceId,
            String clientId,
            String clientHost,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs,
            List<Protocol> protocols) {
        this.id = id;
        this.instanceId = instanceId;
        this.clientId = clientId;
        this.clientHost = clientHost;
        this.sessionTimeoutMs = sessionTimeoutMs;
        this.rebalanceTimeoutMs = rebalanceTimeoutMs;
        this.protocols = List.copyOf(protocols);
    }

    static Member restored(StoredMember stored, String protocol) {
        Member member = new Member(
                stored.memberId(),
                stored.instanceId(),
                stored.clientId(),
                stored.clientHost(),
                stored.sessionTimeoutMs(),
                stored.rebalanceTimeoutMs(),
                List.of(new Protocol(protocol == null ? "" : protocol, stored.subscription())));
        member.assignment = stored.assignment();
        return member;
    }

    public String id() {
        return id;
    }

    /** Null for a dynamic member. */
    public String instanceId() {
        return instanceId;
    }

    boolean isStatic() {
        return instanceId != null;
    }

    public String clientId() {
        return clientId;
    }

    public String clientHost() {
        return clientHost;
    }

    boolean joining() {
        return joinToken != NO_TOKEN;
    }

    boolean syncing() {
        return syncToken != NO_TOKEN;
    }

    boolean supports(String protocol) {
        return protocols.stream().anyMatch(own -> own.name().equals(protocol));
    }

    public byte[] metadata(String protocol) {
        for (Protocol own : protocols) {
            if (own.name().equals(protocol)) {
                return own.metadata();
            }
        }
        return NOTHING;
    }

    /** Same protocols, same metadata, same order. */
    boolean matches(List<Protocol> others) {
        if (protocols.size() != others.size()) {
            return false;
        }
        for (int i = 0; i < others.size(); i++) {
            Protocol a = protocols.get(i);
            Protocol b = others.get(i);
            if (!a.name().equals(b.name()) || !Arrays.equals(a.metadata(), b.metadata())) {
                return false;
            }
        }
        return true;
    }

    static long bytes(List<Protocol> protocols) {
        long bytes = 0;
        for (Protocol protocol : protocols) {
            bytes += protocol.name().length() + (long) protocol.metadata().length;
        }
        return bytes;
    }

    public StoredMember stored(String protocol, byte[] newAssignment) {
        return new StoredMember(
                id,
                instanceId,
                clientId,
                clientHost,
                rebalanceTimeoutMs,
                sessionTimeoutMs,
                metadata(protocol),
                newAssignment);
    }

    public long footprint() {
        return Footprint.member(id, instanceId, clientId, protocols, assignment);
    }

    public int sessionTimeoutMs() {
        return sessionTimeoutMs;
    }

    public int rebalanceTimeoutMs() {
        return rebalanceTimeoutMs;
    }

    public List<Protocol> protocols() {
        return protocols;
    }

    public byte[] assignment() {
        return assignment;
    }

    public long joinToken() {
        return joinToken;
    }

    public long syncToken() {
        return syncToken;
    }
}
