package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.OpenRequests;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.runtime.coordinator.MirrorCoordinator;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.configs.ConfigSync;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** This node's work as a mirror's coordinator, for one term. Its tasks and timers end with it. Used on the mirror's loop only. */
final class Coordination {
    private static final long LOAD_RETRY_MS = 500;

    private final int term;
    private final MirrorContext mirror;
    private final MirrorCoordinator coordinator;
    private final OpenRequests requests = new OpenRequests();
    private Throwable loadFailure;
    private boolean running;
    private boolean closed;

    Coordination(int term, MirrorContext shared, SourceCluster source, ConfigSync configs, MirrorPeers peers) {
        this.term = term;
        this.mirror = shared.with(new TermExecutor(shared.executor()));
        this.coordinator = new MirrorCoordinator(term, mirror, source, peers, configs);
    }

    /** Starts when the offsets and the lag that earlier coordinators have stored are loaded. */
    void begin() {
        mirror.whenDone(
                mirror.synced().load(mirror.name()).thenCompose(loaded -> mirror.lags()
                        .loadLag(mirror.name())
                        .thenCombine(mirror.failovers().load(mirror.name(), Table.COVERED), Map::entry)),
                stored -> {
                    running = true;
                    coordinator.begin(stored.getKey(), stored.getValue());
                },
                failure -> {
                    loadFailure = failure;
                    mirror.executor().after(LOAD_RETRY_MS, this::begin);
                });
    }

    int term() {
        return term;
    }

    boolean isRunning() {
        return running;
    }

    MirrorCoordinator coordinator() {
        return coordinator;
    }

    /** Returns the coordinator for one call, whose response fails when the term ends. */
    MirrorCoordinator admit(CompletableFuture<?> response) {
        if (!running
                && loadFailure instanceof Refused refused
                && refused.errorCode() == Errors.UNSUPPORTED_VERSION.code()) {
            throw refused;
        }
        if (!running) {
            throw new Refused(
                    Errors.COORDINATOR_LOAD_IN_PROGRESS.code(),
                    "Mirror states are still loading"
                            + (loadFailure == null ? "" : " (" + Texts.reason(loadFailure) + ")")
                            + "; retry the request.");
        }
        requests.add(response);
        return coordinator;
    }

    void close() {
        closed = true;
        coordinator.close();
        requests.close();
        mirror.meters().resigned();
    }

    private final class TermExecutor implements MirrorExecutor {
        private final MirrorExecutor loop;

        TermExecutor(MirrorExecutor loop) {
            this.loop = loop;
        }

        @Override
        public void post(Runnable task, Runnable dropped) {
            loop.post(() -> (closed ? dropped : task).run(), dropped);
        }

        @Override
        public Cancel after(long delayMs, Runnable task) {
            return loop.after(delayMs, () -> {
                if (!closed) {
                    task.run();
                }
            });
        }

        @Override
        public long nowMs() {
            return loop.nowMs();
        }

        @Override
        public long elapsedMs() {
            return loop.elapsedMs();
        }

        @Override
        public double jitter() {
            return loop.jitter();
        }

        @Override
        public boolean inLoop() {
            return loop.inLoop() && !closed;
        }
    }
}
