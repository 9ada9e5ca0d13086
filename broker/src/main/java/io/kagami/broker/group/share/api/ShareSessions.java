package io.kagami.broker.group.share.api;

import io.kagami.broker.group.share.ShareLeader;
import io.kagami.broker.network.Session;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The share sessions of this broker. A session ends with its connection, and its locks with it. Thread-safe. */
final class ShareSessions {
    private final ShareLeader leader;
    private final Map<ShareSession.Key, ShareSession> sessions = new HashMap<>();

    ShareSessions(ShareLeader leader) {
        this.leader = leader;
    }

    /** Null if there is none. */
    synchronized ShareSession find(ShareSession.Key key) {
        return sessions.get(key);
    }

    /** Replaces the member's session, whose locks it keeps. Null if the broker has too many. On the connection's thread. */
    ShareSession open(ShareSession.Key key, Session connection) {
        ShareSession opened;
        ShareSession replaced;
        synchronized (this) {
            if (!sessions.containsKey(key)
                    && sessions.size() >= leader.settings().shareSessionsMax()) {
                return null;
            }
            opened = new ShareSession(
                    key,
                    connection,
                    leader.enter(key.groupId()),
                    leader.memory().newShare());
            replaced = sessions.put(key, opened);
        }
        if (replaced != null) {
            replaced.close();
            leader.leave(key.groupId());
        }
        connection.onClose(() -> of(connection).forEach(this::close));
        return opened;
    }

    private synchronized List<ShareSession> of(Session connection) {
        return sessions.values().stream()
                .filter(session -> session.connection() == connection)
                .toList();
    }

    /** Releases the member's locks, unless another session has replaced this one. */
    void close(ShareSession session) {
        synchronized (this) {
            if (!sessions.remove(session.key(), session)) {
                return;
            }
        }
        session.close();
        session.group().release(session.key().memberId());
        leader.leave(session.key().groupId());
    }
}
